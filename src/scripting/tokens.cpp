#include "scripting/tokens.h"

#include <algorithm>
#include <string>

namespace orrery::scripting {
namespace {

constexpr size_t kNotFound = std::string_view::npos;
constexpr std::string_view kBlanks = " \t\r\n\v\f";
constexpr std::string_view kDigitsAndDot = "0123456789.";
constexpr std::string_view kNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789";

/// The length of [[...]] or [=[...]=] at the start of the text, or 0.
size_t LongBracketLength(std::string_view text) {
  if (!text.starts_with('[')) return 0;
  const size_t second = text.find_first_not_of('=', 1);
  if (second == kNotFound || text[second] != '[') return 0;
  const std::string closing = ']' + std::string(second - 1, '=') + ']';
  const size_t end = text.find(closing, second);
  return end == kNotFound ? text.size() : end + closing.size();
}

size_t QuotedLength(std::string_view text) {
  size_t length = 1;
  while (length < text.size() && text[length] != text[0]) length += text[length] == '\\' ? 2 : 1;
  return length + 1;
}

/// May exceed the size of the text.
size_t PieceLength(std::string_view text) {
  if (text.starts_with("--")) {
    const size_t bracket = LongBracketLength(text.substr(2));
    return bracket > 0 ? 2 + bracket : text.find_first_of("\r\n");
  }
  if (text[0] == '"' || text[0] == '\'') return QuotedLength(text);
  if (text[0] == '.') return text.find_first_not_of('.');
  if (kNameCharacters.find(text[0]) == kNotFound) return std::max<size_t>(1, LongBracketLength(text));
  return text.find_first_not_of(kNameCharacters, text.find_first_not_of(kDigitsAndDot));
}

}  // namespace

std::string_view TakePiece(std::string_view* source) {
  const std::string_view piece = source->substr(0, PieceLength(*source));
  source->remove_prefix(piece.size());
  return piece;
}

std::vector<std::string_view> TokensOf(std::string_view source) {
  std::vector<std::string_view> tokens;
  while (!source.empty()) {
    const std::string_view piece = TakePiece(&source);
    if (!piece.starts_with("--") && kBlanks.find(piece[0]) == kNotFound) tokens.push_back(piece);
  }
  return tokens;
}

bool IsName(std::string_view token) {
  return !token.empty() && kNameCharacters.find(token[0]) != kNotFound &&
         kDigitsAndDot.find(token[0]) == kNotFound;
}

}  // namespace orrery::scripting
