// The end of a turn: commits its changes, then sends the messages that had to wait for the commit.

#include <utility>

#include "orrery/base/marks.h"
#include "orrery/replication/shard.h"

namespace orrery::replication {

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
  AdvanceTransfers();
  catch_up_.ApplyNextSlice();
  catch_up_.FlushAcks();
  hints_.FlushAcks();
  router_.home_reads().SendAsks();
  FlushNow();
  if (ORRERY_MUTATION("acknowledged-before-the-commit")) FlushDurable();
  CommitTurn();
  if (!failed_) syncer_.DoSlice();
  if (failed_) return;
  evictor_.AfterCommit();
  expiry_.EndTurn();
  FlushBus();
  coordinator_.AfterCommit();
  router_.AfterCommit(touched_);
  AnnouncePlacements();
  catch_up_.AfterCommit();
  survey_.AfterCommit();
  copies_.AfterCommit();
  FlushDurable();
  FlushNow();
  if (context_.view->roles.pause != Pause::kNone) ReportPause();
  context_.work.EndTurn();
  if (context_.rests.has_stepped()) RestAfterStep();
}

void Shard::RestAfterStep() {
  const bool outruns_store = slots_.TakeWroteASlice() && context_.store->IsBehind() &&
                             !ORRERY_MUTATION("long-work-outruns-the-store");
  const uint64_t rest_us = context_.rests.EndTurn(
      context_.clock->MonotonicUs(), outruns_store ? Rests::kRestUsMax : context_.options.rest_us_min);
  if (rest_us > 0) Rest(rest_us, outruns_store);
}

void Shard::Rest(uint64_t rest_us, bool is_for_store) {
  ORRERY_MARK("long work rests");
  rest_timer_ = context_.timers->After(rest_us, [this, rest_us, is_for_store] {
    rest_timer_ = runtime::kNoTimer;
    const bool waits = is_for_store && context_.rests.WaitsForStore(context_.store->IsBehind());
    waits ? Rest(rest_us, is_for_store) : context_.rests.EndRest();
  });
}

// Runs before replies are released, so that invalidations are on their way when a writer gets its reply. For
// an exception, see Bus::DropAllCaches.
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
  const bool must_sync = std::exchange(sync_turn_, false);
  if (!must_sync && !context_.store->HasPending()) return;
  const bool to_disk = must_sync || context_.options.sync == SyncPolicy::kAlways;
  context_.work.Add(context_.work.turn_bytes());
  const auto durability = to_disk ? storage::Durability::kDisk : storage::Durability::kMemory;
  Status status;
  context_.work.RunCommit([&] { status = context_.store->Commit(durability); });
  if (!status.ok()) return Fail("commit", status);
  context_.work.Add(context_.work.turn_bytes());
  syncer_.OnCommitted(touched_, durability);
  TrimBacklogs();
}

void Shard::TrimBacklogs() {
  slots_.TrimBacklogs(context_.self, [this](SlotId slot) { coordinator_.CountDeferred(slot); });
}

void Shard::Fail(const std::string& what, const Status& status) {
  failed_ = true;
  outbox_.DropDurable();
  outbox_.pacer().Clear();
  if (context_.log) context_.log(what + " failed, this shard stops acknowledging: " + status.message());
  coordinator_.CommitFailed(status.message());
  router_.Fail(status.message());
  survey_.GiveUp();
}

void Shard::ForwardReadsOnly(const std::string& disk_error) {
  if (links_for_reads_) return;
  if (!failed_) Fail("another loop's commit", Status::IoError(disk_error));
  links_for_reads_ = context_.linked;
  for (const NodeId peer : *links_for_reads_) ForgetPeer(peer);
  router_.SetLinksAfterFailure(*links_for_reads_);
}

// Events that were acknowledged from memory may never reach the disk. This is as bad as a failed commit.
void Shard::OnSyncFailed(const Status& status) {
  if (!failed_) Fail("sync", status);
}

}  // namespace orrery::replication
