#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace orrery {

/// One of the equal parts of the key space, from 0 to kSlotCount - 1 (Redis Cluster specification, "Key
/// distribution model").
using SlotId = uint16_t;
inline constexpr uint32_t kSlotCount = 16384;

/// CRC-16/XMODEM, as in Redis Cluster.
uint16_t Crc16(std::string_view bytes);

/// The part of the key that is hashed: the text between the first '{' and the next '}'. If there is no such
/// text, or if it is empty, this is the whole key.
std::string_view HashTag(std::string_view key);

SlotId SlotOf(std::string_view key);
/// The slot of all keys that match the pattern, if it has a hash tag before its first special character.
std::optional<SlotId> SlotOfPattern(std::string_view pattern);

/// SlotOf for a series of keys. It is faster if they begin with the same hash tag. The keys must outlive it.
class SlotFinder {
 public:
  SlotId Of(std::string_view key) { return !tagged_.empty() && key.starts_with(tagged_) ? slot_ : Find(key); }

 private:
  SlotId Find(std::string_view key);

  std::string_view tagged_;  ///< the last key, up to the end of its hash tag
  SlotId slot_ = 0;
};

}  // namespace orrery
