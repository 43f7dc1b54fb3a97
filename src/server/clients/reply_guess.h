#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

namespace orrery::server {

/// The mean size of the recent replies to each command. A client uses only a few commands.
class ReplySizes {
 public:
  /// nullopt if the command has had no reply.
  std::optional<size_t> Of(size_t command_id) const {
    const auto mean = std::ranges::find(means_, command_id, &Mean::command_id);
    return mean != means_.end() ? std::optional(mean->bytes) : std::nullopt;
  }
  /// Returns whether this is the command's first reply.
  bool OnReply(size_t command_id, size_t bytes) {
    const auto mean = std::ranges::find(means_, command_id, &Mean::command_id);
    if (mean == means_.end()) return means_.push_back({command_id, bytes}), true;
    mean->bytes = (mean->bytes * (kRecent - 1) + bytes) / kRecent;
    return false;
  }

 private:
  static constexpr size_t kRecent = 8;

  struct Mean {
    size_t command_id = 0;
    size_t bytes = 0;
  };

  std::vector<Mean> means_;
};

/// Guesses the size of a client's next reply from its earlier replies to the same command. Many clients
/// connect for just one request, so the first replies of other clients serve until it has one of its own.
class ReplyGuess {
 public:
  /// first_replies: shared by the clients of a loop.
  explicit ReplyGuess(ReplySizes* first_replies) : first_replies_(*first_replies) {}

  size_t BytesFor(size_t command_id) const {
    const std::optional<size_t> own = own_.Of(command_id);
    return own ? *own : first_replies_.Of(command_id).value_or(0);
  }
  void OnReply(size_t command_id, size_t bytes) {
    // One huge reply must not slow down too many small ones.
    bytes = std::min(bytes, kBytesMax);
    if (own_.OnReply(command_id, bytes)) first_replies_.OnReply(command_id, bytes);
  }

 private:
  static constexpr size_t kBytesMax = size_t{1} << 20;

  ReplySizes own_;
  ReplySizes& first_replies_;
};

}  // namespace orrery::server
