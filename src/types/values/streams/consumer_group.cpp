#include "orrery/types/consumer_group.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"
#include "types/values/streams/pending_index.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::types {

using causality::Cell;
using causality::Row;

namespace {

// Walks the group's entries while many are the consumer's, and lets the index skip the rest.
void VisitOwned(const ConsumerGroup& group, const OwnedPending& owned, StreamRange range,
                const ConsumerGroup::Visitor& visit) {
  constexpr size_t kStepsPerSkip = 8;  // a skip descends the index and seeks
  uint64_t left = owned.count();
  for (std::optional<StreamId> from = range.first; from && left > 0;) {
    const std::optional<StreamId> first = owned.NextFrom(*from);
    if (!first || *first > range.last) return;
    from.reset();  // only a skip goes on
    size_t of_others = 0;
    group.VisitPending({*first, range.last}, [&](const PendingEntry& pending) {
      if (pending.consumer == owned.consumer()) return of_others = 0, visit(pending) && --left > 0;
      if (++of_others < kStepsPerSkip || !owned.has_ids()) return true;
      return from = pending.id.Next(), false;
    });
  }
}

}  // namespace

ConsumerGroup::ConsumerGroup(StreamKey* stream, std::string_view name)
    : stream_(*stream),
      transaction_(stream->transaction()),
      name_(name),
      consumers_prefix_(GroupPrefix(stream->prefix_, StreamPart::kConsumer, name)),
      pending_prefix_(GroupPrefix(stream->prefix_, StreamPart::kPending, name)),
      cursor_(stream, name) {}

void ConsumerGroup::ClearRows(const std::string& prefix) {
  std::vector<std::string> keys;
  transaction_.ScanShown(prefix, {},
                         [&](std::string_view key, const auto&) { return keys.emplace_back(key), true; });
  for (const std::string& key : keys) transaction_.Clear(key);
}

// The rows of the pending entries, but at most `limit`.
uint64_t ConsumerGroup::CountPendingRows(uint64_t limit) const {
  uint64_t rows = 0;
  transaction_.ScanShown(pending_prefix_, {}, [&](std::string_view, const auto&) { return ++rows < limit; });
  return rows;
}

bool ConsumerGroup::IsWorthARange(uint64_t rows) const {
  const storage::Transaction::Context& context = transaction_.context();
  return rows >= context.deep_trim_min && context.feature_level >= kPendingRangeLevel;
}

// rows: the number of all rows of pending entries.
void ConsumerGroup::RemoveAllPending(uint64_t rows) {
  if (rows == 0) return;
  if (!IsWorthARange(rows)) return ClearRows(pending_prefix_);
  ORRERY_MARK("pending entries removed as a range");
  transaction_.RemoveUpTo(pending_prefix_, WithId(pending_prefix_, StreamId::Max()) + '\0', rows);
}

void ConsumerGroup::Create(const GroupPosition& position) {
  // Writes that were concurrent with the end of an earlier group may have left rows.
  ClearRows(consumers_prefix_);
  RemoveAllPending(CountPendingRows(UINT64_MAX));
  cursor_.MoveTo(position);
}

void ConsumerGroup::Destroy() {
  ClearRows(consumers_prefix_);
  RemoveAllPending(CountPendingRows(UINT64_MAX));
  transaction_.Clear(GroupPrefix(stream_.prefix_, StreamPart::kGroup, name_));
}

// ---- consumers ----

ConsumerTimes ConsumerGroup::Consumers() const {
  ConsumerTimes consumers;
  transaction_.Scan(consumers_prefix_, {}, [&](std::string_view key, const Row& row) {
    if (const Cell* newest = row.NewestValue())
      consumers.emplace(key.substr(consumers_prefix_.size()), Decoder(newest->payload).GetVarint());
    return true;
  });
  return consumers;
}

uint64_t ConsumerGroup::ConsumerCount() const {
  uint64_t count = 0;
  transaction_.ScanShown(consumers_prefix_, {}, [&](std::string_view, const auto&) { return ++count, true; });
  return count;
}

