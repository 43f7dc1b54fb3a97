#include "orrery/types/group_cursor.h"

#include <algorithm>
#include <tuple>

#include "orrery/base/marks.h"
#include "types/values/streams/stream_index.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::types {

using causality::Cell;
using causality::Row;

GroupCursor::GroupCursor(StreamKey* stream, std::string_view group)
    : stream_(*stream),
      transaction_(stream->transaction()),
      row_key_(GroupPrefix(stream->prefix_, StreamPart::kGroup, group)) {
  if (stream->type() == KeyType::kStream) Load();
}

void GroupCursor::Load() {
  marks_.clear();
  for (const Cell& cell : transaction_.Get(row_key_).cells) marks_.push_back(WatermarkOf(cell));
  std::sort(marks_.begin(), marks_.end(), [](const Watermark& a, const Watermark& b) {
    return std::tie(a.position.last_delivered, a.writer) < std::tie(b.position.last_delivered, b.writer);
  });
}

bool GroupCursor::HasAllSeenBy(const Watermark& mark) const {
  return !mark.seen || transaction_.context().clock->CoversEveryDotOf(*mark.seen);
}

bool GroupCursor::MayLackDeliveredEntries() const {
  if (ORRERY_MUTATION("entries-on-their-way-count-as-deleted")) return false;
  return !std::all_of(marks_.begin(), marks_.end(),
                      [&](const Watermark& mark) { return HasAllSeenBy(mark); });
}

// ---- finding due entries ----

// Two sides may have used the same ID. Each of their entries is due, unless both have the same fields.
bool GroupCursor::IsDue(StreamId id, const Cell& cell, const Row& row) const {
  for (const Cell& twin : row.cells) {
    if (&twin != &cell && twin.payload != cell.payload && !ORRERY_MUTATION("equal-ids-delivered-once"))
      continue;
    const auto covers = [&](const Watermark& mark) {
      return id <= mark.position.last_delivered && mark.HasSeen(twin.dot);
    };
    if (&twin < &cell || std::any_of(marks_.begin(), marks_.end(), covers)) return false;
  }
  return true;
}

bool GroupCursor::IsDue(StreamId id) const {
  const Row& row = transaction_.Peek(EntryKey(stream_.prefix_, id), /*may_be_stored=*/true);
  return std::ranges::any_of(row.cells, [&](const Cell& cell) { return IsDue(id, cell, row); });
}

// Each watermark gives a lower bound on the due entries. The greatest bound wins.
StreamRange GroupCursor::DueRange() const {
  StreamId done;
  for (const Watermark& mark : marks_) {
    const auto unseen = LeastUnseenId(&transaction_, stream_.prefix_, mark);
    const StreamId all_seen = unseen ? unseen->Previous().value_or(StreamId()) : StreamId::Max();
    done = std::max(done, std::min(mark.position.last_delivered, all_seen));
  }
  return StreamRange::After(done);
}

// A watermark cannot separate entries with the same ID, so this never stops between them.
void GroupCursor::VisitDue(StreamRange range, const StreamKey::Visitor& visit) const {
  if (range.empty()) return;
  const std::string entries = PartPrefix(stream_.prefix_, StreamPart::kEntry);
  transaction_.Scan(entries, WithId(entries, range.first), [&](std::string_view key, const Row& row) {
    const StreamId id = IdOfRow(key);
    if (id > range.last) return false;
    bool goes_on = true;
    for (const Cell& cell : row.cells) {
      if (IsDue(id, cell, row)) goes_on = visit(id, cell.payload);
    }
    return goes_on;
  });
}

std::optional<StreamId> GroupCursor::FirstDue(StreamRange range) const {
  std::optional<StreamId> first;
  VisitDue(range, [&](StreamId id, std::string_view) { return first = id, false; });
  return first;
}

bool GroupCursor::HasDue() const {
  return FirstDue(DueRange()).has_value();
}

GroupPosition GroupCursor::PositionForCopy() const {
  // The clock and the index of this slot say nothing about a stream that is attached from another one.
  const StreamId first = stream_.HadRows(storage::RowTag::kStream) ? DueRange().first : StreamId();
  const auto late = FirstDue({first, position().last_delivered});
  return late ? GroupPosition{late->Previous().value_or(StreamId()), std::nullopt} : position();
}

// ---- counting ----

// Whether XDEL has left a gap between this ID and the end of the stream.
bool GroupCursor::HasGapFrom(StreamId id, const StreamState& state) const {
  if (state.max_deleted_id == StreamId() || id > state.max_deleted_id) return false;
  return stream_.FirstId({{}, state.max_deleted_id}) != StreamId();
}

