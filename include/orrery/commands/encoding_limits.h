#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace orrery::commands {

/// The sizes up to which Redis stores a collection compactly (*-listpack-* and set-max-intset-entries). Here
/// they affect only the reply of OBJECT ENCODING.
struct EncodingLimits {
  uint64_t hash_entries = 512;
  uint64_t hash_bytes = 64;  ///< per field or value
  uint64_t set_integers = 512;
  uint64_t zset_entries = 128;
  uint64_t zset_bytes = 64;  ///< per member
  bool operator==(const EncodingLimits&) const = default;
};

/// Encodes the limits as one argument, so that the entry node can send them to the coordinator.
std::string ToText(const EncodingLimits& limits);
/// nullopt if the text is malformed.
std::optional<EncodingLimits> ParseEncodingLimits(std::string_view text);

}  // namespace orrery::commands
