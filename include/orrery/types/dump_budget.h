#pragma once

#include <cstddef>
#include <cstdint>

#include "orrery/base/codec.h"

namespace orrery::types {

/// Limits the value that is read from a dump. Compression and shared names let a few MB describe many GB.
class DumpBudget {
 public:
  explicit DumpBudget(size_t bytes_max = SIZE_MAX) : bytes_max_(bytes_max) {}

  /// Counts a text of the value. Beyond the limit, it fails the decoder.
  void Count(size_t text_bytes, Decoder* in) {
    constexpr size_t kRowKeyShareMin = 8;  // a row has at most two texts
    bytes_ += text_bytes + kRowKeyShareMin;
    if (bytes_ > bytes_max_) in->Fail();
  }
  /// Storing what was counted would write at least so much.
  size_t bytes() const { return bytes_; }

 private:
  size_t bytes_max_;
  size_t bytes_ = 0;
};

}  // namespace orrery::types
