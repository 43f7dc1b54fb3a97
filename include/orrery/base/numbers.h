#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace orrery {

// Reads and prints numbers exactly as Redis 7.2 does. Clients compare these texts byte for byte, so every
// command that takes or returns a number uses these functions.
//
// All are pure functions, safe on any thread. Some use strtod, which depends on the locale: the process must
// stay in the "C" locale. The parsers accept a text only if all of it is a number, without blanks around it.

/// Longest text of an int64_t, "-9223372036854775808".
inline constexpr size_t kIntegerTextMax = 20;

/// Writes the decimal text of value to out, which has room for kIntegerTextMax, and returns its length.
size_t FormatInteger(int64_t value, char* out);
void AppendInteger(int64_t value, std::string* out);

/// The shortest text that reads back as the same number: "0.1", "3", "1e-7". Also "inf", "-inf" and "nan".
std::string DoubleToText(double value);
inline constexpr size_t kDoubleTextMax = 32;
/// Writes that text to out, which has room for kDoubleTextMax, and returns its length.
size_t FormatDouble(double value, char* out);

/// The format of INCRBYFLOAT: at most 17 digits after the point, no trailing zeros, no exponent, no "-0".
/// Also "inf", "-inf" and "nan".
std::string LongDoubleToText(long double value);

/// Accepts only the canonical text of an int64_t: no plus sign, no leading zero, no "-0".
std::optional<int64_t> ParseInteger(std::string_view text);

/// Accepts what strtod accepts, including hexadecimal and "infinity". The exceptions are leading blanks, NaN,
/// and texts whose value overflows to infinity or underflows to zero.
std::optional<double> ParseDouble(std::string_view text);

/// Like ParseDouble, but with 80-bit precision. Refuses texts of 5120 bytes or more.
std::optional<long double> ParseLongDouble(std::string_view text);

}  // namespace orrery
