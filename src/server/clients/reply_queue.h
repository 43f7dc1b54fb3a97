#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "orrery/base/check.h"
#include "server/clients/flow_control.h"
#include "server/clients/loop_window.h"
#include "server/metrics/hot_keys.h"
#include "server/metrics/slowlog.h"
#include "server/session/command_index.h"

namespace orrery::server {

/// One connection's pending replies, in command order. Each command reserves a place when it is read. The
/// ring buffer reuses its memory, so a busy connection does not allocate here.
class ReplyQueue {
 public:
  struct Place {
    std::string reply;
    std::string pushes;  ///< messages that follow the reply
    ArgumentPreview preview;
    std::unique_ptr<KeyedCall> keyed;  ///< only while HOTKEYS is on
    const CommandEntry* command = nullptr;
    uint64_t started_us = 0;
    RequestSize request;
    LoopWindow::Load load;
    bool done = false;
    bool silent = false;       ///< CLIENT REPLY OFF or SKIP: the reply is dropped
    bool is_follower = false;  ///< see ClientConnection::AfterEarlierCommands
    bool is_awaited = false;   ///< by later additions (AdditionOrder)
  };

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }

  /// Appends a place and returns its number.
  uint64_t Push() {
    if (size_ == ring_.size()) Grow();
    Place& place = ring_[(first_ + size_) & (ring_.size() - 1)];
    place.done = place.silent = place.is_follower = place.is_awaited = false;
    place.command = nullptr;
    place.request = {};
    place.preview.Clear();
    return first_ + size_++;
  }
  Place& At(uint64_t number) {
    ORRERY_CHECK(number >= first_ && number < first_ + size_);
    return ring_[number & (ring_.size() - 1)];
  }
  Place& Front() { return At(first_); }
  bool IsFront(uint64_t number) const { return number == first_; }
  uint64_t last_number() const { return first_ + size_ - 1; }
  Place& Back() { return At(last_number()); }
  bool AreDoneBefore(uint64_t number) {
    done_to_ = std::max(done_to_, first_);
    while (done_to_ < number && At(done_to_).done) ++done_to_;
    return done_to_ >= number;
  }
  /// Replies that wait for an earlier one.
  size_t ReadyCount() const {
    size_t ready = 0;
    for (size_t i = 0; i < size_; ++i) ready += ring_[(first_ + i) & (ring_.size() - 1)].done ? 1 : 0;
    return ready;
  }
  /// Call this before the input buffer changes. See ArgumentPreview::Borrow.
  void KeepPreviews() {
    for (kept_ = std::max(kept_, first_); kept_ < first_ + size_; ++kept_) At(kept_).preview.Keep();
  }
  void PopFront() {
    Place& place = Front();
    place.reply.clear();
    if (place.reply.capacity() > kKeptBytes) place.reply.shrink_to_fit();
    ++first_;
    --size_;
  }
  /// Frees the memory. REQUIRES: empty().
  void Shrink() {
    ORRERY_CHECK(empty());
    ring_ = std::vector<Place>();
  }
  size_t capacity() const { return ring_.size(); }

 private:
  static constexpr size_t kKeptBytes = 1024;

  void Grow() {
    std::vector<Place> larger(ring_.empty() ? 4 : ring_.size() * 2);
    for (size_t i = 0; i < size_; ++i) {
      const uint64_t number = first_ + i;
      larger[number & (larger.size() - 1)] = std::move(ring_[number & (ring_.size() - 1)]);
    }
    ring_ = std::move(larger);
  }

  std::vector<Place> ring_;  ///< the size is a power of two
  uint64_t first_ = 0;
  size_t size_ = 0;
  uint64_t done_to_ = 0;  ///< places before this number are done
  uint64_t kept_ = 0;     ///< places before this number borrow nothing
};

}  // namespace orrery::server
