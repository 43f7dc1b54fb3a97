#pragma once

#include <cstddef>
#include <cstdint>

#include "orrery/base/codec.h"
#include "orrery/storage/row_key.h"

namespace orrery::types {

/// Limits the value that is read from a dump. Compression and shared names let a few MB describe many GB.
class DumpBudget {
 public:
  /// key_bytes: the length of the name under which the value will be stored.
  explicit DumpBudget(size_t bytes_max = SIZE_MAX, size_t key_bytes = 0)
      : bytes_max_(bytes_max), bytes_per_row_(storage::kRowKeyBytesMin + key_bytes) {}

  /// Counts an element, which becomes a row. Beyond the limit, it fails the decoder.
  void Count(size_t element_bytes, Decoder* in) {
    bytes_ += bytes_per_row_ + element_bytes;
    if (bytes_ > bytes_max_) in->Fail();
  }
  /// Storing what was counted would write at least so much.
  size_t bytes() const { return bytes_; }

 private:
  size_t bytes_max_;
  size_t bytes_per_row_;
  size_t bytes_ = 0;
};

}  // namespace orrery::types
