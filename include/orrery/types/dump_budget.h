#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "orrery/base/codec.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/in_pieces.h"

namespace orrery::types {

/// Limits the value that is read from a dump, and lets its reader take breaks. Compression and shared names
/// let a few MB describe many GB.
class DumpBudget {
 public:
  /// Redis walks through a packed list for each command, so real ones are far shorter. An entry of two bytes
  /// takes 32 here.
  static constexpr size_t kPackedEntriesMax = size_t{1} << 24;

  /// key_bytes: the length of the name under which the value will be stored.
  explicit DumpBudget(
      size_t bytes_max = SIZE_MAX, size_t key_bytes = 0, AfterElement after_element = [] {})
      : bytes_max_(bytes_max),
        bytes_per_row_(storage::kRowKeyBytesMin + key_bytes),
        after_element_(std::move(after_element)) {}

  /// Counts an element, which becomes a row. Beyond the limit, it fails the decoder. May pause.
  void Count(size_t element_bytes, Decoder* in) {
    bytes_ += bytes_per_row_ + element_bytes;
    if (bytes_ > bytes_max_) in->Fail();
    AfterText(element_bytes, after_element_);
  }
  /// Whether a packed list may have this number of entries. Call it for each entry, because it may pause.
  bool AdmitsPackedEntries(size_t entries) {
    after_element_();
    if (entries > kPackedEntriesMax) excess_ = "a packed collection has more than 16777216 entries";
    return excess_.empty();
  }
  /// The same for the field names of a hash template, which have these bytes together.
  bool AdmitsTemplate(size_t fields, size_t bytes) {
    constexpr size_t kBytesMax = size_t{512} << 20;
    after_element_();
    if (fields * storage::kRowKeyBytesMin + bytes > kBytesMax)
      excess_ = "a hash template has more than 512 MB";
    return excess_.empty();
  }

  /// Storing what was counted would write at least so much.
  size_t bytes() const { return bytes_; }
  /// Says what was not admitted, or is empty.
  std::string_view excess() const { return excess_; }
  const AfterElement& after_element() const { return after_element_; }

 private:
  size_t bytes_max_;
  size_t bytes_per_row_;
  AfterElement after_element_;
  size_t bytes_ = 0;
  std::string_view excess_;
};

}  // namespace orrery::types
