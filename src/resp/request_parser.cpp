#include "orrery/resp/request_parser.h"

#include <algorithm>
#include <cstring>

#include "orrery/resp/inline_splitter.h"
#include "orrery/resp/numbers.h"

namespace orrery::resp {
namespace {

/// A table with room for at most this many arguments is kept from command to command.
constexpr size_t kKeptArguments = 1024;

/// Reads a line such as "*3" or "$10" at p. Returns the position after the line. Returns nullptr if the line
/// is incomplete or if the count is anything but one to nine digits without a leading zero: callers then use
/// FindLine, which handles all cases.
const char* QuickCount(const char* p, const char* end, int64_t* count) {
  constexpr ptrdiff_t kLineMin = 4;  // type, digit, CR, LF
  if (end - p < kLineMin) return nullptr;
  const char* digits = ++p;
  uint32_t value = 0;
  for (; p != end && *p >= '0' && *p <= '9'; ++p) {
    if (p - digits == 9) return nullptr;
    value = value * 10 + static_cast<uint32_t>(*p - '0');
  }
  const ptrdiff_t length = p - digits;
  if (length == 0 || (*digits == '0' && length > 1) || end - p < 2 || *p != '\r') return nullptr;
  *count = value;
  return p + 2;
}

}  // namespace

RequestParser::Outcome RequestParser::Next(InputBuffer* input, Command* command) {
  bytes_needed_ = bytes_guessed_ = 0;
  while (true) {
    if (phase_ == Phase::kBroken) return failure_;
    if (phase_ == Phase::kStart) {
      if (input->empty()) return Outcome::kIncomplete;
      DropLargeTable();
      args_.clear();
      at_ = scanned_ = expected_bytes_ = 0;
      if (ParseUsual(input->view())) {
        *command = {args_, input->view().substr(0, at_), false};
        input->Consume(at_);
        return Outcome::kCommand;
      }
      args_.clear();
      phase_ = *input->data() == '*' ? Phase::kMultibulk : Phase::kInline;
    }
    const Step step = ParseRequest(input);
    if (step == Step::kIncomplete) {
      if (phase_ == Phase::kBulk || phase_ == Phase::kBody) ExpectTheRest(input->size());
      return Outcome::kIncomplete;
    }
    if (step == Step::kFailed) return failure_;
    *command = {args_, input->view().substr(0, at_), phase_ == Phase::kInline};
    input->Consume(at_);
    phase_ = Phase::kStart;
    if (!command->args.empty()) return Outcome::kCommand;
  }
}

size_t RequestParser::memory_bytes() const {
  return args_.capacity() * sizeof(std::string_view);
}

void RequestParser::ShrinkIfIdle() {
  if (phase_ == Phase::kStart) DropLargeTable();
}

void RequestParser::DropLargeTable() {
  if (args_.capacity() > kKeptArguments) args_ = std::vector<std::string_view>();
}

/// The buffer may move before a request is complete.
void RequestParser::FollowBuffer(const char* start) {
  const uintptr_t old_start = std::exchange(start_, reinterpret_cast<uintptr_t>(start));
  if (old_start == start_) return;
  for (std::string_view& arg : args_)
    arg = {start + (reinterpret_cast<uintptr_t>(arg.data()) - old_start), arg.size()};
}

/// The buffer and the table grow by copying, and other clients wait for that. So both get room for the rest
/// early, but only after the client has sent a part of what it announced.
void RequestParser::ExpectTheRest(size_t received_bytes) {
  constexpr size_t kSampleBytesMin = size_t{1} << 20, kSampleBytesMax = size_t{64} << 20;
  constexpr size_t kSampleArgumentsMin = 16, kFactorMax = 16;
  const size_t arrived = args_.size(), announced = arrived + static_cast<size_t>(arguments_left_);
  const bool is_sample = arrived >= kSampleArgumentsMin && at_ >= kSampleBytesMin && at_ <= kSampleBytesMax;
  if (expected_bytes_ == 0 && is_sample && announced >= 2 * arrived && announced <= kFactorMax * arrived) {
    // One half of the sample may have an unusually large argument.
    const auto first_half = static_cast<size_t>(args_[arrived / 2].data() - args_.front().data());
    const size_t rest = 2 * std::min(first_half, at_ - first_half) * (announced - arrived) / arrived;
    expected_bytes_ = std::min(at_ + rest + rest / 2, limits_->request_bytes_max);
    args_.reserve(std::min(announced, limits_->request_bytes_max / TableBytes(1)));
  }
  bytes_guessed_ = expected_bytes_ - std::min(expected_bytes_, received_bytes + bytes_needed_);
}

/// Takes a short multibulk request that is complete and within all limits, in one pass. Returns false for any
/// other input, which the steps below then parse from its start.
bool RequestParser::ParseUsual(std::string_view in) {
  const char* const end = in.data() + in.size();
  int64_t count = 0;
  const char* at = authenticated_ && in[0] == '*' ? QuickCount(in.data(), end, &count) : nullptr;
  if (at == nullptr || count == 0 || count > std::min<int64_t>(kKeptArguments, limits_->multibulk_length_max))
    return false;
  for (; count > 0; --count) {
    int64_t length = 0;
    at = at != end && *at == '$' ? QuickCount(at, end, &length) : nullptr;
    if (at == nullptr || end - at < length + 2 || length > limits_->bulk_bytes_max) return false;
    args_.emplace_back(at, static_cast<size_t>(length));
    at += length + 2;
  }
  const auto bytes = static_cast<size_t>(at - in.data());
  if (bytes + TableBytes(args_.size()) > limits_->request_bytes_max) return false;
  at_ = bytes;
  return true;
}

RequestParser::Step RequestParser::ParseRequest(InputBuffer* input) {
  if (phase_ == Phase::kInline) return ParseInline(input);
  if (phase_ == Phase::kMultibulk) {
    const Step step = ParseMultibulk(input->view());
    if (step != Step::kDone) return step;
    phase_ = Phase::kBulk;
  }
  return ParseArguments(input->view());
}

RequestParser::Step RequestParser::ParseInline(InputBuffer* input) {
  const std::string_view in = input->view();
  const void* found = std::memchr(in.data() + scanned_, '\n', in.size() - scanned_);
  scanned_ = found == nullptr ? in.size() : static_cast<size_t>(static_cast<const char*>(found) - in.data());
  // Only the length of the line counts, so the result does not depend on how the bytes arrive.
  if (scanned_ > limits_->inline_bytes_max) return Fail("Protocol error: too big inline request");
  if (found == nullptr) return Step::kIncomplete;
  at_ = scanned_ + 1;
  size_t length = scanned_;
  if (length > 0 && in[length - 1] == '\r') --length;
  if (!SplitInline({input->data(), length}, &args_)) {
    return Fail("Protocol error: unbalanced quotes in request");
  }
  return Step::kDone;
}

RequestParser::Step RequestParser::ParseMultibulk(std::string_view in) {
  int64_t count = 0;
  if (const char* after = QuickCount(in.data() + at_, in.data() + in.size(), &count)) {
    at_ = static_cast<size_t>(after - in.data());
  } else {
    std::string_view line;
    const Step step = FindLine(in, "Protocol error: too big mbulk count string", &line);
    if (step != Step::kDone) return step;
    const std::optional<int64_t> parsed = ParseInteger(line.substr(1));
    if (!parsed) return Fail("Protocol error: invalid multibulk length");
    count = *parsed;
  }
  if (count > limits_->multibulk_length_max) return Fail("Protocol error: invalid multibulk length");
  if (!authenticated_ && count > limits_->unauthenticated_multibulk_length_max) {
    return Fail("Protocol error: unauthenticated multibulk length");
  }
  arguments_left_ = std::max<int64_t>(count, 0);
  return Step::kDone;
}

RequestParser::Step RequestParser::ParseArguments(std::string_view in) {
  FollowBuffer(in.data());
  while (arguments_left_ > 0) {
    if (phase_ == Phase::kBulk) {
      const Step step = ParseBulkHeader(in);
      if (step != Step::kDone) return step;
      phase_ = Phase::kBody;
    }
    const size_t end = at_ + bulk_bytes_ + 2;
    if (in.size() < end) {
      bytes_needed_ = end - in.size();
      return Step::kIncomplete;
    }
    args_.emplace_back(in.data() + at_, bulk_bytes_);
    at_ = end;
    --arguments_left_;
    phase_ = Phase::kBulk;
  }
  return Step::kDone;
}

RequestParser::Step RequestParser::ParseBulkHeader(std::string_view in) {
  int64_t length = 0;
  const bool is_bulk = at_ < in.size() && in[at_] == '$';
  if (const char* after = is_bulk ? QuickCount(in.data() + at_, in.data() + in.size(), &length) : nullptr) {
    at_ = static_cast<size_t>(after - in.data());
    return StartBulk(length);
  }
  const size_t start = at_;
  std::string_view line;
  const Step step = FindLine(in, "Protocol error: too big bulk count string", &line);
  if (step != Step::kDone) return step;
  if (in[start] != '$') {
    const char got = in[start] == '\r' || in[start] == '\n' ? ' ' : in[start];
    return Fail(std::string("Protocol error: expected '$', got '") + got + "'");
  }
  const std::optional<int64_t> parsed = ParseInteger(line.substr(1));
  if (!parsed || *parsed < 0) return Fail("Protocol error: invalid bulk length");
  return StartBulk(*parsed);
}

/// Checks the announced length of an argument before any memory is allocated for it.
RequestParser::Step RequestParser::StartBulk(int64_t length) {
  if (length > limits_->bulk_bytes_max) return Fail("Protocol error: invalid bulk length");
  if (!authenticated_ && length > limits_->unauthenticated_bulk_bytes_max) {
    return Fail("Protocol error: unauthenticated bulk length");
  }
  bulk_bytes_ = static_cast<size_t>(length);
  if (at_ + bulk_bytes_ + 2 + TableBytes(args_.size() + 1) > limits_->request_bytes_max) {
    return Fail("request beyond client-query-buffer-limit", Outcome::kTooLarge);
  }
  return Step::kDone;
}

/// Finds the line that starts at at_, and moves at_ past it. Like Redis, accepts any byte after the CR.
RequestParser::Step RequestParser::FindLine(std::string_view in, const char* too_long,
                                            std::string_view* line) {
  const size_t from = std::max(at_, scanned_);
  const void* found = from < in.size() ? std::memchr(in.data() + from, '\r', in.size() - from) : nullptr;
  scanned_ = found == nullptr ? in.size() : static_cast<size_t>(static_cast<const char*>(found) - in.data());
  if (scanned_ - at_ > limits_->inline_bytes_max) return Fail(too_long);
  if (found == nullptr || scanned_ + 1 == in.size()) return Step::kIncomplete;
  *line = in.substr(at_, scanned_ - at_);
  at_ = scanned_ + 2;
  return Step::kDone;
}

RequestParser::Step RequestParser::Fail(std::string error, Outcome outcome) {
  phase_ = Phase::kBroken;
  failure_ = outcome;
  error_ = std::move(error);
  return Step::kFailed;
}

}  // namespace orrery::resp