bool ConsumerGroup::HasConsumer(std::string_view consumer) const {
  return !transaction_.Get(consumers_prefix_ + std::string(consumer)).empty();
}

// The row has the time seen. If the active time differs, it follows, with 0 for never. Version 0.2 reads and
// writes only the first.
std::optional<ConsumerGroup::Activity> ConsumerGroup::ActivityOf(std::string_view consumer) const {
  const Cell* newest = transaction_.Get(consumers_prefix_ + std::string(consumer)).NewestValue();
  if (newest == nullptr) return std::nullopt;
  Decoder in(newest->payload);
  const uint64_t seen_ms = in.GetVarint();
  const uint64_t active_ms = in.done() ? seen_ms : in.GetVarint();
  return Activity{seen_ms, active_ms == 0 ? std::nullopt : std::optional(active_ms)};
}

void ConsumerGroup::SetActivity(std::string_view consumer, const Activity& activity) {
  std::string payload;
  Encoder out(&payload);
  out.PutVarint(activity.seen_ms);
  if (activity.active_ms != activity.seen_ms) out.PutVarint(activity.active_ms.value_or(0));
  stream_.Overwrite(consumers_prefix_ + std::string(consumer), std::move(payload));
}

uint64_t ConsumerGroup::RemoveConsumer(std::string_view consumer) {
  transaction_.Clear(consumers_prefix_ + std::string(consumer));
  const OwnedPending owned(&transaction_, pending_prefix_, consumer);
  // The walk is bounded. A damaged store may skip rows silently, so the index must agree.
  const uint64_t count = owned.count();
  if (IsWorthARange(count) && ((CountPendingRows(count + 1) == count && PendingCount() == count) ||
                               ORRERY_MUTATION("consumers-take-the-entries-of-others-along")))
    return RemoveAllPending(count), count;
  std::deque<StreamId> ids;
  VisitOwned(*this, owned, {}, [&](const PendingEntry& pending) { return ids.push_back(pending.id), true; });
  for (const StreamId id : ids) Acknowledge(id);
  return ids.size();
}

// ---- pending entries ----

void ConsumerGroup::VisitPendingCounts(const CountVisitor& visit) const {
  types::VisitPendingCounts(&transaction_, pending_prefix_, visit);
}

std::map<std::string, uint64_t> ConsumerGroup::PendingCounts() const {
  std::map<std::string, uint64_t> counts;
  VisitPendingCounts([&](const std::string& consumer, uint64_t count) {
    counts.emplace_hint(counts.end(), consumer, count);
  });
  return counts;
}

uint64_t ConsumerGroup::PendingCount() const {
  uint64_t total = 0;
  VisitPendingCounts([&](const std::string& /*consumer*/, uint64_t count) { total += count; });
  return total;
}

std::optional<PendingEntry> ConsumerGroup::FindPending(StreamId id) const {
  const std::string key = WithId(pending_prefix_, id);
  return PendingOfRow(key, transaction_.GetIfAny(key));
}

void ConsumerGroup::VisitPending(StreamRange range, const Visitor& visit) const {
  transaction_.Scan(pending_prefix_, WithId(pending_prefix_, range.first),
                    [&](std::string_view key, const Row& row) {
                      if (IdOfRow(key) > range.last) return false;
                      const auto pending = PendingOfRow(key, row);
                      return !pending || visit(*pending);
                    });
}

void ConsumerGroup::VisitPendingOf(std::string_view consumer, StreamRange range, const Visitor& visit) const {
  VisitOwned(*this, OwnedPending(&transaction_, pending_prefix_, consumer), range, visit);
}

std::deque<PendingEntry> ConsumerGroup::PendingOf(std::string_view consumer, StreamRange range,
                                                  uint64_t count) const {
  std::deque<PendingEntry> owned;  // a vector would move them all between two breaks
  VisitPendingOf(consumer, range, [&](const PendingEntry& pending) {
    owned.push_back(pending);
    return owned.size() < count;
  });
  return owned;
}

