// The end of a turn: commits its changes, then sends the messages that had to wait for the commit.

#include <utility>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/replication/shard.h"

namespace orrery::replication {
namespace {

constexpr uint64_t kSyncIntervalUs = 1'000'000;

}  // namespace

void Shard::EndTurn() {
  transactions_.RunInPlace();
  router_.DeliverEnded();
  if (failed_) {
    bus_.Flush();
    if (links_for_reads_) FlushNow();
    return outbox_.DropDurable();
  }
  catch_up_.TakeWaitingEvents();
  evictor_.BeforeCommit();
  coordinator_.BeforeCommit();
  transfer_target_.BeforeCommit();
  transfer_source_.BeforeCommit();
  catch_up_.ApplyNextSlice();
  catch_up_.FlushAcks();
  hints_.FlushAcks();
  FlushNow();
  if (ORRERY_MUTATION("acknowledged-before-the-commit")) FlushDurable();
  CommitTurn();
  if (failed_) return;
  evictor_.AfterCommit();
  FlushBus();
  coordinator_.AfterCommit();
  router_.AfterCommit(touched_);
  OnPlacementsWritten();
  catch_up_.AfterCommit();
  survey_.AfterCommit();
  copies_.AfterCommit();
  FlushDurable();
  FlushNow();
  if (context_.view->roles.pause != Pause::kNone) ReportPause();
  context_.work.EndTurn();
}

// Runs before replies are released, so that invalidations are on their way when a writer gets its reply.
void Shard::FlushBus() {
  feed_.AfterCommit();
  if (!bus_.has_output()) return;
  bus_.Flush();
  FlushNow();
}

void Shard::FlushNow() {
  outbox_.FlushNow(hybrid_.Read(context_.clock->WallMs()), context_.NowMs());
}

void Shard::FlushDurable() {
  outbox_.FlushDurable(hybrid_.Read(context_.clock->WallMs()), context_.NowMs());
}

void Shard::CommitTurn() {
  slots_.SaveTouched(&touched_);
  const bool to_disk = std::exchange(sync_turn_, false) || ownership_sync_.needs_sync() ||
                       context_.options.sync == SyncPolicy::kAlways;
  if (!context_.store->HasPending()) return;
  context_.work.Add(context_.work.turn_bytes());
  Status status;
  context_.work.RunCommit([&] {
    status = context_.store->Commit(to_disk ? storage::Durability::kDisk : storage::Durability::kMemory);
  });
  if (!status.ok()) return Fail("commit", status);
  context_.work.Add(context_.work.turn_bytes());
  for (SlotId slot : touched_) {
    if (to_disk) {
      slots_.At(slot).MarkSynced(slots_.At(slot).clock());
    } else {
      unsynced_.Insert(slot);
    }
  }
  slots_.TrimBacklogs(context_.self, [this](SlotId slot) { coordinator_.CountDeferred(slot); });
}

void Shard::Fail(const std::string& what, const Status& status) {
  failed_ = true;
  outbox_.DropDurable();
  if (context_.log) context_.log(what + " failed, this shard stops acknowledging: " + status.message());
  coordinator_.CommitFailed(status.message());
  router_.Fail(status.message());
}

void Shard::ForwardReadsOnly(const std::string& disk_error) {
  if (links_for_reads_) return;
  if (!failed_) Fail("another loop's commit", Status::IoError(disk_error));
  links_for_reads_ = context_.linked;
  for (const NodeId peer : *links_for_reads_) ForgetPeer(peer);
  router_.SetLinksAfterFailure(*links_for_reads_);
}

void Shard::SyncIfDue(uint64_t now_us) {
  const bool due =
      context_.options.sync == SyncPolicy::kEverySecond && now_us >= last_sync_us_ + kSyncIntervalUs;
  if (!due || syncing_ || unsynced_.empty()) return;
  last_sync_us_ = now_us;
  Sync([](Status) {});
}

std::vector<std::pair<SlotId, causality::SlotClock>> Shard::TakeUnsynced() {
  std::vector<std::pair<SlotId, causality::SlotClock>> clocks;
  std::vector<SlotId> unsynced;
  unsynced_.TakeInto(&unsynced);
  clocks.reserve(unsynced.size());
  for (SlotId slot : unsynced) {
    if (slots_.IsTouched(slot)) {
      unsynced_.Insert(slot);
    } else {
      clocks.emplace_back(slot, slots_.At(slot).clock());
    }
  }
  return clocks;
}

void Shard::Sync(std::function<void(Status)> done) {
  syncing_ = true;
  context_.store->SyncSoon(
      [this, alive = alive_, clocks = TakeUnsynced(), done = std::move(done)](Status status) {
        if (!*alive) return;
        syncing_ = false;
        if (status.ok()) {
          for (const auto& [slot, clock] : clocks) slots_.At(slot).MarkSynced(clock);
        } else if (!failed_) {
          // Events that were acknowledged from memory may never reach the disk. This is as bad as a failed
          // commit.
          Fail("sync", status);
        }
        done(status);
      });
}

}  // namespace orrery::replication
