// The keys of the row journals (docs/internals/storage.md). A record's key is the prefix of its journal, and
// its number.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "orrery/base/big_endian.h"

namespace orrery::storage {

inline constexpr std::string_view kJournalFormat = "\x01";
inline constexpr std::string_view kJournalStartPrefix = "\xff\xfd";
inline constexpr size_t kJournalPrefixBytes = 5;
inline constexpr size_t kRecordNumberBytes = 8;
inline constexpr size_t kRecordKeyBytes = kJournalPrefixBytes + kRecordNumberBytes;

inline std::string JournalPrefix(size_t loop, size_t loops) {
  std::string prefix(kJournalFormat);
  AppendBigEndian(loops, 2, &prefix);
  AppendBigEndian(loop, 2, &prefix);
  return prefix;
}

inline std::string_view JournalPrefixOf(std::string_view record_key) {
  return record_key.substr(0, kJournalPrefixBytes);
}

/// In Table::kSlots, this key has the number of the journal's oldest record that is not deleted.
inline std::string JournalStartKey(std::string_view journal_prefix) {
  return std::string(kJournalStartPrefix).append(journal_prefix.substr(kJournalFormat.size()));
}

}  // namespace orrery::storage
