#pragma once

#include <cstddef>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/base/codec.h"

namespace orrery::replication {

/// A list of (row key, encoded row), in the form that it has in a message. A million rows thus travel
/// without an allocation for each.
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

  void Reserve(size_t bytes) { bytes_.reserve(bytes); }
  void Add(std::string_view row_key, std::string_view row) {
    Encoder out(&bytes_);
    out.PutBytes(row_key);
    out.PutBytes(row);
    ++size_;
  }
  void AddAll(EncodedRows more) {
    empty() ? bytes_.swap(more.bytes_) : void(bytes_.append(more.bytes_));
    size_ += more.size_;
  }
  /// Frees the memory.
  void Clear() {
    std::string().swap(bytes_);
    size_ = 0;
  }

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  size_t bytes() const { return bytes_.size(); }
  KeyAndRow front() const { return *begin(); }
  Iterator begin() const { return Iterator(bytes_); }
  static std::default_sentinel_t end() { return {}; }

  void Encode(Encoder* out) const {
    out->PutVarint(size_);
    if (!empty()) out->PutRaw(bytes_);
  }
  void Decode(Decoder* in) {
    size_ = in->GetCount(2);
    if (empty()) return;
    Decoder start = *in;
    for (size_t i = 0; i < 2 * size_; ++i) in->GetBytes();
    bytes_ = start.GetRaw(start.remaining() - in->remaining());
  }

 private:
  std::string bytes_;
  size_t size_ = 0;
};

}  // namespace orrery::replication
