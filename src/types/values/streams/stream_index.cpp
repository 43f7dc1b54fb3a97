#include "types/values/streams/stream_index.h"

#include <algorithm>

#include "orrery/base/codec.h"
#include "orrery/base/marks.h"
#include "orrery/storage/slot_row_key.h"
#include "types/derived/open_index.h"
#include "types/values/streams/pending_index.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::types {
namespace {

using causality::Cell;
using causality::Dot;
using causality::Row;
using storage::Table;

// A run holds the entries that one actor added within 1024 events and about a minute.
constexpr int kRunCounterBits = 10;
constexpr int kRunTimeBits = 32;

// Removing an entry does not tighten the two bounds.
struct EntryRun {
  uint64_t cells = 0;
  uint64_t last_counter = 0;
  StreamId least_id = StreamId::Max();
};

EntryRun DecodeRun(std::string_view bytes) {
  Decoder in(bytes);
  return {in.GetVarint(), in.GetVarint(), StreamId::FromBytes(in.GetRaw(StreamId::kBytes))};
}

using RunPiece = PieceEncoder<causality::kDotBytesMax + StreamId::kBytes>;

RunPiece EncodeRun(const EntryRun& run) {
  RunPiece out;
  out.PutVarint(run.cells);
  out.PutVarint(run.last_counter);
  out.PutRaw({run.least_id.ToBytes().data(), StreamId::kBytes});
  return out;
}

// The end of a run's key. The runs of one actor sort by their counters.
RunPiece RunName(const Dot& dot, causality::HybridTime hlc) {
  RunPiece out;
  causality::Encode(dot.actor, &out);
  out.PutRaw(
      {StreamId{dot.counter >> kRunCounterBits, hlc >> kRunTimeBits}.ToBytes().data(), StreamId::kBytes});
  return out;
}

Status CountInRun(std::string_view key, StreamId id, const Cell& cell, bool is_added, OpenIndex* index) {
  const auto entry = index->ChangeBytes(key);
  if (!entry.ok()) return entry.status();
  std::string& bytes = **entry;
  EntryRun run = bytes.empty() ? EntryRun() : DecodeRun(bytes);
  if (!is_added && run.cells <= 1) return bytes.clear(), Status::Ok();
  run.cells = is_added ? run.cells + 1 : run.cells - 1;
  run.last_counter = std::max(run.last_counter, cell.dot.counter);
  run.least_id = std::min(run.least_id, id);
  bytes = EncodeRun(run).bytes();
  return Status::Ok();
}

Status IndexEntry(const storage::ObservedChange& change, std::string_view prefix, OpenIndex* index) {
  for (const bool is_added : {false, true}) {
    for (const Cell& cell : (is_added ? change.after : change.before).cells) {
      if ((is_added ? change.before : change.after).Find(cell.id()) != nullptr) continue;
      const storage::SlotRowKey key(change.slot, prefix, RunName(cell.dot, cell.hlc).bytes());
      if (Status s = CountInRun(key.view(), IdOfRow(change.row_key), cell, is_added, index); !s.ok())
        return s;
    }
  }
  return Status::Ok();
}

bool NamesPart(std::string_view element, StreamPart part) {
  return element.size() == 1 && IsPart(element, part);
}

// True as long as the watermark's writer stays the slot's only coordinator.
bool HasSeenWholeSlot(const Watermark& mark, const storage::Transaction::Context& context) {
  if (!mark.seen) return true;
  const auto& counters = context.clock->counters().entries();
  return mark.HasSeen(context.dot) && mark.seen->floors() == context.clock->floors() &&
         std::all_of(counters.begin(), counters.end(),
                     [&](const auto& last) { return mark.HasSeen({last.actor, last.counter}); });
}

// Visits the runs that may hold unseen entries, and seeks past the others.
void VisitUnseenRuns(storage::Transaction* transaction, const std::string& prefix, const Watermark& mark,
                     const std::function<void(StreamId least_id)>& visit) {
  auto cursor = ScanIndexBytes(transaction, prefix);
  while (cursor->Valid()) {
    const std::string_view key = cursor->key().substr(storage::kSlotPrefixBytes);
    Decoder in(key.substr(prefix.size()));
    const causality::Actor actor = causality::DecodeActor(&in);
    const uint64_t seen = mark.HasSeen({actor, UINT64_MAX}) ? UINT64_MAX : mark.seen->Get(actor);
    if (const std::string first = prefix + std::string(RunName({actor, seen}, 0).bytes()); key < first) {
      cursor = transaction->ScanDerived(Table::kIndex, prefix, first);
      continue;
    }
    if (const EntryRun run = DecodeRun(cursor->value()); run.last_counter > seen) visit(run.least_id);
    cursor->Next();
  }
  if (!cursor->status().ok()) transaction->Fail(cursor->status());
}

}  // namespace

