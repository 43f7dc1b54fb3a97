#include "replication/keyspace/fill_meter.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

// Catching up has gaps in which a node knows of no work.
constexpr uint64_t kBehindUs = 2'000'000;
// A full node reports whenever this share of its limit has come or gone.
constexpr uint64_t kReportsPerLimit = 256;
constexpr uint64_t kPeriodUs = 2'000'000;
constexpr uint64_t kCountedBytesPerTurn = uint64_t{1} << 20;

bool IsNearlyFull(const FillMessage& fill) {
  return fill.limit != 0 && fill.bytes > fill.limit - fill.limit / 16;
}

// All bytes that have come or gone, modulo 2^64.
uint64_t TrafficOf(const FillMessage& fill) {
  return 2 * fill.grown - fill.bytes;
}

}  // namespace

void FillMeter::Configure(const EvictionSettings& settings) {
  context_.slots->CountBytes(settings.policy.evicts());
  AddShare({added_.keys, added_.evictable_keys});
  if (!is_first_loop()) return;
  bytes_max_ = settings.bytes_max;
  if (settings.policy.evicts()) return UpdateLimit();
  node_.limit = 0;
  node_.is_stalled = false;
  ReportIfOfInterest();
}

FillMessage FillMeter::Measure() const {
  // Another loop may add or evict the only key while we read.
  const bool had_keys = node_.evictable_keys > 0;
  FillMessage fill{.bytes = node_.bytes,
                   .limit = node_.limit,
                   .grown = node_.grown,
                   .keys = node_.keys,
                   .evictable_keys = node_.evictable_keys};
  fill.is_stuck = fill.excess() > 0 && ((!had_keys && fill.evictable_keys == 0) || node_.is_stalled);
  return fill;
}

// Returns whether anything has changed.
bool FillMeter::AddShare(const KeyTally& keys) {
  const ByteTotals& totals = context_.slots->byte_totals();
  const Share now{totals.bytes, totals.grown,   totals.counted,
                  keys.all,     keys.evictable, totals.uncounted.size()};
  const Share before = std::exchange(added_, now);
  if (now == before) return false;
  // In this order, no other loop sees the bytes of keys without the keys, which would mean OOM.
  node_.evictable_keys += now.evictable_keys;
  node_.grown += now.grown - before.grown;
  node_.bytes += now.bytes - before.bytes;
  node_.evictable_keys -= before.evictable_keys;
  node_.counted += now.counted - before.counted;
  node_.keys += now.keys - before.keys;
  node_.uncounted_slots += now.uncounted_slots - before.uncounted_slots;
  return true;
}

void FillMeter::AfterCommit(const KeyTally& keys) {
  if (!AddShare(keys)) return;
  const FillMessage fill = Measure();
  const bool has_moved = TrafficOf(fill) - node_.reported_traffic > fill.limit / kReportsPerLimit;
  const bool is_of_interest = IsNearlyFull(fill) || node_.reported_nearly_full;
  if ((has_moved && is_of_interest) || fill.is_stuck != node_.reported_stuck) Report(fill);
}

void FillMeter::CountOn() {
  const uint64_t bytes = std::min(count_budget_, kCountedBytesPerTurn);
  context_.slots->CountOn(bytes);
  count_budget_ = context_.slots->byte_totals().uncounted.empty() ? 0 : count_budget_ - bytes;
}

void FillMeter::Tick() {
  if (!context_.slots->byte_totals().uncounted.empty())
    count_budget_ = context_.options.counted_bytes_per_tick;
  if (!is_first_loop()) return;
  UpdateLimit();
  WatchProgress();
  ReportIfOfInterest();
}

// Coordinators use the last report, so they must also learn that the node has room again.
void FillMeter::ReportIfOfInterest() {
  const bool was_nearly_full = node_.reported_nearly_full.exchange(false);
  const FillMessage fill = Measure();
  if (was_nearly_full || IsNearlyFull(fill) || node_.reported_stuck) Report(fill);
}

void FillMeter::NoteBehind() {
  if (context_.view->members.size() > 1) node_.behind_until_us = context_.clock->MonotonicUs() + kBehindUs;
}

// A node that is behind may have much that is evicted already. It only asks not to grow, or else the
// coordinators would evict as much again.
void FillMeter::UpdateLimit() {
  const bool is_behind = context_.clock->MonotonicUs() < node_.behind_until_us &&
                         !ORRERY_MUTATION("stale-home-asks-for-eviction");
  if (!is_behind || bytes_when_behind_ == 0) bytes_when_behind_ = is_behind ? node_.bytes.load() : 0;
  const uint64_t disk_limit = node_.disk_limit;
  const uint64_t limit = bytes_max_ == 0 || disk_limit == 0 ? std::max(bytes_max_, disk_limit)
                                                            : std::min(bytes_max_, disk_limit);
  node_.limit = limit == 0 ? 0 : std::max(limit, bytes_when_behind_);
}

// Coordinators may be unable to evict although we have keys for it, as in a partition. We notice that when we
// stay far above the limit and do not shrink. Rows that counting finds were there before. A slot that is at
// long work evicts afterward.
void FillMeter::WatchProgress() {
  const uint64_t now_us = ORRERY_MUTATION("long-work-counts-as-stalled-eviction")
                              ? context_.clock->MonotonicUs()
                              : context_.PatientNowUs();
  const uint64_t counted = ORRERY_MUTATION("counting-taken-for-growth") ? 0 : node_.counted.load();
  const FillMessage fill = Measure();
  if (fill.excess() <= fill.limit / 10) {
    node_.is_stalled = false;
    least_bytes_ = least_bytes_before_ = INT64_MAX;
    period_end_us_ = 0;
    return;
  }
  least_bytes_ = std::min(least_bytes_, static_cast<int64_t>(fill.bytes - counted));
  if (least_bytes_ < least_bytes_before_) node_.is_stalled = false;  // the period may last long
  if (period_end_us_ == 0) period_end_us_ = now_us + kPeriodUs;
  if (now_us < period_end_us_) return;
  period_end_us_ = now_us + kPeriodUs;
  node_.is_stalled = least_bytes_ >= least_bytes_before_ && !ORRERY_MUTATION("stalled-eviction-not-noticed");
  least_bytes_before_ = std::exchange(least_bytes_, INT64_MAX);
}

void FillMeter::Report(FillMessage fill) {
  fill.number = ++node_.reports;
  node_.reported_traffic = TrafficOf(fill);
  node_.reported_stuck = fill.is_stuck;
  if (IsNearlyFull(fill)) node_.reported_nearly_full = true;
  if (!ORRERY_MUTATION("homes-keep-their-fill-to-themselves")) {
    for (const NodeId peer : context_.linked) context_.outbox->Send(peer, fill);
  }
  // Our other loops read the node's figures themselves, but they may be asleep.
  context_.PostToOtherLoops(context_.self.node, fill);
}

}  // namespace orrery::replication
