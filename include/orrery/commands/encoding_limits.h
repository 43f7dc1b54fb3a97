#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace orrery::commands {

/// The sizes up to which Redis stores a collection compactly (*-listpack-* and set-max-intset-entries). Here
/// they affect only the reply of OBJECT ENCODING.
struct EncodingLimits {
  uint64_t hash_entries = 512;
  uint64_t hash_bytes = 64;  ///< per field or value
  uint64_t set_integers = 512;
  uint64_t zset_entries = 128;
  uint64_t zset_bytes = 64;  ///< per member
  uint64_t set_entries = 128;
  uint64_t set_bytes = 64;  ///< per member
  int64_t list_size = -2;   ///< elements, or from -1 to -5 for 4 to 64 KB
  bool operator==(const EncodingLimits&) const = default;
};

/// Encodes the limits as two arguments, so that the entry node can send them to the coordinator. Version 0.2
/// sends and reads only the first.
std::vector<std::string> ToArguments(const EncodingLimits& limits);
/// A missing argument means the defaults. nullopt if one is malformed.
std::optional<EncodingLimits> ParseEncodingLimits(std::span<const std::string_view> args);

}  // namespace orrery::commands