std::optional<uint64_t> GroupCursor::Lag() const {
  const StreamRange range = DueRange();
  // The counters do not add up the two sides of a partition. They must never hide that there is work left.
  if (marks_.size() == 1 && !FirstDue({range.first, position().last_delivered})) {
    if (const auto lag = LagByCounters(); lag != 0U) return lag;
  }
  uint64_t due = 0;
  VisitDue(range, [&](StreamId, std::string_view) { return ++due, true; });
  return due;
}

std::optional<uint64_t> GroupCursor::LagByCounters() const {
  const StreamId last = position().last_delivered;
  const StreamState state = stream_.State();
  const uint64_t length = stream_.Length();
  if (state.entries_added == 0 || length == 0) return 0;
  const StreamId first = stream_.FirstId();
  if (last < first && state.max_deleted_id < first) return length;
  std::optional<uint64_t> read = position().entries_read;
  if (!read || HasGapFrom(last, state)) read = EntriesAddedThrough(last, state, length, first);
  if (!read) return std::nullopt;
  return state.entries_added - std::min(*read, state.entries_added);
}

std::optional<uint64_t> GroupCursor::EntriesReadAfter(const std::vector<StreamId>& ids,
                                                      const StreamState& state) const {
  const StreamId last = position().last_delivered;
  const bool has_merged = marks_.size() > 1 || (!ids.empty() && ids.front() <= last);
  std::optional<uint64_t> read = has_merged ? std::nullopt : position().entries_read;
  // Counting goes on only if no entry between the last one and the next has been trimmed or deleted.
  if (!ids.empty() && read && !stream_.Contains(last) && last < stream_.FirstId()) read.reset();
  const auto counts_on = [&](size_t next) {
    return read && *read < state.entries_added && (next == 0 ? last : ids[next - 1]) > state.max_deleted_id;
  };
  size_t done = 0;
  for (; done < ids.size() && counts_on(done); ++done) ++*read;
  if (done == ids.size() && !has_merged) return read;
  const uint64_t length = stream_.Length();
  const StreamId first = stream_.FirstId();
  if (has_merged)
    return EntriesAddedThrough(ids.empty() ? last : std::max(last, ids.back()), state, length, first);
  for (; done < ids.size(); ++done)
    read = counts_on(done) ? *read + 1 : EntriesAddedThrough(ids[done], state, length, first);
  return read;
}

// ---- moving ----

void GroupCursor::Write(const GroupPosition& target, bool skips_unseen) {
  transaction_.AddValue(row_key_,
                        EncodeWatermark(target, skips_unseen ? nullptr : transaction_.context().clock));
  Load();
}

void GroupCursor::MoveTo(const GroupPosition& target) {
  const StreamState state = stream_.State();
  stream_.SetState(state);  // see Advance
  transaction_.Clear(row_key_);
  Write(target, target.last_delivered > state.last_id);
}

std::vector<StreamId> GroupCursor::Advance(uint64_t count, const Receiver& receive) {
  const StreamRange range = DueRange();
  std::vector<StreamId> ids;
  VisitDue(range, [&](StreamId id, std::string_view fields) {
    if (id <= position().last_delivered) ORRERY_MARK("late stream entry delivered");
    receive(id, fields);
    ids.push_back(id);
    return ids.size() < count;
  });
  StreamState state = stream_.State();
  StreamId reached = ids.empty() ? StreamId() : ids.back();
  // Another watermark can arrive before its entries. Ours must stay below the IDs that we may still generate.
  if (ids.size() < count || ORRERY_MUTATION("watermark-jumps-over-late-entries"))
    reached = std::max(reached, std::min(position().last_delivered, state.last_id));
  if (range.empty() || reached < range.first) return ids;
  // If the watermark survives a concurrent DEL, the last ID must survive too.
  state.last_id = std::max(state.last_id, reached);
  stream_.SetState(state);
  for (const Watermark& mark : marks_) {
    const bool is_implied = mark.position.last_delivered <= reached && HasAllSeenBy(mark);
    if (is_implied || ORRERY_MUTATION("higher-watermarks-dropped"))
      transaction_.Remove(row_key_, {mark.writer, causality::CellKind::kValue});
  }
  Write({reached, EntriesReadAfter(ids, state)}, /*skips_unseen=*/false);
  return ids;
}

}  // namespace orrery::types
