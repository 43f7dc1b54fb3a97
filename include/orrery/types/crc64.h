#pragma once

#include <cstdint>
#include <string_view>

namespace orrery::types {

/// CRC-64 of A. D. Jones (polynomial 0xad93d23594c935a9, reflected, starting from 0), which Redis uses to
/// checksum its dumps. To continue a checksum, pass that of the earlier bytes as `crc`.
uint64_t Crc64Jones(std::string_view bytes, uint64_t crc = 0);

}  // namespace orrery::types
