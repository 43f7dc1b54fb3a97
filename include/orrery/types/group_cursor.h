#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/causality/slot_clock.h"
#include "orrery/types/stream_type.h"

namespace orrery::types {

/// One cell of a group's row. It says that the group has delivered all entries up to an ID, as far as the
/// cell's writer could see them.
struct Watermark {
  GroupPosition position;
  causality::Dot writer;
  /// The writer's slot clock. nullopt if a client chose an ID beyond the stream's end: that skips any entry.
  std::optional<causality::SlotClock> seen;

  /// The writer's later entries count as seen, because their IDs are greater anyway.
  bool HasSeen(const causality::Dot& dot) const {
    return !seen || dot.actor == writer.actor || seen->Covers(dot);
  }
};

/// Tracks which entries a consumer group has delivered. An entry is *due* unless a watermark covers it. After
/// a partition, a due entry may be *late*: its ID is not above the last delivered one
/// (docs/internals/data-model.md).
///
/// Lives on a command's stack; the stream must outlive it. All functions but MoveTo require exists().
class GroupCursor {
 public:
  GroupCursor(StreamKey* stream, std::string_view group);

  /// Whether the group exists.
  bool exists() const { return !marks_.empty(); }
  /// The furthest position that any coordinator has reached.
  const GroupPosition& position() const { return marks_.back().position; }
  /// The position for a copy of the stream, which has no watermarks. It precedes all late entries.
  GroupPosition PositionForCopy() const;
  bool HasDue() const;
  bool IsDue(StreamId id) const;
  /// Events of different coordinators arrive in any order. While this is true, a pending entry that is not in
  /// the stream may be on its way, and must not be treated as deleted.
  bool MayLackDeliveredEntries() const;
  /// The number of due entries; nullopt where Redis cannot tell it either.
  std::optional<uint64_t> Lag() const;
  /// The same without a walk. It may be wrong after a partition.
  std::optional<uint64_t> LagByCounters() const;

  /// Also creates the group.
  void MoveTo(const GroupPosition& target);
  /// Delivers the first `count` due entries, which must be at least 1, and returns their IDs.
  using Receiver = std::function<void(StreamId id, std::string_view fields)>;
  std::vector<StreamId> Advance(uint64_t count, const Receiver& receive);

 private:
  void Load();
  void Write(const GroupPosition& target, bool skips_unseen);
  bool HasAllSeenBy(const Watermark& mark) const;
  bool IsDue(StreamId id, const causality::Cell& cell, const causality::Row& row) const;
  StreamRange DueRange() const;
  void VisitDue(StreamRange range, const StreamKey::Visitor& visit) const;
  std::optional<StreamId> FirstDue(StreamRange range) const;
  bool HasGapFrom(StreamId id, const StreamState& state) const;
  std::optional<uint64_t> EntriesReadAfter(const std::vector<StreamId>& ids, const StreamState& state) const;

  StreamKey& stream_;
  storage::Transaction& transaction_;
  std::string row_key_;
  std::vector<Watermark> marks_;  // sorted by last delivered ID
};

}  // namespace orrery::types
