#include "orrery/base/words.h"

#include <cctype>

namespace orrery {
namespace {

bool IsSpace(char c) {
  return std::isspace(static_cast<unsigned char>(c)) != 0;
}

int HexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

/// Reads one word at a time from a line.
class WordReader {
 public:
  explicit WordReader(std::string_view line) : line_(line) {}

  bool AtEnd() {
    while (at_ < line_.size() && IsSpace(line_[at_])) ++at_;
    return at_ == line_.size();
  }

  bool Read(std::string* word) {
    while (at_ < line_.size() && !IsSpace(line_[at_])) {
      const char c = line_[at_++];
      if (c == '"' || c == '\'') {
        if (!ReadQuoted(c, word)) return false;
        return at_ == line_.size() || IsSpace(line_[at_]);
      }
      word->push_back(c);
    }
    return true;
  }

 private:
  bool ReadQuoted(char quote, std::string* word) {
    while (at_ < line_.size()) {
      const char c = line_[at_++];
      if (c == quote) return true;
      if (c == '\\' && at_ < line_.size()) {
        quote == '"' ? ReadEscape(word) : ReadPlainEscape(word);
      } else {
        word->push_back(c);
      }
    }
    return false;
  }

  void ReadPlainEscape(std::string* word) {
    if (line_[at_] == '\'') ++at_;
    word->push_back(line_[at_ - 1]);
  }

  void ReadEscape(std::string* word) {
    const char c = line_[at_++];
    if (c == 'x' && at_ + 1 < line_.size() && HexDigit(line_[at_]) >= 0 && HexDigit(line_[at_ + 1]) >= 0) {
      word->push_back(static_cast<char>(HexDigit(line_[at_]) * 16 + HexDigit(line_[at_ + 1])));
      at_ += 2;
      return;
    }
    switch (c) {
      case 'n':
        return word->push_back('\n');
      case 'r':
        return word->push_back('\r');
      case 't':
        return word->push_back('\t');
      case 'a':
        return word->push_back('\a');
      case 'b':
        return word->push_back('\b');
      default:
        return word->push_back(c);
    }
  }

  std::string_view line_;
  size_t at_ = 0;
};

bool NeedsQuotes(std::string_view word) {
  if (word.empty() || word.front() == '#') return true;
  for (char c : word) {
    if (IsSpace(c) || c == '"' || c == '\'' || c == '\\' || std::isprint(static_cast<unsigned char>(c)) == 0)
      return true;
  }
  return false;
}

}  // namespace

bool SplitWords(std::string_view line, std::vector<std::string>* words) {
  WordReader reader(line);
  while (!reader.AtEnd()) {
    if (!reader.Read(&words->emplace_back())) return false;
  }
  return true;
}

std::string QuoteWord(std::string_view word) {
  return NeedsQuotes(word) ? Quoted(word) : std::string(word);
}

std::string Quoted(std::string_view word) {
  constexpr std::string_view kHexDigits = "0123456789abcdef";
  std::string out = "\"";
  out.reserve(word.size() + 2);
  for (const char c : word) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_printable = byte >= ' ' && byte <= '~';
    if (!is_printable || c == '"' || c == '\\') out += '\\';
    if (is_printable) {
      out += c;
    } else if (const size_t at = std::string_view("\n\r\t\a\b").find(c); at != std::string_view::npos) {
      out += "nrtab"[at];
    } else {
      out += 'x';
      out += kHexDigits[byte / 16];
      out += kHexDigits[byte % 16];
    }
  }
  out += '"';
  return out;
}

}  // namespace orrery
