#include "orrery/resp/reply_scanner.h"

#include <algorithm>
#include <utility>

namespace orrery::resp {

ReplyScanner::Outcome ReplyScanner::Scan(std::string_view input) {
  if (broken_) return Outcome::kError;
  if (pending_ == 0) {
    pending_ = 1;
    at_ = 0;
  }
  ReplyToken token;
  while (pending_ > 0) {
    const auto outcome = reader_.Read(input.substr(at_), limits_, &token);
    if (outcome == ReplyTokenReader::Outcome::kIncomplete) return Outcome::kIncomplete;
    // The sum of the counts overflows only after gigabytes of headers that announce elements
    // without sending any.
    broken_ = outcome == ReplyTokenReader::Outcome::kError || pending_ + token.count < pending_;
    if (broken_) return Outcome::kError;
    at_ += token.bytes;
    pending_ += token.count;
    // Attributes are not part of the reply, which is still to come.
    if (token.type != '|') --pending_;
  }
  return Outcome::kComplete;
}

ElementWalker::ElementWalker(std::string_view reply, ReplyLimits limits) : rest_(reply), scanner_(limits) {
  ReplyTokenReader reader;
  ReplyToken token;
  uint64_t skipped = 0;  // elements of attributes that are still to come
  while (true) {
    if (reader.Read(rest_, limits, &token) != ReplyTokenReader::Outcome::kDone) return;
    if (skipped == 0 && token.type != '|') break;
    if (token.type != '|') --skipped;
    skipped += token.count;
    rest_.remove_prefix(token.bytes);
  }
  type_ = token.type;
  is_aggregate_ = token.is_aggregate;
  count_ = left_ = token.count;
  rest_.remove_prefix(token.bytes);
}

bool ElementWalker::ScanAhead(size_t bytes) {
  if (left_ == 0 || has_found_next_) return true;
  scanned_bytes_ += std::min(bytes, rest_.size() - scanned_bytes_);
  const ReplyScanner::Outcome outcome = scanner_.Scan(rest_.substr(0, scanned_bytes_));
  if (outcome == ReplyScanner::Outcome::kIncomplete && scanned_bytes_ < rest_.size()) return false;
  has_found_next_ = outcome == ReplyScanner::Outcome::kComplete;
  if (!has_found_next_) left_ = 0;
  return true;
}

std::optional<std::string_view> ElementWalker::Next() {
  ScanAhead(SIZE_MAX);
  if (!std::exchange(has_found_next_, false)) return std::nullopt;
  --left_;
  scanned_bytes_ = 0;
  const std::string_view element = rest_.substr(0, scanner_.reply_bytes());
  rest_.remove_prefix(element.size());
  return element;
}

}  // namespace orrery::resp
