#pragma once

#include <cctype>
#include <cstddef>
#include <string>
#include <string_view>

namespace orrery {

inline std::string LowerCase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

/// Removes up to bytes_max bytes from the front of the text, and returns them.
inline std::string_view TakeFront(std::string_view* text, size_t bytes_max) {
  const std::string_view piece = text->substr(0, bytes_max);
  text->remove_prefix(piece.size());
  return piece;
}

}  // namespace orrery
