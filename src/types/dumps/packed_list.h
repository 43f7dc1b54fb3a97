#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/dump_budget.h"

namespace orrery::types {

/// Readers for the encodings that Redis uses to pack a small collection into one string, in memory and in
/// dumps. Each returns all entries, with integers as decimal text. It checks every length and returns nullopt
/// unless the input is exactly one valid string that the budget admits. Pure.
using Entries = std::vector<std::string>;

/// Since 7.0: total bytes (4), entry count (2), entries each followed by its length, 0xff. All little-endian.
std::optional<Entries> ReadListpack(std::string_view bytes, DumpBudget* budget);
/// The inverse of ReadListpack.
std::string WriteListpack(const Entries& entries);
/// Before 7.0: total bytes (4), offset of the last entry (4), entry count (2), entries each preceded by the
/// previous entry's length, 0xff.
std::optional<Entries> ReadZiplist(std::string_view bytes, DumpBudget* budget);
/// Hashes before 2.6: entries (1), then lengths, texts and unused bytes, 0xff.
std::optional<Entries> ReadZipmap(std::string_view bytes, DumpBudget* budget);
/// Sets of integers: bytes per integer (4), count (4), then the integers in ascending order.
std::optional<Entries> ReadIntset(std::string_view bytes, DumpBudget* budget);

}  // namespace orrery::types