Status IndexStreamRow(const ElementChange& change) {
  const storage::ObservedChange& row = change.row;
  const std::string_view element = change.parts.element;
  const bool is_entry = IsPart(element, StreamPart::kEntry);
  if (!is_entry && !IsPart(element, StreamPart::kPending)) return Status::Ok();
  if (element.size() <= StreamId::kBytes) return Status::Corruption("stream row has no ID");
  const std::string_view prefix = row.row_key.substr(0, row.row_key.size() - StreamId::kBytes);
  if (!is_entry) return IndexPendingRow(change, prefix);
  uint64_t& entries = change.summary->of(storage::RowTag::kStream).entries;
  entries = entries + (row.after.HasValue() ? 1 : 0) - (row.before.HasValue() ? 1 : 0);
  change.summary->stream_id_bound = std::max(change.summary->stream_id_bound, IdOfRow(row.row_key));
  return IndexEntry(row, prefix, change.index);
}

storage::Audience AudienceOfStreamRow(std::string_view element) {
  using enum storage::Audience::Kind;
  if (IsPart(element, StreamPart::kEntry)) return {kAtOnce};
  if (IsPart(element, StreamPart::kGroup)) return {kPart, Decoder(element.substr(1)).GetBytes()};
  return {kNobody};
}

// Looking for a new entry in the table files would make XADD slower as the stream grows.
bool IsAboveAllEntries(std::string_view element, const KeySummary& summary) {
  return IsPart(element, StreamPart::kEntry) &&
         (IdOfRow(element) > summary.stream_id_bound || ORRERY_MUTATION("homes-presume-new-ids-unused"));
}

std::optional<uint64_t> RowsOfStreamPart(std::string_view part, std::string_view from,
                                         const TagSummary& totals) {
  if (NamesPart(part, StreamPart::kEntry) && from.empty()) return totals.entries;
  if (part.empty() && NamesPart(from, StreamPart::kState)) return totals.rows - totals.entries;
  return std::nullopt;
}

uint64_t CountEntries(storage::Transaction* transaction, std::string_view stream) {
  const std::string prefix = PartPrefix(stream, StreamPart::kEntry);
  uint64_t count = 0;
  if (!transaction->IsRemoved(stream)) {
    const KeySummary& summary = ReadSummary(transaction, stream.substr(0, stream.size() - 1));
    count = summary.of(storage::RowTag::kStream).entries - transaction->RowsRemovedUnder(prefix);
  }
  transaction->VisitOwn(prefix, [&](std::string_view, bool stood, const Row& now) {
    count = count + (now.HasValue() ? 1 : 0) - (stood ? 1 : 0);
  });
  return count;
}

std::optional<StreamId> LeastUnseenId(storage::Transaction* transaction, std::string_view stream,
                                      const Watermark& mark) {
  if (HasSeenWholeSlot(mark, transaction->context())) return std::nullopt;
  std::optional<StreamId> least;
  const auto include = [&](StreamId id) { least = std::min(least.value_or(id), id); };
  const std::string prefix = PartPrefix(stream, StreamPart::kEntry);
  VisitUnseenRuns(transaction, prefix, mark, include);
  transaction->VisitOwn(prefix, [&](std::string_view key, bool, const Row& now) {
    for (const Cell& cell : now.cells) {
      if (!mark.HasSeen(cell.dot)) include(IdOfRow(key));
    }
  });
  return least;
}

}  // namespace orrery::types
