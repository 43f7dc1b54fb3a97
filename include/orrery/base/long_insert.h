#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <functional>
#include <string>
#include <string_view>

namespace orrery {

/// Is called after a piece of long work on this many bytes. It may pause.
using AfterPiece = std::function<void(size_t bytes)>;

/// Like text->insert, but moves a long text a piece at a time. after_piece may be null.
inline void InsertInPieces(std::string* text, size_t position, std::string_view inserted,
                           const AfterPiece& after_piece) {
  constexpr size_t kPieceBytes = size_t{1} << 20;
  size_t end = text->size();
  if (end - position <= kPieceBytes || !after_piece) return void(text->insert(position, inserted));
  text->resize(end + inserted.size());
  while (end > position) {
    const size_t bytes = std::min(end - position, kPieceBytes);
    end -= bytes;
    std::memmove(text->data() + end + inserted.size(), text->data() + end, bytes);
    after_piece(bytes);
  }
  inserted.copy(text->data() + position, inserted.size());
}

}  // namespace orrery
