#include "orrery/base/numbers.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iterator>
#include <limits>

#include "orrery/base/check.h"
#include "orrery/base/little_endian.h"

namespace orrery {
namespace {

constexpr size_t kLongDoubleTextMax = 5 * 1024;  // 4933 digits, a point, 17 more, and some room

bool IsBlank(char c) {
  return c == ' ' || (c >= '\t' && c <= '\r');
}

constexpr size_t kWordDigits = sizeof(uint64_t);

/// Adds the first `count` digits of a word to the right of *value. Returns false if one is no digit. Joins
/// neighbors to numbers of two, four and eight digits. REQUIRES: 0 < count <= kWordDigits, and *value is 0
/// unless the count is kWordDigits.
bool TakeDigits(const char* text, size_t count, uint64_t* value) {
  uint64_t word = (LoadLittle<uint64_t>(text) ^ ('0' * kEachByte)) << (8 * (kWordDigits - count));
  if (((word | (word + 6 * kEachByte)) & (0xf0 * kEachByte)) != 0) return false;
  word = (10 * word + (word >> 8)) & 0x00ff00ff00ff00ff;
  word = (100 * word + (word >> 16)) & 0x0000ffff0000ffff;
  *value = 100'000'000 * *value + ((10'000 * word + (word >> 32)) & 0xffffffff);
  return true;
}

/// Returns false if there are other bytes than digits. Each deadline has thirteen, and takes two steps.
/// REQUIRES: *value is 0, and the number fits.
bool ParseDigits(std::string_view digits, uint64_t* value) {
  if (digits.size() < kWordDigits) {
    return std::ranges::all_of(digits, [value](char digit) {
      *value = 10 * *value + static_cast<uint64_t>(digit - '0');
      return digit >= '0' && digit <= '9';
    });
  }
  for (size_t count = (digits.size() - 1) % kWordDigits + 1; !digits.empty(); count = kWordDigits) {
    if (!TakeDigits(digits.data(), count, value)) return false;
    digits.remove_prefix(count);
  }
  return true;
}

const char* InfinityText(bool negative) {
  return negative ? "-inf" : "inf";
}

/// Calls strtod or strtold on NUL-terminated text, and refuses what Redis does not accept as a number.
template <typename Float>
std::optional<Float> ParseWhole(const char* text, size_t size, Float (*parse)(const char*, char**)) {
  if (size == 0 || IsBlank(text[0])) return std::nullopt;
  char* end = nullptr;
  errno = 0;
  const Float value = parse(text, &end);
  if (static_cast<size_t>(end - text) != size || std::isnan(value)) return std::nullopt;
  if (errno == ERANGE && (std::isinf(value) || value == 0)) return std::nullopt;
  return value;
}

/// Whole numbers up to this size are printed with all their digits.
constexpr double kWholeMax = 0x1p62;

struct Decimal {
  std::string digits;
  int exponent = 0;  ///< of the first digit
};

/// The fewest digits that read back as this positive value.
Decimal ShortestDecimal(double value) {
  char text[32];
  char* const end = std::to_chars(text, text + sizeof(text), value, std::chars_format::scientific).ptr;
  char* const mark = std::find(text, end, 'e');
  Decimal decimal;
  std::remove_copy(text, mark, std::back_inserter(decimal.digits), '.');
  std::from_chars(mark + (mark[1] == '+' ? 2 : 1), end, decimal.exponent);
  return decimal;
}

/// Uses an exponent exactly where Redis does.
std::string LayOut(Decimal decimal) {
  auto& [digits, exponent] = decimal;
  const int decimals = static_cast<int>(digits.size()) - 1 - exponent;
  if (decimals <= 0 && decimals > -8) return digits.append(static_cast<size_t>(-decimals), '0');
  if (decimals > 0 && (decimals < 7 || std::abs(exponent) < 4)) {
    if (exponent >= 0) return digits.insert(static_cast<size_t>(exponent) + 1, ".");
    return "0." + std::string(static_cast<size_t>(-exponent - 1), '0') + digits;
  }
  if (digits.size() > 1) digits.insert(1, ".");
  return digits + (exponent < 0 ? "e" : "e+") + std::to_string(exponent);
}

}  // namespace

size_t FormatInteger(int64_t value, char* out) {
  return static_cast<size_t>(std::to_chars(out, out + kIntegerTextMax, value).ptr - out);
}

void AppendInteger(int64_t value, std::string* out) {
  char text[kIntegerTextMax];
  out->append(text, FormatInteger(value, text));
}

size_t FormatDouble(double value, char* out) {
  if (std::abs(value) <= kWholeMax) {
    const auto whole = static_cast<int64_t>(value);
    if (static_cast<double>(whole) == value && (whole != 0 || !std::signbit(value)))
      return FormatInteger(whole, out);
  }
  if (!std::isfinite(value))
    return std::string_view(std::isnan(value) ? "nan" : InfinityText(value < 0)).copy(out, kDoubleTextMax);
  size_t size = 0;
  if (std::signbit(value)) out[size++] = '-';
  return size + LayOut(ShortestDecimal(std::abs(value))).copy(out + size, kDoubleTextMax - size);
}

std::string DoubleToText(double value) {
  char text[kDoubleTextMax];
  return {text, FormatDouble(value, text)};
}

std::string LongDoubleToText(long double value) {
  if (std::isnan(value)) return "nan";
  if (std::isinf(value)) return InfinityText(value < 0);
  char buffer[kLongDoubleTextMax];
  const int written = std::snprintf(buffer, sizeof(buffer), "%.17Lf", value);
  ORRERY_CHECK(written > 0 && static_cast<size_t>(written) < sizeof(buffer));
  std::string_view text(buffer, static_cast<size_t>(written));
  text = text.substr(0, text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.remove_suffix(1);
  return std::string(text == "-0" ? "0" : text);
}

std::optional<int64_t> ParseInteger(std::string_view text) {
  if (text == "0") return 0;
  const std::string_view digits = text.substr(!text.empty() && text[0] == '-' ? 1 : 0);
  if (digits.empty() || digits[0] < '1' || digits[0] > '9') return std::nullopt;
  // With this limit, nothing can overflow. from_chars checks each step, and takes twice as long.
  if (digits.size() > std::numeric_limits<uint64_t>::digits10) return std::nullopt;
  uint64_t magnitude = 0;
  if (!ParseDigits(digits, &magnitude)) return std::nullopt;
  const bool is_negative = digits.size() < text.size();
  if (magnitude > uint64_t{INT64_MAX} + (is_negative ? 1 : 0)) return std::nullopt;
  return static_cast<int64_t>(is_negative ? 0 - magnitude : magnitude);
}

std::optional<double> ParseDouble(std::string_view text) {
  // Nearly all texts are plain decimals, which from_chars reads without a NUL-terminated copy. All others
  // (hexadecimal, a plus sign, out of range) are left to strtod.
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error == std::errc() && end == text.data() + text.size() && std::isfinite(value)) return value;
  const std::string terminated(text);
  return ParseWhole<double>(terminated.c_str(), terminated.size(), std::strtod);
}

std::optional<long double> ParseLongDouble(std::string_view text) {
  char terminated[kLongDoubleTextMax];
  if (text.empty() || text.size() >= sizeof(terminated)) return std::nullopt;
  std::memcpy(terminated, text.data(), text.size());
  terminated[text.size()] = '\0';
  return ParseWhole<long double>(terminated, text.size(), std::strtold);
}

}  // namespace orrery
