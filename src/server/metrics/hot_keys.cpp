#include "server/metrics/hot_keys.h"

#include <sys/resource.h>

#include <algorithm>
#include <tuple>

#include "orrery/runtime/random.h"
#include "server/metrics/processor_time.h"
#include "server/metrics/top_keys.h"

namespace orrery::server {
namespace {

HotKeyReport::Ranking Heaviest(const TopKeys::Weights& weights, size_t count) {
  HotKeyReport::Ranking ranking(weights.begin(), weights.end());
  count = std::min(count, ranking.size());
  const auto is_heavier = [](const auto& a, const auto& b) {
    return std::tie(b.second, a.first) < std::tie(a.second, b.first);
  };
  std::ranges::partial_sort(ranking, ranking.begin() + static_cast<ptrdiff_t>(count), is_heavier);
  ranking.resize(count);
  return ranking;
}

}  // namespace

/// What one loop has counted.
struct HotKeys::Tally {
  Tally(const HotKeyOptions& session, uint64_t seed) : options(session), random(seed) {}

  const HotKeyOptions options;
  runtime::SeededRandom random;
  CommandCost all, selected, sampled;
  TopKeys by_time, by_bytes;
};

HotKeys::HotKeys(size_t loops) : lanes_(loops) {}

HotKeys::~HotKeys() = default;

HotKeys::Moment HotKeys::Now(const runtime::Clock& clock) {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return {clock.MonotonicUs(), SecondsOf(usage.ru_utime), SecondsOf(usage.ru_stime)};
}

void HotKeys::ReplaceTallies() {
  uint64_t seed = started_.monotonic_us;
  for (Lane& lane : lanes_) {
    const std::lock_guard lock(lane.mutex);
    lane.tally = options_ ? std::make_unique<Tally>(*options_, ++seed) : nullptr;
  }
}

bool HotKeys::Start(const HotKeyOptions& options, const runtime::Clock& clock) {
  const std::lock_guard lock(mutex_);
  if (is_on_) return false;
  options_ = options;
  started_ = Now(clock);
  started_unix_ms_ = clock.WallMs();
  ReplaceTallies();
  is_on_ = true;
  return true;
}

bool HotKeys::Stop(const runtime::Clock& clock) {
  const std::lock_guard lock(mutex_);
  if (!is_on_.exchange(false)) return false;
  stopped_ = Now(clock);
  return true;
}

bool HotKeys::Reset() {
  const std::lock_guard lock(mutex_);
  if (is_on_) return false;
  options_.reset();
  ReplaceTallies();
  return true;
}

void HotKeys::Tick(const runtime::Clock& clock) {
  const std::lock_guard lock(mutex_);
  if (!is_on_ || options_->duration_s == 0) return;
  if (clock.MonotonicUs() < started_.monotonic_us + options_->duration_s * 1'000'000) return;
  is_on_ = false;
  stopped_ = Now(clock);
}

void HotKeys::Record(size_t loop, const KeyedCall& call, uint64_t usec, size_t reply_bytes) {
  const std::lock_guard lock(lanes_[loop].mutex);
  Tally* tally = lanes_[loop].tally.get();
  if (tally == nullptr || !is_on() || call.keys.empty()) return;
  const HotKeyOptions& options = tally->options;
  const auto is_selected = [&](const auto& key) { return !options.slots || options.slots->test(key.first); };
  const CommandCost cost{usec, call.request_bytes + reply_bytes};
  tally->all.Add(cost);
  if (std::ranges::none_of(call.keys, is_selected)) return;
  tally->selected.Add(cost);
  if (tally->random.Next64() % options.sample_ratio != 0) return;
  tally->sampled.Add(cost);
  for (const auto& key : call.keys) {
    if (!is_selected(key)) continue;
    if (options.by_time) tally->by_time.Add(key.second, cost.usec / call.keys.size());
    if (options.by_bytes) tally->by_bytes.Add(key.second, cost.bytes / call.keys.size());
  }
}

std::optional<HotKeyReport> HotKeys::Report(const runtime::Clock& clock) const {
  const std::lock_guard lock(mutex_);
  if (!options_) return std::nullopt;
  const Moment end = is_on_ ? Now(clock) : stopped_;
  HotKeyReport report;
  report.options = *options_;
  report.is_active = is_on_;
  report.started_unix_ms = started_unix_ms_;
  report.duration_ms = (std::max(end.monotonic_us, started_.monotonic_us) - started_.monotonic_us) / 1000;
  report.user_ms = static_cast<uint64_t>(std::max(0.0, end.user_s - started_.user_s) * 1000);
  report.system_ms = static_cast<uint64_t>(std::max(0.0, end.system_s - started_.system_s) * 1000);
  TopKeys::Weights by_time, by_bytes;
  for (const Lane& lane : lanes_) {
    const std::lock_guard lane_lock(lane.mutex);
    report.all.Add(lane.tally->all);
    report.selected.Add(lane.tally->selected);
    report.sampled.Add(lane.tally->sampled);
    lane.tally->by_time.AddTo(&by_time);
    lane.tally->by_bytes.AddTo(&by_bytes);
  }
  report.by_time = Heaviest(by_time, options_->count);
  report.by_bytes = Heaviest(by_bytes, options_->count);
  return report;
}

}  // namespace orrery::server
