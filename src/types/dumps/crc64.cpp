#include "orrery/types/crc64.h"

#include <array>
#include <cstddef>

namespace orrery::types {
namespace {

constexpr uint64_t kReflectedPolynomial = 0x95ac9329ac4bc9b5;

using Crc64Tables = std::array<std::array<uint64_t, 256>, 8>;

/// Table n has the effect of a byte that n more bytes follow ("slicing by 8").
constexpr Crc64Tables MakeCrc64Tables() {
  Crc64Tables tables{};
  for (size_t byte = 0; byte < 256; ++byte) {
    uint64_t crc = byte;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? kReflectedPolynomial : 0);
      table[byte] = crc;
    }
  }
  return tables;
}
constexpr Crc64Tables kCrc64Tables = MakeCrc64Tables();

}  // namespace

uint64_t Crc64Jones(std::string_view bytes, uint64_t crc) {
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    const auto slice = [&](size_t i) {
      return kCrc64Tables[7 - i][((crc >> (8 * i)) ^ static_cast<uint8_t>(bytes[i])) & 0xff];
    };
    crc = slice(0) ^ slice(1) ^ slice(2) ^ slice(3) ^ slice(4) ^ slice(5) ^ slice(6) ^ slice(7);
  }
  for (const char c : bytes) crc = kCrc64Tables[0][(crc ^ static_cast<uint8_t>(c)) & 0xff] ^ (crc >> 8);
  return crc;
}

}  // namespace orrery::types
