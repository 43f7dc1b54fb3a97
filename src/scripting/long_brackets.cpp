#include "scripting/long_brackets.h"

#include <algorithm>

namespace orrery::scripting {
namespace {

constexpr size_t kNotFound = std::string_view::npos;

/// The length of [[...]] or [=[...]=] at the start of the text, or 0.
size_t LongBracketLength(std::string_view text) {
  if (!text.starts_with('[')) return 0;
  const size_t second = text.find_first_not_of('=', 1);
  if (second == kNotFound || text[second] != '[') return 0;
  const std::string closing = ']' + std::string(second - 1, '=') + ']';
  const size_t end = text.find(closing, second);
  return end == kNotFound ? text.size() : end + closing.size();
}

/// The length of a string or a short comment at the start of the text, or else 1.
size_t PieceLength(std::string_view text) {
  if (text.starts_with("--")) return LongBracketLength(text.substr(2)) > 0 ? 2 : text.find_first_of("\r\n");
  if (text[0] != '"' && text[0] != '\'') return std::max<size_t>(1, LongBracketLength(text));
  size_t length = 1;
  while (length < text.size() && text[length] != text[0]) length += text[length] == '\\' ? 2 : 1;
  return length + 1;
}

}  // namespace

std::string WidenLongBrackets(std::string_view source) {
  std::string out;
  while (!source.empty()) {
    const std::string_view piece = source.substr(0, PieceLength(source));
    source.remove_prefix(piece.size());
    if (piece.starts_with("[[") && piece.ends_with("]]") && piece.find("[[", 2) != kNotFound) {
      const std::string signs(std::ranges::count(piece, '=') + 1, '=');
      out.append("[" + signs).append(piece.substr(1, piece.size() - 2)).append(signs + "]");
    } else {
      out.append(piece);
    }
  }
  return out;
}

}  // namespace orrery::scripting
