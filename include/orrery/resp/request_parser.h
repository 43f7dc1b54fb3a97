#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/resp/input_buffer.h"

namespace orrery::resp {

/// Limits for the requests of a client. A change takes effect at the next header.
struct RequestLimits {
  int64_t bulk_bytes_max = int64_t{512} << 20;                         ///< proto-max-bulk-len
  int64_t multibulk_length_max = std::numeric_limits<int32_t>::max();  ///< as in Redis 7.0
  int64_t unauthenticated_multibulk_length_max = 10;
  int64_t unauthenticated_bulk_bytes_max = 16384;
  size_t inline_bytes_max = size_t{64} << 10;  ///< also the longest "*n" or "$n" line
  /// client-query-buffer-limit. Includes the memory for the table of arguments.
  size_t request_bytes_max = size_t{1} << 30;
};

/// One request. The views point into the InputBuffer and are valid until its next Prepare or ShrinkIfIdle.
/// The span `args` points into the parser and is valid until its next call of Next.
struct Command {
  std::span<const std::string_view> args;  ///< never empty
  std::string_view raw;  ///< the request's bytes; in an inline request, unquoting has changed them
  bool is_inline = false;
};

/// Splits the byte stream from a client into commands. Accepts RESP multibulk and inline requests, pipelines
/// of any length, and input that is split anywhere.
///
/// It does not copy arguments (quoted inline arguments are unquoted in place), and does not scan bytes again
/// when more input arrives. Once its table has grown, it allocates nothing. It is as lenient as Redis 7.0:
/// it ignores the two bytes after an argument, and skips empty requests ("\r\n", "*0\r\n", "*-1\r\n").
///
/// Owned by one connection and used on its loop's thread. The caller owns the limits, which must
/// outlive the parser.
class RequestParser {
 public:
  enum class Outcome : uint8_t {
    kCommand,
    kIncomplete,  ///< needs more input
    kError,       ///< send "-ERR " + error() and close; the parser stays in this state
    /// Beyond request_bytes_max: log error() and close without a reply, like Redis. The parser stays
    /// in this state.
    kTooLarge,
  };

  explicit RequestParser(const RequestLimits* limits) : limits_(limits) {}

  /// While false, the two unauthenticated limits apply, too. A change takes effect at the next header.
  void set_authenticated(bool authenticated) { authenticated_ = authenticated; }

  /// Parses the next command and consumes its bytes, and those of empty requests before it. An incomplete
  /// request stays in the buffer, and the next call continues where this one stopped.
  Outcome Next(InputBuffer* input, Command* command);

  /// Gives away the table of the last command, so that Command::args stays valid as long as the result.
  std::vector<std::string_view> GiveAwayArguments() { return std::exchange(args_, {}); }

  /// After kIncomplete: the request needs at least this many more bytes. For a request with many arguments,
  /// it is a generous estimate of the rest. For InputBuffer::Prepare.
  size_t bytes_wanted() const { return bytes_needed_ + bytes_guessed_; }
  /// The part of bytes_wanted that is only estimated.
  size_t bytes_guessed() const { return bytes_guessed_; }
  /// After kError: the error text of Redis 7.0, without "ERR". After kTooLarge: a text for the log.
  const std::string& error() const { return error_; }
  /// The memory of the parser itself, without the input buffer.
  size_t memory_bytes() const;
  /// Between two requests, frees the table of an unusually long command. Call it together with
  /// InputBuffer::ShrinkIfIdle.
  void ShrinkIfIdle();

 private:
  enum class Phase : uint8_t { kStart, kInline, kMultibulk, kBulk, kBody, kBroken };
  enum class Step : uint8_t { kDone, kIncomplete, kFailed };

  /// Small arguments take more memory in the table than in the buffer, so both count toward the limit. The
  /// table may have room for twice as many.
  static size_t TableBytes(size_t arguments) { return 2 * arguments * sizeof(std::string_view); }
  bool ParseUsual(std::string_view in);
  Step ParseRequest(InputBuffer* input);
  Step ParseInline(InputBuffer* input);
  Step ParseMultibulk(std::string_view in);
  Step ParseArguments(std::string_view in);
  Step ParseBulkHeader(std::string_view in);
  Step StartBulk(int64_t length);
  Step FindLine(std::string_view in, const char* too_long, std::string_view* line);
  Step Fail(std::string error, Outcome outcome = Outcome::kError);
  void DropLargeTable();
  void FollowBuffer(const char* start);
  void ExpectTheRest(size_t received_bytes);

  const RequestLimits* limits_;
  bool authenticated_ = true;
  Phase phase_ = Phase::kStart;
  Outcome failure_ = Outcome::kError;
  // Offsets from the start of the request.
  size_t at_ = 0;       ///< start of the next token, or end of the request
  size_t scanned_ = 0;  ///< there is no line end between at_ and this
  int64_t arguments_left_ = 0;
  size_t bulk_bytes_ = 0;
  size_t bytes_needed_ = 0;
  size_t bytes_guessed_ = 0;
  size_t expected_bytes_ = 0;  ///< of the whole request; 0 without an estimate
  uintptr_t start_ = 0;        ///< where the request was when `args_` last changed
  std::vector<std::string_view> args_;
  std::string error_;
};

}  // namespace orrery::resp
