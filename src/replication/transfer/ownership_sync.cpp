#include "replication/transfer/ownership_sync.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "orrery/base/check.h"
#include "orrery/base/marks.h"
#include "orrery/base/sort_unique.h"

namespace orrery::replication {
namespace {

// Stored keys begin with an older word for a placement.
constexpr std::string_view kPrefix = "seat";
constexpr uint64_t kCompareUs = 1'000'000;

// Prefix, slot (2, big-endian), index.
std::string KeyOf(const PlacementRecord& record) {
  std::string key(kPrefix);
  key.push_back(static_cast<char>(record.slot >> 8));
  key.push_back(static_cast<char>(record.slot & 0xff));
  key.push_back(static_cast<char>(record.index));
  return key;
}

}  // namespace

Status OwnershipSync::Load() {
  const auto cursor = context_.store->Scan(storage::Table::kNode, kPrefix);
  for (; cursor->Valid(); cursor->Next()) {
    Decoder in(cursor->value());
    const PlacementRecord record = DecodePlacementRecord(&in);
    if (!in.done()) return Status::Corruption("cannot decode a stored placement record");
    Merge(record);
  }
  return cursor->status();
}

void OwnershipSync::UpdateFounders() {
  const ClusterView& view = *context_.view;
  context_.placements.SetFounders(view.founders ? view.founders : view.ring);
}

bool OwnershipSync::Merge(const PlacementRecord& record) {
  if (!context_.placements.Merge(record)) return false;
  if (context_.placements.HasPending(record.slot)) {
    context_.pending_since_us.try_emplace(record.slot, context_.clock->MonotonicUs());
  } else {
    context_.pending_since_us.erase(record.slot);
  }
  return true;
}

void OwnershipSync::Store(const PlacementRecord& record) {
  std::string bytes;
  Encoder out(&bytes);
  EncodePlacementRecord(record, &out);
  context_.store->Put(storage::Table::kNode, KeyOf(record), bytes);
}

std::vector<SlotId> OwnershipSync::Learn(const std::vector<PlacementRecord>& records) {
  std::vector<SlotId> changed;
  for (const PlacementRecord& record : records) {
    if (!Merge(record) || !context_.options.Owns(record.slot)) continue;
    const auto prepared = prepared_.find(record.slot);
    if (prepared == prepared_.end() || prepared->second.record.index != record.index) Store(record);
    changed.push_back(record.slot);
  }
  SortUnique(&changed);
  return changed;
}

// ---- our own records ----

bool OwnershipSync::Prepare(const PlacementRecord& record) {
  const auto known = prepared_.find(record.slot);
  if (known != prepared_.end() && known->second.record == record) return known->second.sync <= syncs_taken_;
  Withdraw(record.slot);
  Store(record);
  prepared_[record.slot] = {record, syncs_begun_ + 1};
  needs_sync_ = true;
  return false;
}

void OwnershipSync::Withdraw(SlotId slot) {
  const auto prepared = prepared_.extract(slot);
  if (!prepared || ORRERY_MUTATION("withdrawn-placements-stay-on-disk")) return;
  ORRERY_MARK("a prepared placement is withdrawn");
  PlacementRecord record = prepared.mapped().record;
  record.placement = context_.placements.PlacementAt(slot, record.index);
  record.placement.version == 0 ? context_.store->Delete(storage::Table::kNode, KeyOf(record))
                                : Store(record);
}

void OwnershipSync::Enact(SlotId slot) {
  const auto prepared = prepared_.extract(slot);
  ORRERY_CHECK(prepared && prepared.mapped().sync <= syncs_taken_);
  if (Merge(prepared.mapped().record)) enacted_.push_back(prepared.mapped().record);
}

void OwnershipSync::SyncPrepared() {
  const uint64_t sync = ++syncs_begun_;
  if (ORRERY_MUTATION("placements-enacted-before-the-sync")) syncs_ended_ = sync;
  sync_([this, sync](const Status& status) {
    if (status.ok()) syncs_ended_ = std::max(syncs_ended_, sync);
  });
}

std::vector<SlotId> OwnershipSync::TakeSynced() {
  std::vector<SlotId> slots;
  if (!has_work()) return slots;
  for (const auto& [slot, prepared] : prepared_) {
    if (prepared.sync > syncs_taken_ && prepared.sync <= syncs_ended_) slots.push_back(slot);
  }
  syncs_taken_ = syncs_ended_;
  return slots;
}

std::vector<SlotId> OwnershipSync::AfterCommit() {
  if (std::exchange(needs_sync_, false)) SyncPrepared();
  std::vector<SlotId> changed;
  if (enacted_.empty()) return changed;
  for (const PlacementRecord& record : enacted_) changed.push_back(record.slot);
  const OwnershipMessage message{std::exchange(enacted_, {})};
  for (const NodeId peer : context_.linked) context_.outbox->SendDurable(peer, message);
  context_.PostToOtherLoops(context_.self.node, message);
  return changed;
}

// ---- comparing ----

// A newcomer, or a node with an old disk, must learn the missing records before it serves clients.
void OwnershipSync::Compare(NodeId peer) {
  context_.outbox->Send(peer, OwnershipDigestsMessage{false, context_.placements.digests()});
}

void OwnershipSync::StopComparing() {
  if (std::exchange(context_.placements_compared, true) || context_.view->awaits_meeting) return;
  ORRERY_MARK("placements not compared in time");
}

// Only one loop gets the answer, so it tells the others. The missing records went through the same queues
// earlier.
void OwnershipSync::OnCompared(NodeId with) {
  if (context_.placements_compared || context_.view->awaits_meeting || context_.view->Find(with) == nullptr)
    return;
  context_.placements_compared = true;
  for (const auto& [peer, question] : std::exchange(unanswered_, {})) OnDigests(peer, question);
  context_.PostToOtherLoops(with, OwnershipDigestsMessage{true, context_.placements.digests()});
}

void OwnershipSync::OnViewChanged() {
  if (context_.placements_compared) return;
  for (const NodeId peer : context_.linked) Compare(peer);
}

void OwnershipSync::OnPeerUp(NodeId peer) {
  unanswered_.erase(peer);
  if (!context_.placements_compared) return Compare(peer);
  if (!context_.placements.empty())
    context_.outbox->Send(peer, OwnershipHashMessage{context_.placements.Hash()});
}

// A node without records stays silent. The nodes that have some start the comparison.
void OwnershipSync::Tick(uint64_t now_us) {
  if (context_.options.loop_index != 0 || now_us < next_us_) return;
  next_us_ = now_us + kCompareUs;
  if (context_.placements.empty() || context_.linked.empty()) return;
  const auto peer = std::next(context_.linked.begin(),
                              static_cast<std::ptrdiff_t>(context_.random->Below(context_.linked.size())));
  context_.outbox->Send(*peer, OwnershipHashMessage{context_.placements.Hash()});
}

void OwnershipSync::OnHash(NodeId from, const OwnershipHashMessage& message) {
  if (message.hash == context_.placements.Hash()) return;
  ORRERY_MARK("placement tables differ");
  context_.outbox->Send(from, OwnershipDigestsMessage{false, context_.placements.digests()});
}

void OwnershipSync::OnDigests(NodeId from, const OwnershipDigestsMessage& message) {
  OwnershipMessage records;
  for (size_t chunk = 0; chunk < OwnershipTable::kChunks; ++chunk) {
    if (message.digests[chunk] == context_.placements.digests()[chunk]) continue;
    const auto of_chunk = context_.placements.RecordsOfChunk(chunk);
    records.records.append_range(of_chunk);
  }
  // Some records may be from this turn, so they must wait for the commit.
  if (!records.records.empty()) context_.outbox->SendDurable(from, records);
  if (message.answer) return OnCompared(from);
  if (!context_.view->awaits_meeting) {
    // The answer follows the records, because the peer starts to serve when it arrives.
    context_.outbox->SendDurable(from, OwnershipDigestsMessage{true, context_.placements.digests()});
  } else if (!ORRERY_MUTATION("first-founder-never-answered")) {
    unanswered_[from] = message;
  }
}

}  // namespace orrery::replication
