#pragma once

#include <cstddef>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/base/codec.h"
#include "orrery/base/shared_bytes.h"

namespace orrery::replication {

/// A list of (row key, encoded row), in the form that it has in a message. A million rows thus travel
/// without an allocation for each. Copies share the bytes until they change.
class EncodedRows {
 public:
  using KeyAndRow = std::pair<std::string_view, std::string_view>;

  class Iterator {
   public:
    explicit Iterator(std::string_view bytes) : in_(bytes) { ++*this; }
    KeyAndRow operator*() const { return row_; }
    void operator++() { row_ = {in_.GetBytes(), in_.GetBytes()}; }
    bool operator==(std::default_sentinel_t /*end*/) const { return !in_.ok(); }

   private:
    Decoder in_;
    KeyAndRow row_;
  };

  void Reserve(size_t bytes) { Writable()->reserve(bytes); }
  void Add(std::string_view row_key, std::string_view row) {
    Encoder out(Writable());
    out.PutBytes(row_key);
    out.PutBytes(row);
    ++size_;
  }
  void AddAll(EncodedRows more) {
    if (empty()) return std::swap(*this, more);
    Writable()->append(more.view());
    size_ += more.size_;
  }
  /// Frees the memory.
  void Clear() { *this = {}; }

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  size_t bytes() const { return view().size(); }
  KeyAndRow front() const { return *begin(); }
  Iterator begin() const { return Iterator(view()); }
  static std::default_sentinel_t end() { return {}; }

  /// In a message, these bytes follow the number of rows.
  SharedBytes encoded() const { return {view(), buffer_}; }
  /// input: if given, all that `in` reads. Rows at its end are not copied.
  void Decode(Decoder* in, const std::shared_ptr<std::string>& input) {
    size_ = in->GetCount(2);
    if (empty()) return;
    Decoder start = *in;
    for (size_t i = 0; i < 2 * size_; ++i) in->GetBytes();
    const std::string_view rows = start.GetRaw(start.remaining() - in->remaining());
    buffer_ = input != nullptr && in->done() ? input : std::make_shared<std::string>(rows);
    offset_ = buffer_->size() - rows.size();
  }

 private:
  std::string_view view() const {
    return buffer_ != nullptr ? std::string_view(*buffer_).substr(offset_) : "";
  }
  std::string* Writable() {
    if (buffer_.use_count() != 1) {
      buffer_ = std::make_shared<std::string>(view());
      offset_ = 0;
    }
    return buffer_.get();
  }

  std::shared_ptr<std::string> buffer_;  ///< ends with the rows
  size_t offset_ = 0;
  size_t size_ = 0;
};

}  // namespace orrery::replication
