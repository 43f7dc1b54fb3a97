#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/dump_budget.h"
#include "orrery/types/in_pieces.h"
#include "orrery/types/key_view.h"
#include "orrery/types/stream_value.h"
#include "orrery/types/zset_type.h"

namespace orrery::types {

/// Redis's serialization format for DUMP and RESTORE, which lets keys move to and from Redis. A dump consists
/// of one RDB value (type, then data), the format version (2 bytes), and a CRC-64/Jones checksum of both (8
/// bytes). Version and checksum are little-endian.
///
/// We write the plain encodings, which Redis 7.0 and later can read. Only a hash with expiring fields needs
/// Redis 7.4. We read every encoding of our types up to Redis 8.x and Valkey 9.x (rdb_value.h). Input may be
/// untrusted: parsing always terminates, and a DumpBudget bounds its memory. Pure.
struct DumpValue {
  KeyType type = KeyType::kNone;
  std::string text;                   ///< for a string
  std::vector<std::string> elements;  ///< list elements in order, set members, or a hash's field, value, ...
  std::vector<ScoredMember> scored;   ///< for a sorted set
  /// For a hash: empty, or the Unix time at which each field expires. 0 means never.
  std::vector<uint64_t> field_deadlines_ms = {};
  StreamValue stream = {};
};

inline constexpr uint16_t kDumpVersion = 10;
inline constexpr uint16_t kFieldExpiryDumpVersion = 12;
inline constexpr uint64_t kDumpFieldDeadlineMaxMs = (uint64_t{1} << 46) - 1;
inline constexpr size_t kDumpFooterBytes = 10;  ///< the version and the checksum

std::string WriteDump(const DumpValue& value, const AfterElement& after_element = [] {});
/// A dump without the version and the checksum.
std::string WriteDumpBody(const DumpValue& value, const AfterElement& after_element);
/// Whether the version is supported and the checksum matches.
bool DumpIsSound(std::string_view dump);
/// nullopt: the value is invalid, unsupported, or beyond the budget. REQUIRES: DumpIsSound().
std::optional<DumpValue> ReadDump(std::string_view dump, DumpBudget* budget);
/// The same without breaks or a limit.
std::optional<DumpValue> ReadDump(std::string_view dump);
/// If ReadDump fails because Orrery lacks the type, names the type. REQUIRES: DumpIsSound().
std::optional<std::string> ForeignTypeIn(std::string_view dump);

/// Appends the version and checksum to a serialized value.
std::string SealDump(
    std::string body, uint16_t version = kDumpVersion, const AfterElement& after_element = [] {});

}  // namespace orrery::types
