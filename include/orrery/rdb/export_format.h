#pragma once

#include <cstdint>

namespace orrery::rdb {

/// The oldest server that can load a file. The formats differ only in how they store the deadlines of hash
/// fields. Nodes send each other these numbers.
enum class ExportFormat : uint8_t {
  kRedis70 = 0,
  kRedis74 = 1,
  kValkey9 = 2,
  kAuto = 3,  ///< not chosen yet: kRedis74 if a field expires, otherwise kRedis70
};

}  // namespace orrery::rdb
