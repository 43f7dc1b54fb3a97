#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/base/text.h"

namespace orrery {

/// Is called after a piece of long work on this many bytes. It may pause.
using AfterPiece = std::function<void(size_t bytes)>;

inline constexpr size_t kMovedPieceBytes = size_t{1} << 20;

/// Like text->append, but a piece at a time. after_piece may be null. REQUIRES: the text has room.
inline void AppendInPieces(std::string* text, std::string_view added, const AfterPiece& after_piece) {
  for (; added.size() > kMovedPieceBytes && after_piece; after_piece(kMovedPieceBytes))
    text->append(TakeFront(&added, kMovedPieceBytes));
  text->append(added);
}

/// Like text->reserve, but copies the text a piece at a time. after_piece may be null.
inline void ReserveInPieces(std::string* text, size_t capacity, const AfterPiece& after_piece) {
  if (text->size() <= kMovedPieceBytes || !after_piece) return text->reserve(capacity);
  std::string larger;
  larger.reserve(capacity);
  AppendInPieces(&larger, *text, after_piece);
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
