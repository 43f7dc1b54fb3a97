#pragma once

#include <cstdint>
#include <string_view>

namespace orrery::resp {

/// Limits for the replies that are accepted. Numbers of elements need no limit, because they take no memory
/// before the elements arrive.
struct ReplyLimits {
  uint64_t bulk_bytes_max = uint64_t{1} << 30;
  size_t line_bytes_max = size_t{1} << 20;
  int depth_max = 128;  ///< how deeply aggregates may be nested, for parsers that build a tree
};
/// For replies that this program has made itself.
inline constexpr ReplyLimits kNoReplyLimits{.bulk_bytes_max = UINT64_MAX, .line_bytes_max = SIZE_MAX};

/// One token of a reply: a line ("+OK"), a whole blob ("$3\r\nabc"), or the header of an aggregate ("*2").
struct ReplyToken {
  char type = 0;
  bool is_aggregate = false;
  bool is_null = false;   ///< "$-1", "*-1" or "_"
  uint64_t count = 0;     ///< number of elements of an aggregate; a pair of a map or attribute counts as two
  std::string_view text;  ///< contents of a line or blob, without framing
  size_t bytes = 0;       ///< size of the whole token, with framing
};

/// Splits replies into tokens, for ReplyScanner and other parsers.
class ReplyTokenReader {
 public:
  enum class Outcome : uint8_t { kDone, kIncomplete, kError };

  /// Reads the token at the start of the input. After kIncomplete, call it again with the same bytes and
  /// more. It does not search the old bytes for a line end again.
  Outcome Read(std::string_view input, const ReplyLimits& limits, ReplyToken* token);
  /// After kIncomplete: the token needs at least this many more bytes.
  size_t bytes_wanted() const { return bytes_wanted_; }

 private:
  Outcome ReadBlob(std::string_view input, int64_t length, const ReplyLimits& limits, ReplyToken* token);

  size_t scanned_ = 0;
  size_t bytes_wanted_ = 0;
};

}  // namespace orrery::resp