// The consumers whose IDs are not in the index share one walk.
std::map<std::string, PendingSummary> ConsumerGroup::PendingOfEach(uint64_t count) const {
  std::map<std::string, PendingSummary> found, walked;
  uint64_t left = 0;
  VisitPendingCounts([&](const std::string& consumer, uint64_t total) {
    const OwnedPending owned(&transaction_, pending_prefix_, consumer);
    const uint64_t wanted = std::min(total, count);
    PendingSummary& summary = (owned.has_ids() ? found : walked)[consumer];
    summary.total = total;
    summary.first.reserve(wanted);
    if (owned.has_ids()) {
      VisitOwned(*this, owned, {}, [&](const PendingEntry& pending) {
        summary.first.push_back(pending);
        return summary.first.size() < wanted;
      });
    } else {
      left += wanted;
    }
  });
  if (left == 0) return found;
  VisitPending({}, [&](const PendingEntry& pending) {
    const auto of_owner = walked.find(pending.consumer);
    if (of_owner == walked.end() || of_owner->second.first.size() == count) return true;
    of_owner->second.first.push_back(pending);
    return --left > 0;
  });
  found.merge(walked);
  return found;
}

// Rows can only be scanned forward, so this finds the greatest ID by binary search.
StreamRange ConsumerGroup::PendingRange() const {
  const auto first_after = [&](StreamId id) {
    std::optional<StreamId> first;
    VisitPending(StreamRange::After(id),
                 [&](const PendingEntry& pending) { return first = pending.id, false; });
    return first;
  };
  const StreamId least = first_after({}).value_or(StreamId());
  StreamRange candidates{least};
  for (StreamId probe = cursor_.position().last_delivered; candidates.first < candidates.last;
       probe = candidates.Middle()) {
    if (const auto greater = first_after(probe)) {
      candidates.first = *greater;
    } else {
      candidates.last = probe;
    }
  }
  return {least, candidates.first};
}

void ConsumerGroup::AddPending(const PendingEntry& pending) {
  stream_.Overwrite(WithId(pending_prefix_, pending.id), EncodePending(PendingCell::kDelivery, pending));
}

void ConsumerGroup::AddPending(const std::vector<StreamId>& ids, std::string_view consumer) {
  // One seek costs about as much as this many reads of rows that do not exist.
  constexpr size_t kReadsPerSeek = 6;
  bool are_new = ids.size() > kReadsPerSeek;
  if (are_new) {
    transaction_.Scan(pending_prefix_, WithId(pending_prefix_, ids.front()),
                      [&](std::string_view, const Row&) { return are_new = false; });
  }
  const std::string payload =
      EncodePending(PendingCell::kDelivery, {{}, std::string(consumer), transaction_.wall_ms(), 1});
  for (const StreamId id : ids) {
    if (transaction_.is_overfull()) return;
    const std::string key = WithId(pending_prefix_, id);
    if (are_new) {
      transaction_.NoteAbsent(key);
      transaction_.AddValue(key, payload);
    } else {
      stream_.Overwrite(key, payload);
    }
  }
}

void ConsumerGroup::UpdatePending(const PendingEntry& pending) {
  if (ORRERY_MUTATION("claim-counts-as-a-delivery")) return AddPending(pending);
  if (transaction_.is_overfull()) return;
  const std::string key = WithId(pending_prefix_, pending.id);
  std::vector<causality::CellId> updates;
  for (const Cell& cell : transaction_.Get(key).cells) {
    // One event can add only one value to a row.
    if (IsDelivery(cell) && cell.dot == transaction_.context().dot) return AddPending(pending);
    if (!IsDelivery(cell)) updates.push_back(cell.id());
  }
  for (const causality::CellId& update : updates) transaction_.Remove(key, update);
  stream_.KeepDeadline();
  transaction_.AddValue(key, EncodePending(PendingCell::kUpdate, pending));
}

bool ConsumerGroup::Acknowledge(StreamId id) {
  const std::string key = WithId(pending_prefix_, id);
  const auto& cells = transaction_.GetIfAny(key).cells;
  if (cells.empty()) return false;
  const bool was_pending = std::any_of(cells.begin(), cells.end(), IsDelivery);
  transaction_.Clear(key);
  return was_pending;
}

}  // namespace orrery::types
