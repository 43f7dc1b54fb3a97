#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "orrery/resp/reply_token.h"

namespace orrery::resp {

/// Finds the end of a reply without decoding it. Commands whose keys are in several slots use it to split and
/// join the replies of these slots. It checks the framing (types, lengths and line ends), but not the
/// contents of lines. Attributes belong to the reply that follows them.
///
/// A scanner belongs to one stream and is used on its loop's thread. It stores no input, and allocates
/// nothing however deeply a reply is nested.
class ReplyScanner {
 public:
  enum class Outcome : uint8_t {
    kComplete,
    kIncomplete,
    kError,  ///< not a reply: give up the stream; the scanner stays in this state
  };

  explicit ReplyScanner(ReplyLimits limits = {}) : limits_(limits) {}

  /// Scans the reply at the start of the input. After kIncomplete, call it again with the same bytes and
  /// more, which may have moved; the scan continues where it stopped. After kComplete, the next call
  /// scans a new reply.
  Outcome Scan(std::string_view input);
  /// After kComplete: the size of the reply, in bytes.
  size_t reply_bytes() const { return at_; }
  /// After kIncomplete: the reply needs at least this many more bytes. For InputBuffer::Prepare.
  size_t bytes_wanted() const { return reader_.bytes_wanted(); }

 private:
  ReplyLimits limits_;
  ReplyTokenReader reader_;
  size_t at_ = 0;
  uint64_t pending_ = 0;  ///< elements still to come, at all levels; 0 between two replies
  bool broken_ = false;
};

/// Iterates over the elements of a complete aggregate reply. Each element is returned as its bytes, which are
/// a complete reply. For example, the partial replies of an MGET are joined by copying their elements after a
/// new header (ReplyWriter::Raw). The elements of a map are its keys and values, alternating. The caller owns
/// the bytes, which must outlive the walker.
class ElementWalker {
 public:
  /// REQUIRES: reply is one complete reply, as found by a ReplyScanner. Skips the reply's own attributes.
  explicit ElementWalker(std::string_view reply, ReplyLimits limits = {});

  /// False if the reply is not an aggregate but, for example, an error or a null, or if it is malformed. It
  /// then has no elements.
  bool is_aggregate() const { return is_aggregate_; }
  /// The first byte of the reply, which is its type: '*', '%', '-', '$', and so on. 0 if it is malformed.
  char type() const { return type_; }
  /// The total number of elements.
  uint64_t count() const { return count_; }
  /// The next element, or nullopt after the last one.
  std::optional<std::string_view> Next();
  /// Scans up to `bytes` more of the next element. Returns whether Next can now return without scanning.
  bool ScanAhead(size_t bytes);

 private:
  std::string_view rest_;
  ReplyScanner scanner_;
  size_t scanned_bytes_ = 0;  ///< of rest_
  bool has_found_next_ = false;
  char type_ = 0;
  bool is_aggregate_ = false;
  uint64_t count_ = 0;
  uint64_t left_ = 0;
};

}  // namespace orrery::resp
