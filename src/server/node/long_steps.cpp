#include "server/node/long_steps.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::server {
namespace {

// Large values keep the store busy after the commit, because they fill memtables that must be flushed.
constexpr uint64_t kAfterLargeUs = 10'000'000;
// How much larger than a long step they are. A busy turn of small commands can be long, too, but a disk
// that hangs after it must be noticed soon.
constexpr size_t kLargeFactor = 8;
// At least as frequent as heartbeats. Pending output also makes progress each time.
constexpr uint64_t kSignEveryUs = 20'000;
constexpr uint64_t kStepUsMax = 5'000'000;

}  // namespace

void LongSteps::Run(size_t bytes, const std::function<void()>& step) {
  pulse_.BeginStep();
  MayTakeLong(bytes) ? RunAttended(bytes, step) : step();
  pulse_.EndStep();
}

bool LongSteps::MayTakeLong(size_t bytes) {
  const runtime::Clock& clock = shared_.machine->loop(loop_);
  const size_t long_bytes = shared_.instruments->long_step_bytes;
  if (bytes / kLargeFactor >= long_bytes)
    shared_.large_until_us.store(clock.MonotonicUs() + kAfterLargeUs, std::memory_order_relaxed);
  if (bytes >= long_bytes) return true;
  const uint64_t until_us = shared_.large_until_us.load(std::memory_order_relaxed);
  return until_us != 0 && clock.MonotonicUs() < until_us;
}

void LongSteps::RunAttended(size_t bytes, const std::function<void()>& step) {
  ORRERY_MARK("long step with signs of life");
  const runtime::Clock& clock = shared_.machine->loop(loop_);
  // If no step of the node computes for longer than this one's size justifies, go silent so that peers detect
  // the hang. A commit may be waiting for that of another loop.
  const uint64_t begun_us = clock.MonotonicUs();
  const uint64_t idle_us_max = kStepUsMax + replication::ShardContext::TransportUs(bytes);
  is_step_silent_ = true;
  shared_.machine->RunAttended(loop_, step, kSignEveryUs, [&](bool is_computing) {
    const uint64_t now_us = clock.MonotonicUs();
    if (is_computing) shared_.computed_us.store(now_us, std::memory_order_relaxed);
    const uint64_t idle_since_us = std::max(begun_us, shared_.computed_us.load(std::memory_order_relaxed));
    if (now_us < idle_since_us + idle_us_max) SignOfLife();
  });
  is_step_silent_ = false;
}

void LongSteps::RunVisit(absl::FunctionRef<void()> step) {
  is_step_silent_ = true;
  step();
  is_step_silent_ = false;
}

void LongSteps::SignOfLife() {
  pulse_.Beat();
  sign_of_life_();
}

// A short command or event may pass millions of rows.
void LongSteps::OnScanProgress() {
  if (!is_step_silent_) SignOfLife();
}

}  // namespace orrery::server
