#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/text.h"

namespace orrery::types {

/// Is called after each element of a collection, and for each KB of a long string. It may pause.
using AfterElement = std::function<void()>;

/// Makes the calls for an element of this size.
inline void AfterText(size_t bytes, const AfterElement& after_element) {
  constexpr size_t kBytesPerElement = 1024;
  for (size_t i = 0; i <= bytes / kBytesPerElement; ++i) after_element();
}

/// Calls visit(piece) for all of the bytes, in order.
template <typename Visit>
void VisitInPieces(std::string_view bytes, const AfterElement& after_element, const Visit& visit) {
  constexpr size_t kPieceBytes = 256 << 10;
  while (!bytes.empty()) {
    const std::string_view piece = TakeFront(&bytes, kPieceBytes);
    visit(piece);
    AfterText(piece.size(), after_element);
  }
}

inline void AppendInPieces(std::string_view bytes, const AfterElement& after_element, std::string* out) {
  constexpr size_t kTrailerBytes = 32;  // or a checksum or a line end would copy it all again
  if (bytes.size() > out->capacity()) out->reserve(out->size() + bytes.size() + kTrailerBytes);
  VisitInPieces(bytes, after_element, [out](std::string_view piece) { out->append(piece); });
}

/// Makes room for more items. A vector that grew by itself would move all of them in one step.
template <typename T>
void MakeRoomInPieces(size_t more, const AfterElement& after_element, std::vector<T>* items) {
  constexpr size_t kFewItems = 1 << 16;
  if (items->size() < kFewItems || items->size() + more <= items->capacity()) return;
  std::vector<T> larger;
  larger.reserve(items->size() + std::max(items->size(), more));
  for (T& item : *items) {
    larger.push_back(std::move(item));
    after_element();
  }
  for (; !items->empty(); items->pop_back()) after_element();
  *items = std::move(larger);
}

}  // namespace orrery::types
