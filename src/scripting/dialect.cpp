#include "scripting/dialect.h"

#include <algorithm>
#include <cctype>
#include <unordered_set>
#include <vector>

namespace orrery::scripting {
namespace {

constexpr size_t kNotFound = std::string_view::npos;
/// Deeper than the compiler accepts.
constexpr size_t kNestedReturnsMax = 256;

bool IsDigit(char c) {
  return c >= '0' && c <= '9';
}
bool IsWordByte(char c) {
  return c == '_' || (c & 0x80) != 0 || std::isalnum(c) != 0;
}
bool IsName(std::string_view token) {
  return !token.empty() && IsWordByte(token[0]) && !IsDigit(token[0]);
}
bool IsOpening(std::string_view token) {
  return token == "(" || token == "{";
}
bool IsQuote(char c) {
  return c == '"' || c == '\'';
}

/// The length of [[...]] or [=[...]=] at the start of the text, or 0.
size_t LongBracketLength(std::string_view text) {
  if (!text.starts_with('[')) return 0;
  const size_t second = text.find_first_not_of('=', 1);
  if (second == kNotFound || text[second] != '[') return 0;
  std::string closing(second + 1, '=');
  closing.front() = closing.back() = ']';
  const size_t end = text.find(closing, second);
  return end == kNotFound ? text.size() : end + closing.size();
}

/// The length of the blanks and comments at the start of the text.
size_t GapLength(std::string_view text) {
  size_t length = 0;
  while (true) {
    length = std::min(text.find_first_not_of(" \t\r\n\v\f", length), text.size());
    if (!text.substr(length).starts_with("--")) return length;
    const size_t bracket = LongBracketLength(text.substr(length + 2));
    length = bracket > 0 ? length + 2 + bracket : text.find_first_of("\r\n", length);
  }
}

size_t TokenLength(std::string_view text) {
  if (text.empty()) return 0;
  size_t length = 1;
  if (IsQuote(text[0])) {
    while (length < text.size() && text[length] != text[0]) length += text[length] == '\\' ? 2 : 1;
    return std::min(length + 1, text.size());
  }
  if (!IsWordByte(text[0])) return std::max(length, LongBracketLength(text));
  while (length < text.size() && (IsWordByte(text[length]) || (IsDigit(text[0]) && text[length] == '.')))
    ++length;
  return length;
}

/// Removes the next token from the text and returns it. Empty at the end.
std::string_view TakeToken(std::string_view* text) {
  text->remove_prefix(GapLength(*text));
  const std::string_view token = text->substr(0, TokenLength(*text));
  text->remove_prefix(token.size());
  return token;
}

std::string_view PeekToken(std::string_view text) {
  return TakeToken(&text);
}

/// If the text begins like `a.b:c(`, returns "a.b.c". Otherwise the result is empty.
std::string CalledName(std::string_view text) {
  std::string name;
  while (true) {
    const std::string_view part = TakeToken(&text);
    if (!IsName(part) || part == "function" || part == "not" || part == "end" || part == "else" ||
        part == "elseif" || part == "until") {
      return {};
    }
    name += part;
    const std::string_view next = TakeToken(&text);
    if (IsOpening(next)) return name;
    if (next != "." && next != ":") return {};
    name += '.';
  }
}

/// Whether the text begins like `(` or `:name(`.
bool ContinuesWithCall(std::string_view text) {
  const std::string_view token = TakeToken(&text);
  return IsOpening(token) || (token == ":" && IsName(TakeToken(&text)) && IsOpening(TakeToken(&text)));
}

/// Whether the text begins like `("%d"):format(`.
bool CallsMethodOfLiteral(std::string_view text) {
  return TakeToken(&text) == "(" && !IsName(TakeToken(&text)) && TakeToken(&text) == ")" &&
         ContinuesWithCall(text);
}

std::unordered_set<std::string> DefinedFunctions(std::string_view text) {
  std::unordered_set<std::string> names;
  std::string_view previous;
  while (!text.empty()) {
    const std::string_view token = TakeToken(&text);
    if (token == "function") names.insert(CalledName(text));
    if (token == "=" && PeekToken(text) == "function") names.emplace(previous);
    previous = token;
  }
  return names;
}

void AppendQuoted(std::string_view token, std::string* out) {
  constexpr std::string_view kEscapes = "abfnrtv\\\"'\r\n0123456789";
  for (size_t i = 0; i < token.size(); ++i) {
    if (token[i] == '\\' && i + 1 < token.size() && kEscapes.find(token[++i]) != kNotFound)
      out->push_back('\\');
    out->push_back(token[i]);
  }
}

void AppendToken(std::string_view token, std::string* out) {
  if (IsQuote(token[0])) return AppendQuoted(token, out);
  out->append(token);
  if (IsDigit(token[0]) && token.find_first_of("iIlL") != kNotFound) out->push_back('_');
}

}  // namespace

std::string TranslateToLuaJit(std::string_view source) {
  const auto defined = DefinedFunctions(source);
  std::string out = " ";        // LuaJIT would skip a first line that begins with '#'
  std::vector<size_t> wrapped;  // the depth of parentheses at each open call of kPassFunction
  size_t depth = 0;
  while (true) {
    out.append(source.substr(0, GapLength(source)));
    const std::string_view token = TakeToken(&source);
    if (token.empty()) return out;
    AppendToken(token, &out);
    if (IsOpening(token)) {
      ++depth;
    } else if (token == ")" || token == "}") {
      --depth;
      if (wrapped.empty() || wrapped.back() != depth || ContinuesWithCall(source)) continue;
      out.push_back(')');
      wrapped.pop_back();
    } else if (token == "return" && wrapped.size() < kNestedReturnsMax) {
      const std::string name = CalledName(source);
      if (name.empty() ? !CallsMethodOfLiteral(source) : defined.contains(name)) continue;
      out.append(" ").append(kPassFunction).append("(");
      wrapped.push_back(depth);
    }
  }
}

}  // namespace orrery::scripting
