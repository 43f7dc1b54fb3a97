#include "storage/rocks/space/compaction_pauser.h"

#include <string>
#include <utility>

#include "storage/rocks/rocks_options.h"
#include "storage/rocks/space/rocks_compaction.h"

namespace orrery::storage {

CompactionPauser::CompactionPauser(RocksInstance* instance, Log log, std::chrono::milliseconds interval)
    : instance_(*instance), log_(std::move(log)), thread_([this, interval] { Run(interval); }) {}

CompactionPauser::~CompactionPauser() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

std::set<Table> CompactionPauser::TakeNewlyPaused() {
  const std::lock_guard lock(mutex_);
  return std::exchange(newly_paused_, {});
}

void CompactionPauser::Run(std::chrono::milliseconds interval) {
  std::unique_lock lock(mutex_);
  while (!wake_.wait_for(lock, interval, [this] { return stopping_; })) {
    lock.unlock();
    if (!instance_.has_failed()) Look();
    lock.lock();
  }
}

void CompactionPauser::Look() {
  const std::set<std::string> stopped = instance_.compaction_guard().TakeStopped();
  for (size_t i = 0; i < kTableCount; ++i) {
    const auto table = static_cast<Table>(i);
    const std::string name(FamilyName(table));
    const auto paused = paused_until_.find(table);
    if (paused == paused_until_.end() && stopped.contains(name)) {
      if (log_) log_("the disk has no room to compact the table " + name + " now");
      SetAutoCompactions(table, false);
      paused_until_[table] = Clock::now() + kWaitWithoutRoom;
      const std::lock_guard lock(mutex_);
      newly_paused_.insert(table);
    } else if (paused != paused_until_.end() && Clock::now() >= paused->second) {
      SetAutoCompactions(table, true);
      paused_until_.erase(paused);
    }
  }
  std::erase_if(calls_, [](const std::future<void>& call) {
    return call.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  });
  if (!calls_.empty()) RouseDatabase(&instance_.db());
}

// The option takes effect at once, even if the file with the options cannot be written. But in RocksDB 7.8,
// the call then waits for a stalled write, and wakes it only afterwards.
void CompactionPauser::SetAutoCompactions(Table table, bool on) {
  constexpr std::chrono::seconds kUsualCallMax{1};
  calls_.push_back(std::async(std::launch::async, [this, table, on] {
    instance_.db()
        .SetOptions(instance_.family(table), {{"disable_auto_compactions", on ? "false" : "true"}})
        .PermitUncheckedError();
  }));
  calls_.back().wait_for(kUsualCallMax);
}

}  // namespace orrery::storage
