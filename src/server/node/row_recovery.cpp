#include "server/node/row_recovery.h"

#include <memory>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/replication/slot_loss.h"
#include "orrery/storage/resident_store.h"
#include "server/node/node_loop.h"

namespace orrery::server {
namespace {

using storage::Durability;
using storage::ResidentStore;

Status EmptyJournal(ResidentStore* store) {
  store->CheckpointAll();
  return store->Commit(Durability::kDisk);
}

// What is left of the journals must not be applied again once rows have changed.
Status GiveUpJournals(NodeShared* shared) {
  for (const auto& loop : shared->loops) {
    if (Status s = EmptyJournal(&loop->store()); !s.ok()) return s;
  }
  storage::DeleteJournals(&shared->loops.front()->store());
  return shared->loops.front()->store().Commit(Durability::kDisk);
}

}  // namespace

Status RecoverRows(NodeShared* shared) {
  ResidentStore& first = shared->loops.front()->store();
  bool is_damaged = false;
  // The note comes before the deletion of any record, so that a crash cannot hide the damage.
  const auto note_damage = [&](const Status& status) {
    if (status.code() != StatusCode::kCorruption) return status;
    shared->log->Warning("Recent changes cannot be read ({}): all slots are made anew", status.message());
    is_damaged = true;
    return replication::NoteLosses({{storage::Table::kJournal, "", ""}}, &first);
  };
  // A row may be readable again later, and would then seem to be current.
  const auto recover = [&](ResidentStore* store) {
    Status recovered = note_damage(store->Recover());
    const std::vector<storage::LostRange> lost = store->TakeRowsLostInRecovery();
    if (!recovered.ok() || lost.empty() || ORRERY_MUTATION("skipped-edits-not-noted")) return recovered;
    shared->log->Warning("{} recently changed rows cannot be read: their slots are repaired", lost.size());
    return replication::NoteLosses(lost, &first);
  };

  std::vector<storage::JournalId> journals;
  if (Status s = note_damage(storage::ListJournals(first, &journals)); !s.ok()) return s;
  for (const storage::JournalId id : journals) {
    if (id.loops == shared->loops.size()) continue;
    ORRERY_MARK("journal of another number of loops");
    ResidentStore earlier(shared->machine->disk().OpenStore({}), id, {});
    if (Status s = recover(&earlier); !s.ok()) return s;
    if (Status s = EmptyJournal(&earlier); !s.ok()) return s;
  }
  for (const auto& loop : shared->loops) {
    if (Status s = recover(&loop->store()); !s.ok()) return s;
  }
  return is_damaged ? GiveUpJournals(shared) : Status::Ok();
}

}  // namespace orrery::server
