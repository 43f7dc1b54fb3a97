#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/node_id.h"
#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/causality/dot.h"
#include "orrery/storage/row_store.h"

namespace orrery::storage {

/// An event that is kept for an absent home (hinted handoff: DeCandia et al., "Dynamo", section 4.6).
struct Hint {
  NodeId home;
  SlotId slot = 0;
  causality::Dot dot;
  std::string_view event;  ///< the encoded event; opaque to this class
};

/// Iterates over hints in the order of home, slot, actor and counter. As with storage::Cursor, the hint is
/// valid until Next(). If status() is not Ok at the end, there may be more hints.
class HintCursor {
 public:
  bool Valid() const { return valid_; }
  /// REQUIRES: Valid(), here and for Next().
  const Hint& hint() const { return hint_; }
  void Next();
  Status status() const;

 private:
  friend class HintStore;
  using OwnsSlot = std::function<bool(SlotId)>;
  HintCursor(std::unique_ptr<Cursor> cursor, const OwnsSlot& owns_slot);
  void Settle();

  std::unique_ptr<Cursor> cursor_;
  OwnsSlot owns_slot_;
  Hint hint_;
  bool valid_ = false;
  bool malformed_ = false;
};

/// The hints of one shard's slots in Table::kHints, and their totals. Hints stay until Remove() is called.
/// When the limit is reached, Add() fails instead of dropping old hints, because that could lose an
/// acknowledged write.
///
/// Changes go into the row store's pending batch, which commits them together with the rest of the turn.
/// After a failed Commit, the totals no longer match the store.
///
/// Owned by the shard and used on its loop's thread. Errors are those of the row store, and kFull.
class HintStore {
 public:
  struct Options {
    /// The limit for all keys and events together.
    uint64_t bytes_max = uint64_t{1} << 30;
    /// Whether a slot belongs to this shard. Hints for other slots are ignored. Empty: all slots belong to
    /// it.
    std::function<bool(SlotId)> owns_slot;
  };
  struct Totals {
    uint64_t count = 0;
    uint64_t bytes = 0;
  };
  /// The hints for one home that are events of one actor in one slot.
  struct Range {
    causality::Actor actor;
    uint64_t first = 0;
    uint64_t last = 0;
    uint64_t count = 0;
    uint64_t bytes = 0;

    bool has_gaps() const { return count != last - first + 1; }
  };

  /// Computes the totals, which takes one walk over the table. The row store must outlive the hint store.
  static Result<std::unique_ptr<HintStore>> Open(RowStore* store, Options options);
  /// Computes the totals again.
  Status Rebuild();

  /// Stores an event for the home. Does nothing if the home has a hint with this dot already, because equal
  /// dots mean equal events.
  Status Add(NodeId home, SlotId slot, const causality::Dot& dot, std::string_view event);
  /// The same, but ignores the limit. For an event that this node has made and that no other
  /// node may have yet.
  Status AddOwn(NodeId home, SlotId slot, const causality::Dot& dot, std::string_view event);
  bool full() const { return bytes_ >= options_.bytes_max; }
  /// Removes the hints of the dot's actor, up to and including the dot. If later ones must stay, it removes
  /// only a few thousand, so that the call is short.
  Status Remove(NodeId home, SlotId slot, const causality::Dot& up_to);

  HintCursor Scan(NodeId home) const;
  HintCursor Scan(NodeId home, SlotId slot) const;
  /// The hints of the dot's actor, from the dot on.
  HintCursor Scan(NodeId home, SlotId slot, const causality::Dot& from) const;

  // The functions below read only from memory.

  /// Homes without hints do not appear.
  const std::map<NodeId, Totals>& totals() const { return totals_; }
  uint64_t bytes() const { return bytes_; }
  /// The slots with hints for the home, in ascending order.
  std::vector<SlotId> Slots(NodeId home) const;
  std::vector<Range> Ranges(NodeId home, SlotId slot) const;
  std::optional<Range> FindRange(NodeId home, SlotId slot, const causality::Actor& actor) const;

 private:
  struct Stream {
    NodeId home;
    SlotId slot = 0;
    causality::Actor actor;

    auto operator<=>(const Stream&) const = default;
  };
  using RangeMap = std::map<Stream, Range>;

  HintStore(RowStore* store, Options options) : store_(store), options_(std::move(options)) {}
  Status Keep(const Stream& stream, uint64_t counter, std::string_view event, uint64_t bytes_max);
  void Count(const Stream& stream, uint64_t counter, uint64_t bytes);
  void Discount(const Stream& stream, uint64_t count, uint64_t bytes);
  Status RemoveFirst(RangeMap::iterator range, uint64_t up_to);

  RowStore* const store_;
  const Options options_;
  RangeMap ranges_;
  std::map<NodeId, Totals> totals_;
  uint64_t bytes_ = 0;
};

}  // namespace orrery::storage
