#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/codec.h"
#include "orrery/types/dump_budget.h"
#include "orrery/types/in_pieces.h"

namespace orrery::types {

/// The encoding of lengths, strings and scores in Redis's RDB files (format 10). As with Decoder, any input
/// is safe to read, and in->ok() stays false after a failure. Pure.

void PutRdbLength(uint64_t length, Encoder* out);
/// Writes 32-bit integers in binary. Compresses longer strings if that saves space.
void PutRdbString(std::string_view text, Encoder* out);
/// The same with breaks.
void AppendRdbString(std::string_view text, const AfterElement& after_element, std::string* bytes);
void PutRdbScore(double score, Encoder* out);

uint64_t GetRdbLength(Decoder* in);
/// Reads a count of items that take at least one byte each. Fails if the input is too short for them.
uint64_t GetRdbCount(Decoder* in);
std::string GetRdbString(Decoder* in);
/// Reads the field names of a hash template: a count, then that many strings.
std::vector<std::string> GetRdbTemplate(DumpBudget* budget, Decoder* in);
double GetRdbScore(Decoder* in);
/// Reads a score in the text format that Redis used before 4.0.
double GetRdbTextScore(Decoder* in);

}  // namespace orrery::types
