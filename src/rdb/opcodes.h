#pragma once

#include <cstdint>
#include <string_view>

namespace orrery::rdb {

/// Every entry of an RDB file starts with one of these bytes, or with the type byte of a key.
enum Opcode : uint8_t {
  kHashTemplate = 242,  ///< only in Redis
  kKeyMetadata = 243,   ///< in Valkey, this byte starts a slot import
  kSlotSizes = 244,
  kLibrary = 245,
  kEarlyLibrary = 246,  ///< from the release candidates of Redis 7.0
  kModuleData = 247,
  kIdleTime = 248,
  kFrequency = 249,
  kAuxiliary = 250,
  kDatabaseSizes = 251,
  kDeadlineMs = 252,
  kDeadlineSeconds = 253,
  kSelectDatabase = 254,
  kEndOfFile = 255,
};

/// Our own auxiliary field. Its value is a deadline, a space, and a field of the preceding hash.
inline constexpr std::string_view kFieldDeadlineProperty = "orrery-field-deadline";

}  // namespace orrery::rdb
