#include "orrery/types/stream_type.h"

#include <algorithm>
#include <utility>

#include "orrery/base/hash.h"
#include "orrery/base/marks.h"
#include "orrery/storage/checked_cursor.h"
#include "types/values/streams/stream_index.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::types {
namespace {

// In decimal, a tagged sequence number has a round, then a tag of six digits, then a counter of six digits.
constexpr uint64_t kNumbersPerTag = 1'000'000;
constexpr uint64_t kTagsPerRound = 1'000'000;
constexpr uint64_t kNumbersPerRound = kNumbersPerTag * kTagsPerRound;

// 0 for the slot's usual coordinator, while it reaches all homes.
uint64_t SequenceTag(const storage::Transaction::Context& context) {
  if (!context.may_have_rival || ORRERY_MUTATION("stream-ids-not-tagged")) return 0;
  PieceEncoder<causality::kDotBytesMax> actor;
  causality::Encode(context.dot.actor, &actor);
  return 1 + Hash64(actor.bytes(), 0) % (kTagsPerRound - 1);
}

// The first number from `least` on that has the tag, or `least` if there is no room for one.
uint64_t TaggedSequence(uint64_t least, uint64_t tag) {
  if (least / kNumbersPerTag % kTagsPerRound == tag || least > UINT64_MAX - 2 * kNumbersPerRound)
    return least;
  const uint64_t in_this_round = least - least % kNumbersPerRound + tag * kNumbersPerTag;
  return in_this_round > least ? in_this_round : in_this_round + kNumbersPerRound;
}

}  // namespace

StreamKey::StreamKey(KeyView key)
    : KeyView(std::move(key)),
      prefix_(TagPrefix(storage::RowTag::kStream)),
      state_key_(PartPrefix(prefix_, StreamPart::kState)) {}

void StreamKey::Overwrite(const std::string& key, std::string payload) {
  if (transaction().is_overfull()) return;
  KeepDeadline();
  transaction().Clear(key);
  transaction().AddValue(key, std::move(payload));
}

void StreamKey::Create() {
  PrepareWrite();
  NoteIfNew();
  // An expiry left over from the old key must not apply to the new one.
  if (HasCollectionRows()) transaction().Clear(TagPrefix(storage::RowTag::kHead));
  SetState({});
  Changed();
}

StreamState StreamKey::State() const {
  const causality::Row& stored = transaction().Get(state_key_);
  StreamState state = StateOfRow(stored);
  if (stored.cells.size() == 1) return state;
  // Concurrent writes have left several states, or a concurrent DEL has left none.
  state.entries_added = std::max(state.entries_added, Length());
  if (stored.empty()) Bisect({}, [&](StreamId id, std::string_view) { return state.last_id = id, false; });
  return state;
}

void StreamKey::SetState(const StreamState& state) {
  Overwrite(state_key_, EncodeState(state));
}

uint64_t StreamKey::Length() const {
  return CountEntries(&transaction(), prefix_);
}

// ---- reading entries ----

std::optional<std::string_view> StreamKey::Find(StreamId id) const {
  const causality::Cell* newest =
      transaction().Peek(EntryKey(prefix_, id), /*may_be_stored=*/true).NewestValue();
  if (newest == nullptr) return std::nullopt;
  return newest->payload;
}

bool StreamKey::Contains(StreamId id) const {
  return transaction().HasValue(EntryKey(prefix_, id));
}

void StreamKey::Ascend(StreamRange range, const Visitor& visit) const {
  if (range.empty()) return;
  const auto visit_row = [&](std::string_view key, const storage::Transaction::ShownRow& shown) {
    const StreamId id = IdOfRow(key);
    if (id > range.last) return false;
    if (shown.row == nullptr) return visit(id, shown.value);
    const causality::Cell* newest = shown.row->NewestValue();
    return newest == nullptr || visit(id, newest->payload);
  };
  // Only a walk that begins at the prefix is checked.
  const std::string from = range.first == StreamId() ? std::string() : EntryKey(prefix_, range.first);
  transaction().ScanShown(PartPrefix(prefix_, StreamPart::kEntry), from, visit_row);
}

