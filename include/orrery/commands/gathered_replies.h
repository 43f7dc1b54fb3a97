#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <utility>

namespace orrery::commands {

/// The replies of several slots that the commands of one loop have gathered so far.
struct GatheredReplies {
  size_t bytes = 0;
  size_t bytes_max = size_t{64} << 20;
  std::list<std::function<void()>> line = {};  ///< of the reads that have given way; the first has its turn
};

/// One command's part of the GatheredReplies. The sizes of replies are not known in advance. So a large read
/// that finds the memory taken *gives way*: it drops what it has, and starts again in its turn. Pure.
class Gathering {
 public:
  explicit Gathering(GatheredReplies* all) : all_(*all) {}

  size_t bytes() const { return bytes_; }
  bool gives_way() const { return state_ == State::kGivesWay; }

  void Add(size_t bytes) {
    bytes_ += bytes;
    all_.bytes += bytes;
  }
  /// Returns whether the read must drop its replies. Only the bytes of others count against the limit.
  bool GiveWayIfCrowded() {
    const bool is_large = bytes_ > all_.bytes_max / kSmallReadsPerLimit;
    if (state_ != State::kFirstRun || !is_large || all_.bytes - bytes_ <= all_.bytes_max) return false;
    End();
    state_ = State::kGivesWay;
    return true;
  }
  /// Calls start when the reads before this one have ended, which may be at once. It must keep this object
  /// alive, and must not call End. REQUIRES: gives_way(), and no request of the read is in flight.
  void AwaitTurn(std::function<void()> start) {
    all_.line.emplace_back([this, start = std::move(start)] {
      state_ = State::kHasTurn;
      start();
    });
    if (all_.line.size() == 1) all_.line.front()();
  }
  /// Call this when all replies are used or dropped. The object can then serve another read.
  void End() {
    all_.bytes -= std::exchange(bytes_, 0);
    if (std::exchange(state_, State::kFirstRun) != State::kHasTurn) return;
    all_.line.pop_front();
    if (!all_.line.empty()) all_.line.front()();
  }

 private:
  enum class State : uint8_t { kFirstRun, kGivesWay, kHasTurn };
  static constexpr size_t kSmallReadsPerLimit = 64;

  GatheredReplies& all_;
  size_t bytes_ = 0;
  State state_ = State::kFirstRun;
};

}  // namespace orrery::commands
