#include "replication/shard/slot_syncer.h"

namespace orrery::replication {
namespace {

constexpr uint64_t kSyncIntervalUs = 1'000'000;
constexpr size_t kClocksAhead = 6;

}  // namespace

void SlotSyncer::OnCommitted(const std::vector<SlotId>& slots, storage::Durability durability) {
  for (const SlotId slot : slots) {
    if (durability == storage::Durability::kDisk) {
      context_.slots->At(slot).MarkSynced(context_.slots->At(slot).clock());
    } else {
      changed_.Insert(slot);
    }
  }
}

void SlotSyncer::Tick(uint64_t now_us) {
  while (has_work()) DoSlice();  // turns are slow, and a sync must not wait for many of them
  const bool is_due =
      context_.options.sync == SyncPolicy::kEverySecond && now_us >= begun_us_ + kSyncIntervalUs;
  if (!is_due || is_syncing_ || changed_.empty()) return;
  begun_us_ = now_us;
  changed_.TakeInto(&uncopied_);
  DoSlice();
}

void SlotSyncer::DoSlice() {
  MarkSlice();
  if (uncopied_.empty()) return;
  CopyClocks(context_.options.slices.slice);
  if (uncopied_.empty()) SyncStore([](const Status&) {});
}

void SlotSyncer::SyncAll(Done done) {
  for (const SlotId slot : uncopied_) changed_.Insert(slot);
  changed_.TakeInto(&uncopied_);
  CopyClocks(SIZE_MAX);
  SyncStore(std::move(done));
}

void SlotSyncer::SyncLog(Done done) {
  context_.store->SyncSoon([this, alive = alive_, done = std::move(done)](const Status& status) {
    if (!*alive) return;
    if (!status.ok()) on_failure_(status);
    done(status);
  });
}

// A slot that this turn has touched waits for the next sync, because its latest changes are not committed.
void SlotSyncer::CopyClocks(size_t count_max) {
  for (; count_max > 0 && !uncopied_.empty(); --count_max, uncopied_.pop_back()) {
    if (uncopied_.size() > kClocksAhead)
      context_.slots->At(uncopied_[uncopied_.size() - kClocksAhead]).PrefetchClocks();
    if (const SlotId slot = uncopied_.back(); context_.slots->IsTouched(slot)) {
      changed_.Insert(slot);
    } else {
      copied_.emplace_back(slot, context_.slots->At(slot).clock());
    }
  }
}

void SlotSyncer::SyncStore(Done done) {
  is_syncing_ = true;
  SyncLog([this, clocks = std::make_shared<Clocks>(std::exchange(copied_, {})),
           done = std::move(done)](const Status& status) {
    is_syncing_ = false;
    if (status.ok()) synced_.push_back(std::move(*clocks));
    MarkSlice();
    done(status);
  });
}

void SlotSyncer::MarkSlice() {
  if (synced_.empty()) return;
  Clocks& clocks = synced_.front();
  for (size_t left = context_.options.slices.slice; left > 0 && !clocks.empty(); --left, clocks.pop_front()) {
    if (clocks.size() > kClocksAhead) context_.slots->At(clocks[kClocksAhead].first).PrefetchClocks();
    context_.slots->At(clocks.front().first).MarkSynced(clocks.front().second);
  }
  if (clocks.empty()) synced_.pop_front();
}

}  // namespace orrery::replication