// Most callers want only the last few entries, and the last one usually has the last ID. So this goes back
// from there, in ever longer spans of time.
void StreamKey::Descend(StreamRange range, const Visitor& visit) const {
  if (range.empty()) return;
  constexpr uint64_t kFewEntries = 64, kGrowth = 8;
  StreamRange span = {std::clamp(State().last_id, range.first, range.last), range.last};
  storage::RowTotals seen;
  const Visitor count = [&](StreamId id, std::string_view fields) { return ++seen.rows, visit(id, fields); };
  for (uint64_t span_ms = 1;; span_ms = std::min(span_ms, UINT64_MAX / kGrowth) * kGrowth) {
    if (!Bisect(span, count)) return;
    if (span.first == range.first) break;
    span.last = *span.first.Previous();
    const bool takes_all = span_ms > span.last.ms || Length() <= seen.rows + kFewEntries;
    span.first = takes_all ? range.first : std::max(range.first, StreamId{span.last.ms + 1 - span_ms, 0});
  }
  if (range.first != StreamId() || range.last != StreamId::Max()) return;
  if (Status s = storage::CheckWalk(seen, {Length()}); !s.ok()) transaction().Fail(std::move(s));
}

// Rows can only be scanned forward. This reads the first few entries, visits the two halves of the remaining
// range, and then visits those few. Returns false if visit has.
bool StreamKey::Bisect(StreamRange range, const Visitor& visit) const {
  constexpr size_t kEntriesPerScan = 16;
  std::vector<StreamEntry> entries;
  Ascend(range, [&](StreamId id, std::string_view fields) {
    entries.push_back({id, std::string(fields)});
    return entries.size() < kEntriesPerScan;
  });
  if (entries.size() == kEntriesPerScan && entries.back().id < range.last) {
    const StreamId middle = StreamRange{entries.back().id, range.last}.Middle();
    if (!Bisect({*middle.Next(), range.last}, visit) || !Bisect({*entries.back().id.Next(), middle}, visit))
      return false;
  }
  return std::all_of(entries.rbegin(), entries.rend(),
                     [&](const StreamEntry& entry) { return visit(entry.id, entry.fields); });
}

StreamId StreamKey::FirstId(StreamRange range) const {
  StreamId first;
  Ascend(range, [&](StreamId id, std::string_view) { return first = id, false; });
  return first;
}

StreamId StreamKey::TopId() const {
  StreamId top;
  Descend({}, [&](StreamId id, std::string_view) { return top = id, false; });
  return top;
}

std::vector<std::string> StreamKey::GroupNames() const {
  std::vector<std::string> names;
  const std::string groups = PartPrefix(prefix_, StreamPart::kGroup);
  transaction().ScanShown(groups, {}, [&](std::string_view key, const auto&) {
    names.emplace_back(Decoder(key.substr(groups.size())).GetBytes());
    return true;
  });
  std::sort(names.begin(), names.end());
  return names;
}

// ---- changing entries ----

std::optional<StreamId> StreamKey::Append(std::optional<uint64_t> ms, std::optional<uint64_t> sequence,
                                          std::string fields) {
  StreamState state = State();
  const auto least = state.last_id.Next();
  if (!least) return std::nullopt;
  StreamId id = std::max(*least, StreamId{ms.value_or(transaction().wall_ms()), sequence.value_or(0)});
  if (id != StreamId{ms.value_or(id.ms), sequence.value_or(id.sequence)}) return std::nullopt;
  const uint64_t tag = sequence ? 0 : SequenceTag(transaction().context());
  // The owner of the last ID's tag may still be counting on.
  if (!sequence && (tag != 0 || state.last_id_is_tagged)) id.sequence = TaggedSequence(id.sequence, tag);
  const std::string key = EntryKey(prefix_, id);
  // The last ID proves nothing: an entry may have outlived a concurrent DEL.
  if (id > StreamIdBound() || ORRERY_MUTATION("new-ids-presumed-unused")) transaction().NoteAbsent(key);
  transaction().AddValue(key, std::move(fields));
  state.last_id = id;
  state.last_id_is_tagged = tag != 0;
  ++state.entries_added;
  SetState(state);
  return id;
}

bool StreamKey::Erase(StreamId id) {
  if (!Contains(id)) return false;
  StreamState state = State();
  state.max_deleted_id = std::max(state.max_deleted_id, id);
  SetState(state);
  TrimEntry(id);
  return true;
}

// After a concurrent DEL, the entries may be all that is left of the stream.
void StreamKey::KeepState() {
  if (transaction().Get(state_key_).empty()) SetState(State());
}

void StreamKey::TrimEntry(StreamId id) {
  KeepState();
  transaction().Clear(EntryKey(prefix_, id));
}

}  // namespace orrery::types
