#include "server/metrics/slowlog.h"

#include <fmt/format.h>

#include <algorithm>

#include "orrery/resp/request_parser.h"

namespace orrery::server {
namespace {

constexpr size_t kArgumentsMax = 32;
constexpr size_t kArgumentBytesMax = 128;

}  // namespace

void ArgumentPreview::Assign(std::span<const std::string_view> args) {
  const auto is_short = [](std::string_view arg) { return arg.size() <= kArgumentBytesMax; };
  const bool cut = args.size() > kArgumentsMax;
  Clear();
  is_parsed_ = true;
  if (!cut && std::ranges::all_of(args, is_short)) return words_.Assign(args);
  const size_t shown = cut ? kArgumentsMax - 1 : args.size();
  for (std::string_view arg : args.first(shown)) {
    if (is_short(arg)) {
      words_.Append(arg);
    } else {
      words_.Append(fmt::format("{}... ({} more bytes)", arg.substr(0, kArgumentBytesMax),
                                arg.size() - kArgumentBytesMax));
    }
  }
  if (cut) words_.Append("... (" + std::to_string(args.size() - shown) + " more arguments)");
}

void ArgumentPreview::CopyFrom(const ArgumentPreview& other) {
  Borrow(other.borrowed_);
  Keep();
  for (size_t i = 0; i < other.words_.size(); ++i) words_.Append(other.words_[i]);
  is_parsed_ = other.is_parsed_;
}

std::vector<std::string> ArgumentPreview::Words() const {
  if (!is_parsed_ && !empty()) {
    const resp::RequestLimits limits;
    resp::RequestParser parser(&limits);
    resp::InputBuffer input;
    input.Append(borrowed_.empty() ? words_[0] : borrowed_);
    resp::Command command;
    ORRERY_CHECK(parser.Next(&input, &command) == resp::RequestParser::Outcome::kCommand);
    ArgumentPreview parsed;
    parsed.Assign(command.args);
    return parsed.Words();
  }
  std::vector<std::string> words(words_.size());
  for (size_t i = 0; i < words.size(); ++i) words[i] = words_[i];
  return words;
}

std::vector<SlowlogEntry> Slowlog::Newest(size_t count) const {
  const std::lock_guard lock(mutex_);
  const size_t n = std::min(count, entries_.size());
  return {entries_.begin(), entries_.begin() + static_cast<std::ptrdiff_t>(n)};
}

size_t Slowlog::size() const {
  const std::lock_guard lock(mutex_);
  return entries_.size();
}

void Slowlog::Reset() {
  const std::lock_guard lock(mutex_);
  entries_.clear();
}

}  // namespace orrery::server
