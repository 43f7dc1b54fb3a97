#include "server/node/loop_watch.h"

namespace orrery::server {
namespace {

// A gap this long between checks means that the whole process was paused, including the other loops.
constexpr uint64_t kOwnPauseUs = 400'000;

}  // namespace

LoopWatch::LoopWatch(const std::vector<const LoopPulse*>& others, uint64_t hang_us) : hang_us_(hang_us) {
  for (const LoopPulse* pulse : others) watched_.push_back({pulse});
}

bool LoopWatch::Look(uint64_t now_us) {
  const bool we_paused = now_us - looked_us_ > kOwnPauseUs;
  looked_us_ = now_us;
  bool hangs = false;
  for (Watched& each : watched_) {
    const uint64_t beats = each.pulse->beats();
    const bool moves = beats != each.beats || !each.pulse->in_step();
    each.beats = beats;
    if (moves || we_paused) each.since_us = now_us;
    hangs = hangs || now_us - each.since_us > hang_us_;
  }
  return hangs;
}

}  // namespace orrery::server
