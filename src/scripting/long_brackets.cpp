#include "scripting/long_brackets.h"

#include <algorithm>

#include "scripting/tokens.h"

namespace orrery::scripting {

std::string WidenLongBrackets(std::string_view source) {
  std::string out;
  while (!source.empty()) {
    std::string_view piece = TakePiece(&source);
    if (piece.starts_with("--[[")) {
      out.append("--");
      piece.remove_prefix(2);
    }
    if (piece.starts_with("[[") && piece.ends_with("]]") && piece.find("[[", 2) != std::string_view::npos) {
      const std::string signs(std::ranges::count(piece, '=') + 1, '=');
      out.append("[" + signs).append(piece.substr(1, piece.size() - 2)).append(signs + "]");
    } else {
      out.append(piece);
    }
  }
  return out;
}

}  // namespace orrery::scripting
