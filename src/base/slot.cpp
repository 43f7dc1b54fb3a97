#include "orrery/base/slot.h"

#include <array>

#include "orrery/base/short_bytes.h"

namespace orrery {
namespace {

constexpr uint16_t kPolynomial = 0x1021;

using CrcTable = std::array<uint16_t, 256>;

// Table i has the checksum of each byte that i zeros follow. Four bytes then take one step.
constexpr std::array<CrcTable, 4> MakeTables() {
  std::array<CrcTable, 4> tables{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte << 8;
    for (CrcTable& table : tables) {
      for (int bit = 0; bit < 8; ++bit) crc = (crc & 0x8000) ? (crc << 1) ^ kPolynomial : crc << 1;
      table[byte] = static_cast<uint16_t>(crc);
    }
  }
  return tables;
}

constexpr std::array<CrcTable, 4> kTables = MakeTables();

SlotId SlotOfTag(std::string_view tag) {
  return static_cast<SlotId>(Crc16(tag) % kSlotCount);
}

}  // namespace

uint16_t Crc16(std::string_view bytes) {
  const auto at = [&bytes](size_t i) { return static_cast<uint8_t>(bytes[i]); };
  uint32_t crc = 0;
  for (; bytes.size() >= 4; bytes.remove_prefix(4)) {
    crc = kTables[3][(crc >> 8) ^ at(0)] ^ kTables[2][(crc & 0xff) ^ at(1)] ^ kTables[1][at(2)] ^
          kTables[0][at(3)];
  }
  for (size_t i = 0; i < bytes.size(); ++i) crc = (crc << 8) ^ kTables[0][((crc >> 8) ^ at(i)) & 0xff];
  return static_cast<uint16_t>(crc);
}

std::string_view HashTag(std::string_view key) {
  const size_t open = FindByte(key, '{');
  if (open == std::string_view::npos) return key;
  const size_t close = key.find('}', open + 1);
  if (close == std::string_view::npos || close == open + 1) return key;
  return key.substr(open + 1, close - open - 1);
}

SlotId SlotOf(std::string_view key) {
  return SlotOfTag(HashTag(key));
}

std::optional<SlotId> SlotOfPattern(std::string_view pattern) {
  const std::string_view start = pattern.substr(0, pattern.find_first_of("*?[\\"));
  const std::string_view tag = HashTag(start);
  return tag.size() < start.size() ? std::optional(SlotOfTag(tag)) : std::nullopt;
}

SlotId SlotFinder::Find(std::string_view key) {
  const std::string_view tag = HashTag(key);
  const auto tag_end = static_cast<size_t>(tag.data() - key.data()) + tag.size();
  tagged_ = tag.size() == key.size() ? std::string_view() : key.substr(0, tag_end + 1);
  return slot_ = SlotOfTag(tag);
}

}  // namespace orrery
