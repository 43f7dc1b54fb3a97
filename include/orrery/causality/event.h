#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/long_insert.h"
#include "orrery/base/slot.h"
#include "orrery/causality/row.h"
#include "orrery/causality/slot_clock.h"

namespace orrery::causality {

/// What an event changes in one row: first it removes cells, then it adds some.
struct RowChange {
  std::string row_key;  ///< made by storage::EncodeRowKey, without the slot; opaque to this module
  std::vector<CellId> removed;
  std::vector<Cell> added;
  bool operator==(const RowChange&) const = default;
};

/// Removes all cells that the clock covers from all rows whose key has this prefix. Used for DEL of a
/// collection, FLUSHDB, FLUSHALL and trims. The clock is the coordinator's clock just before the event, so
/// cells that the coordinator had not seen stay.
struct ScopeRemoval {
  std::string prefix;
  SlotClock covered;
  /// If not empty, the scope ends before this row key, which begins with the prefix.
  std::string end = {};
  /// For a scope with an end: how many of its rows the coordinator had stored. Replicas take this only as
  /// an estimate, to choose the cheaper way to remove them.
  uint64_t rows = 0;
  /// The keys of rows that stay, sorted and without the prefix. Only for a scope without an end.
  std::vector<std::string> spared = {};

  bool is_whole() const { return end.empty() && spared.empty(); }
  /// How many changes of rows it counts as, when an event is divided into slices.
  size_t steps() const { return 1 + spared.size() + std::min<uint64_t>(rows, UINT32_MAX); }
  /// Also true for spared rows.
  bool Spans(std::string_view row_key) const {
    return row_key.starts_with(prefix) && (end.empty() || row_key < end);
  }
  bool Contains(std::string_view row_key) const {
    return Spans(row_key) && !std::binary_search(spared.begin(), spared.end(), row_key.substr(prefix.size()));
  }
  bool operator==(const ScopeRemoval&) const = default;
};

/// The changes that one command made. A replica applies an event completely or not at all, and the events of
/// one actor in order.
struct Event {
  SlotId slot = 0;
  Dot dot;
  HybridTime hlc = 0;
  std::vector<ScopeRemoval> scopes;
  std::vector<RowChange> changes;
  bool operator==(const Event&) const = default;
};

/// An event's bytes. The coordinator encodes an event once; batches, backlogs, links and hints
/// share the bytes.
struct EncodedEvent {
  SlotId slot = 0;
  Dot dot;
  std::string bytes;
};
using EventPtr = std::shared_ptr<const EncodedEvent>;

/// Decodes the scopes and then the changes of an event one by one, so that a large event need not be in
/// memory twice. The bytes must outlive the reader.
class EventReader {
 public:
  /// Sets the slot, the dot and the time of *event.
  EventReader(std::string_view bytes, Event* event);

  bool is_at_end() const { return (scopes_left_ == 0 && changes_left_ == 0) || !ok(); }
  /// 0 while scopes are left.
  size_t changes_left() const { return changes_left_; }
  size_t bytes_left() const { return in_.remaining(); }
  /// Returns nothing after the last scope, and at malformed bytes.
  std::optional<ScopeRemoval> NextScope();
  /// Overwrites *change and reuses its memory. Returns false if no change is next, and at malformed bytes.
  bool Next(RowChange* change);
  /// Reads up to count_max changes, and stops early after bytes_max.
  std::vector<RowChange> NextChanges(size_t count_max, size_t bytes_max);
  bool ok() const { return in_.ok(); }
  /// Whether the whole event has been read, and is well-formed.
  bool done() const { return is_at_end() && in_.done(); }

 private:
  Decoder in_;
  size_t scopes_left_ = 0;
  size_t changes_left_ = 0;
};

/// The first changes of a large event, for EncodeLargeEvent.
struct EncodedChanges {
  size_t count = 0;
  std::vector<std::string> pieces;

  void Append(const RowChange& change);
};

std::string EncodeEvent(const Event& event);
/// The same bytes, as if the event also had the `first` changes. Other events may be encoded while it pauses.
std::string EncodeLargeEvent(const Event& event, const AfterPiece& after_step, EncodedChanges first = {});
EventPtr MakeEventPtr(const Event& event);
/// Overwrites *event and reuses its memory. Returns false if the bytes are malformed: the peer that sent them
/// is broken or hostile, and *event is unspecified.
[[nodiscard]] bool DecodeEvent(std::string_view bytes, Event* event);
/// The key of the first row that the event changes. Empty if the event has scopes, changes no row,
/// or is malformed.
std::string_view FirstRowKeyOf(const EncodedEvent& event);
bool HasScopes(std::string_view event_bytes);
/// The event's changes and the steps of its scopes. May stop counting at `enough`.
size_t CountSteps(const Event& event, size_t enough);
size_t CountSteps(const EncodedEvent& event, size_t enough);
/// Decodes only the slot and the dot. Returns nullptr if these are malformed.
EventPtr EventPtrFromBytes(std::string_view bytes);

}  // namespace orrery::causality
