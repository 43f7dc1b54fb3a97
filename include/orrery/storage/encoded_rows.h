#pragma once

#include <cstddef>
#include <iterator>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/codec.h"
#include "orrery/base/shared_bytes.h"

namespace orrery::storage {

/// A list of (row key, encoded row), in the form that it has in a message. A million rows thus travel
/// without an allocation for each. The bytes are in pieces that never change, so copies and joined lists
/// share them.
class EncodedRows {
 public:
  using KeyAndRow = std::pair<std::string_view, std::string_view>;

  class Iterator {
   public:
    explicit Iterator(std::span<const SharedBytes> pieces) : next_pieces_(pieces) { ++*this; }
    KeyAndRow operator*() const { return row_; }
    void operator++() {
      if (in_.remaining() == 0 && !next_pieces_.empty()) {
        in_ = Decoder(next_pieces_.front().view);
        next_pieces_ = next_pieces_.subspan(1);
      }
      row_ = {in_.GetBytes(), in_.GetBytes()};
    }
    bool operator==(std::default_sentinel_t /*end*/) const { return !in_.ok(); }

   private:
    std::span<const SharedBytes> next_pieces_;
    Decoder in_{std::string_view()};
    KeyAndRow row_;
  };

  static void AppendToPiece(std::string_view row_key, std::string_view row, std::string* piece) {
    Encoder out(piece);
    out.PutBytes(row_key);
    out.PutBytes(row);
  }
  void AddPiece(SharedBytes piece, size_t rows) {
    if (rows == 0) return;
    size_ += rows;
    bytes_ += piece.view.size();
    pieces_.push_back(std::move(piece));
  }
  /// Makes a piece of one row.
  void Add(std::string_view row_key, std::string_view row) {
    std::string piece;
    AppendToPiece(row_key, row, &piece);
    AddPiece(SharedBytes::Of(std::move(piece)), 1);
  }
  void AddAll(const EncodedRows& more) {
    pieces_.append_range(more.pieces_);
    size_ += more.size_;
    bytes_ += more.bytes_;
  }
  /// Frees the memory.
  void Clear() { *this = {}; }

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  size_t bytes() const { return bytes_; }
  KeyAndRow front() const { return *begin(); }
  Iterator begin() const { return Iterator(pieces_); }
  static std::default_sentinel_t end() { return {}; }

  /// In a message, these bytes follow the number of rows.
  std::span<const SharedBytes> pieces() const { return pieces_; }
  /// input: if given, all that `in` reads. The rows are then not copied.
  void Decode(Decoder* in, const BytesOwner& input) {
    const size_t count = in->GetCount(2);
    if (count == 0) return;
    Decoder start = *in;
    for (size_t i = 0; i < 2 * count; ++i) in->GetBytes();
    const std::string_view rows = start.GetRaw(start.remaining() - in->remaining());
    AddPiece(input != nullptr ? SharedBytes{rows, input} : SharedBytes::Of(std::string(rows)), count);
  }

 private:
  std::vector<SharedBytes> pieces_;
  size_t size_ = 0;
  size_t bytes_ = 0;
};

}  // namespace orrery::storage
