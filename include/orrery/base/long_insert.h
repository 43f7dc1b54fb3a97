#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace orrery {

/// Is called after a piece of long work on this many bytes. It may pause.
using AfterPiece = std::function<void(size_t bytes)>;

inline constexpr size_t kMovedPieceBytes = size_t{1} << 20;

/// Like text->reserve, but copies the text a piece at a time. after_piece may be null.
inline void ReserveInPieces(std::string* text, size_t capacity, const AfterPiece& after_piece) {
  if (text->size() <= kMovedPieceBytes || !after_piece) return text->reserve(capacity);
  std::string larger;
  larger.reserve(capacity);
  while (larger.size() < text->size()) {
    larger.append(*text, larger.size(), kMovedPieceBytes);
    after_piece(kMovedPieceBytes);
  }
  *text = std::move(larger);
}

/// Like text->insert, but moves a long text a piece at a time. after_piece may be null.
inline void InsertInPieces(std::string* text, size_t position, std::string_view inserted,
                           const AfterPiece& after_piece) {
  size_t end = text->size();
  if (end - position <= kMovedPieceBytes || !after_piece) return void(text->insert(position, inserted));
  text->resize(end + inserted.size());
  while (end > position) {
    const size_t bytes = std::min(end - position, kMovedPieceBytes);
    end -= bytes;
    std::memmove(text->data() + end + inserted.size(), text->data() + end, bytes);
    after_piece(bytes);
  }
  inserted.copy(text->data() + position, inserted.size());
}

}  // namespace orrery
