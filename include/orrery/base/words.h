#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace orrery {

// Words as Redis writes them in redis.conf, in the manifest of an append-only file, and for MONITOR.

/// Splits a line at whitespace. "..." (with escapes) and '...' each form one word. Returns
/// false if a quote is unclosed, or if text directly follows a closing quote.
bool SplitWords(std::string_view line, std::vector<std::string>* words);
/// Formats a word for a line, with quotes if necessary.
std::string QuoteWord(std::string_view word);
/// Like QuoteWord, but always adds quotes.
std::string Quoted(std::string_view word);

}  // namespace orrery
