#include "replication/coordinator/request_rows.h"

#include <utility>

#include "orrery/base/marks.h"
#include "replication/protocol/step.h"

namespace orrery::replication {

storage::Transaction::Context NextEventIn(const ShardContext& context, const SlotReplica& replica,
                                          SlotId slot, const causality::Actor& actor, uint64_t now_ms) {
  storage::Transaction::Context next;
  next.slot = slot;
  next.clock = &replica.clock();
  next.dot = {actor, replica.clock().Get(actor) + 1};
  next.hlc = context.NextHybridTime(now_ms);
  next.now_ms = now_ms;
  next.slot_has_collections = replica.collection_rows() > 0;
  next.observer = context.observer;
  next.feature_level = context.view->feature_level;
  next.chunk_sizes = &context.options.chunks;
  next.deep_trim_min = context.options.deep_trim_min;
  next.unshelved_rows = context.options.unshelved_rows;
  next.command_bytes_max = context.options.event_bytes_max;
  next.kept_bytes_max = context.options.slices.unsliced_bytes_max;  // slices read their rows again anyway
  return next;
}

bool RunNextCommand(const ShardContext& context, const Request& request, uint64_t instant_ms,
                    storage::Transaction* transaction, std::string* reply) {
  transaction->NextCommand();
  if (instant_ms != 0) transaction->SetTime(instant_ms);
  if (!transaction->Attach(request.attachments)) return false;
  context.executor->Execute(request, transaction, reply);
  transaction->ForgetUnchanged();  // the next command of this slot may be far off
  return true;
}

uint64_t SeedOfCommand(const Request& request, uint64_t commands_before) {
  return request.step->attempt.transaction.nonce ^ (uint64_t{request.slot} << 48) ^ commands_before;
}

bool BringsChunkedValue(const Request& request) {
  causality::Row row;
  for (const auto& [row_key, bytes] : request.attachments) {
    if (!storage::IsCollectionRow(row_key) && causality::DecodeRow(bytes, &row) && row.HasChunkedValue())
      return true;
  }
  return false;
}

size_t ContentBytesOf(const causality::RowChange& change) {
  size_t bytes = change.row_key.size();
  for (const causality::Cell& cell : change.added) bytes += cell.payload.size();
  return bytes;
}

size_t ContentBytesOf(const causality::Event& event) {
  size_t bytes = 0;
  for (const causality::RowChange& change : event.changes) bytes += ContentBytesOf(change);
  return bytes;
}

bool NeedsSlices(const SliceSizes& sizes, const causality::Event& event) {
  const size_t steps = causality::CountSteps(event, sizes.unsliced_max + 1);
  return sizes.NeedsSlices(steps, 0) || (steps > 1 && sizes.NeedsSlices(steps, ContentBytesOf(event)));
}

Status CheckEventSize(const ShardOptions& options, size_t event_bytes) {
  if (event_bytes <= options.event_bytes_max) return Status::Ok();
  ORRERY_MARK("event too large");
  return Status::Refused(CommandTooLarge(options.event_bytes_max).reply);
}

Status CheckRowSize(const ShardOptions& options, const causality::Row& row) {
  if (row.PayloadBytes() <= options.row_bytes_max) return Status::Ok();
  ORRERY_MARK("row too large");
  return Status::Refused(TooLarge("the value with its siblings", options.row_bytes_max).reply);
}

Status CheckSizes(const ShardOptions& options, size_t event_bytes, std::span<const storage::RowUpdate> rows) {
  if (Status s = CheckEventSize(options, event_bytes); !s.ok()) return s;
  for (const storage::RowUpdate& row : rows) {
    if (Status s = CheckRowSize(options, row.after); !s.ok()) return s;
  }
  return Status::Ok();
}

}  // namespace orrery::replication
