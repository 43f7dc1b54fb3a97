#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "orrery/base/codec.h"

namespace orrery::rdb {

/// Finds where a part of an RDB file ends, without decoding it. It continues where the input ran out, so it
/// takes linear time however the bytes arrive. Pure.
///
/// A shape has one letter for each field:
///   1 to 9  that many bytes       l  a length      s  a string      t  a score as text
///   [...]   a count, then the enclosed fields that many times
///   a       a tagged element of an array
///   f       the field names of a hash template
///   m       the tagged fields of a module, up to their end mark
class ShapeScanner {
 public:
  /// `shape` must outlive the scan.
  void Start(std::string_view shape);
  /// Returns how many of `bytes` it has passed. The next call must start with the others.
  size_t Scan(std::string_view bytes);

  bool complete() const { return frames_.empty() && opaque_bytes_ == 0; }
  bool failed() const { return failed_; }

 private:
  struct Frame {
    std::string_view shape;
    uint64_t rounds;
    size_t at = 0;
  };

  /// Passes the start of the next field. If that fails `in`, nothing has changed.
  void PassField(Decoder* in);
  /// Reads the start of a field without inner fields, and returns the number of its other bytes.
  uint64_t OpaqueBytes(char field, Decoder* in);
  uint64_t StringBytes(Decoder* in);
  uint64_t Length(Decoder* in);
  void EnterRepetition(uint64_t rounds);
  void EnterTagged(char field, uint64_t tag);
  void LeaveFinishedFrames();

  std::vector<Frame> frames_;
  uint64_t opaque_bytes_ = 0;  ///< the rest of the current field
  bool failed_ = false;
};

}  // namespace orrery::rdb
