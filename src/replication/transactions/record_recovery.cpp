#include "replication/transactions/record_recovery.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "orrery/base/marks.h"
#include "replication/coordinator/preference_list.h"
#include "replication/protocol/step.h"

namespace orrery::replication {
namespace {

// Well below kInDoubtLeaseMs, so that the parts arrive while their slots are still held.
constexpr uint64_t kRecordPatienceUs = 50'000;
// A record stays for long only if one of its slots is out of reach. The tries then become rarer.
constexpr uint64_t kRecordPauseUsMax = 2'000'000;

}  // namespace

void RecordRecovery::Load() {
  for (const SlotId slot : context_.slots->known()) {
    const SlotReplica& replica = context_.slots->At(slot);
    // A damaged slot counts no rows, but its repair brings its records back.
    if (replica.row_count() > 0 ||
        (replica.is_aside() && !ORRERY_MUTATION("records-of-damaged-slots-ignored")))
      Recover(slot);
  }
}

void RecordRecovery::Tick(uint64_t now_us) {
  std::vector<SlotId> due;
  for (auto& [slot, records] : index_.slots()) {
    bool is_due = false;
    for (auto& [dot, record] : records) {
      if (record.due_us > now_us) continue;
      const uint64_t transport_us = ShardContext::TransportUs(record.bytes);
      is_due = is_due || record.due_us != 0;
      if (record.due_us == 0) {
        record.seen_us = now_us;
        record.travels_until_us = now_us + transport_us;
      }
      const uint64_t pause_us =
          std::clamp((now_us - record.seen_us) / 32, kRecordPatienceUs, kRecordPauseUsMax);
      record.due_us = now_us + pause_us + transport_us;
    }
    if (is_due && !under_way_.contains(slot)) due.push_back(slot);
  }
  for (const SlotId slot : due) Recover(slot);
}

void RecordRecovery::Recover(SlotId slot) {
  // If the row is unreadable, the step below fails, too, and starts the slot's repair.
  if (index_.Reload(slot, *context_.store).ok() && !index_.slots().contains(slot)) return;
  if (CoordinatorInReach(context_, slot) != context_.self.node || ORRERY_MUTATION("records-ignored")) return;
  under_way_.insert(slot);
  // Our own copy of a record may be the only one. The reply to this step comes once it is on W nodes.
  router_.Submit(StepRequest({}, slot, {Step::Kind::kReadRecords}),
                 [this, slot](Response response) { OnRecords(slot, std::move(response)); });
}

void RecordRecovery::OnRecords(SlotId slot, Response response) {
  EndOne(slot);
  const auto reply = TakeStepReply(&response);
  causality::Row row;
  if (!reply || !causality::DecodeRow(reply->body, &row)) return;
  const uint64_t now_us = context_.clock->MonotonicUs();
  for (causality::Cell& cell : row.cells) {
    // All records of a slot share one row, so another one may be the reason for this read.
    if (RecordIndex::Record* const record = index_.Find(slot, cell.dot)) {
      if (record->travels_until_us > now_us && !ORRERY_MUTATION("large-records-delivered-with-small-ones"))
        continue;
      record->travels_until_us = now_us + ShardContext::TransportUs(record->bytes);
    }
    ORRERY_MARK("transaction finished from its commit record");
    under_way_.insert(slot);
    CommitRecord record{slot, cell.dot, {}};
    if (const auto bytes = BytesInPieces(cell.payload)) {
      record.parts.reserve(std::min<uint64_t>(*bytes, context_.options.request_bytes_max));
      ReadPieces(std::move(record), PartsOf(cell.payload).size(), 0);
    } else {
      record.parts = std::move(cell.payload);
      Deliver(std::move(record));
    }
  }
}

// The pieces came in one event with the outline, so they are on W nodes, too. If a read fails, a later tick
// starts again.
void RecordRecovery::ReadPieces(CommitRecord record, size_t parts, uint64_t next_piece) {
  std::string payload;
  Encoder out(&payload);
  causality::Encode(record.dot, &out);
  out.PutVarint(next_piece);
  Request request = StepRequest({}, record.anchor, {Step::Kind::kReadPiece}, payload);
  auto on_piece = [this, record = std::move(record), parts, next_piece](Response response) mutable {
    const auto reply = TakeStepReply(&response);
    if (!reply || !reply->ok()) return EndOne(record.anchor);
    if (!reply->body.empty()) {
      ORRERY_MARK("piece of a commit record read");
      record.parts += reply->body;
      return ReadPieces(std::move(record), parts, next_piece + 1);
    }
    if (PartsOf(record.parts).size() < parts && context_.log)
      context_.log("slot " + std::to_string(record.anchor) +
                   " has lost a piece of a commit record: its transaction stays incomplete");
    Deliver(std::move(record));
  };
  router_.Submit(std::move(request), std::move(on_piece));
}

void RecordRecovery::Deliver(CommitRecord record) {
  // The parts must hurry, unless the record has waited so long that their holds have ended anyway.
  const bool may_be_held = ShardContext::TransportUs(record.parts.size()) < kInDoubtLeaseMs * 1000;
  const SlotId slot = record.anchor;
  std::make_shared<PartDelivery>(&router_, SessionOptions(), std::move(record),
                                 may_be_held ? SIZE_MAX : context_.options.part_bytes_at_once)
      ->Start([this, slot] { EndOne(slot); });
}

}  // namespace orrery::replication
