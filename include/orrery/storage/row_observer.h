#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "orrery/base/packed_strings.h"
#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/causality/row.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/row_store.h"

namespace orrery::storage {

/// A change of a row that is about to be put into the batch. A row that does not exist is empty.
struct ObservedChange {
  SlotId slot = 0;
  std::string_view row_key;
  const causality::Row& before;
  const causality::Row& after;
  /// The change of the slot's digest, modulo 2^64.
  uint64_t digest_change = 0;
  /// False only if the slot has no rows of collections, before the change or after it. Each key then consists
  /// of a single string row.
  bool slot_has_collections = true;
  /// If the row IsWorthIndexingAhead, the edits of this change are made already.
  bool is_indexed_ahead = false;
};

/// The number of rows in a range, and their part of the slot's digest.
struct RowTotals {
  uint64_t rows = 0;
  uint64_t digest = 0;

  /// Adds a row with this RowHash.
  void Add(uint64_t hash) {
    ++rows;
    digest += hash;
  }
  bool operator==(const RowTotals&) const = default;
};

/// What a walk must find (checked_cursor.h).
struct ExpectedRows {
  uint64_t rows = 0;
  std::optional<uint64_t> digest = std::nullopt;
};

/// The blocked requests that a change of a row concerns.
struct Audience {
  enum class Kind : uint8_t {
    kNobody,
    kPart,    ///< those that wait for this part of the key, such as a consumer group
    kKey,     ///< all that wait for the key
    kAtOnce,  ///< the same, and readers must get a new cell before the next command can remove it
  };
  Kind kind = Kind::kKey;
  std::string_view part = {};
};

/// Derived entries that an observer keeps decoded during a turn, so that many changes cost one write. The
/// store lacks these changes until Write. Only `types` reads such entries, and it reads them through this
/// object.
class DeferredEntries {
 public:
  virtual ~DeferredEntries() = default;
  /// Drops all entries without writing them. From now on, writes to this store are put off.
  virtual void DeferFor(RowStore* store) = 0;
  /// Puts the changes into the pending batch. Call this before each commit of that store.
  virtual void Write() = 0;
  /// Writes to an overlay (RowStore::is_overlay) are put off, too. Call this before you change its derived
  /// tables yourself, and before it ends.
  virtual void Close(const RowStore& overlay) = 0;
};

/// Keeps the derived tables (kCounts, kExpiry, kIndex) up to date. These are never replicated.
///
/// The observer is called for every change of a row, whether it comes from a local event, a replicated event
/// or a merge, and before the row is put into the same batch. One kind of change may be left out: a
/// string's only value is replaced by another one. Derived tables do not change then.
///
/// The derived tables must depend only on the rows and on each other, never on clocks, so that they can be
/// rebuilt. Called on the slot's loop. kCorruption means that a derived entry cannot be read.
class RowObserver {
 public:
  virtual ~RowObserver() = default;
  /// The store still has the row `before`.
  [[nodiscard]] virtual Status OnRowChange(const ObservedChange& change, RowStore* store) = 0;
  /// These two may enclose the calls of OnRowChange for one event. The observer may then put off its writes
  /// until EndEvent. REQUIRES: nothing else reads the derived tables or calls the observer in between.
  virtual void BeginEvent() {}
  virtual void EndEvent(RowStore* /*store*/) {}
  /// nullptr if the observer never puts off a write beyond EndEvent.
  virtual DeferredEntries* deferred() { return nullptr; }
  /// All elements of one type of a key are about to be removed without being read. The store still
  /// has them. Returns their totals. If these are unknown, returns nullopt, and OnRowChange must be
  /// called for each row.
  virtual Result<std::optional<RowTotals>> OnElementsRemoved(SlotId /*slot*/, std::string_view /*key_prefix*/,
                                                             RowTag /*tag*/, RowStore* /*store*/) {
    return std::optional<RowTotals>();
  }
  /// Takes the place of OnRowChange for the kind of change that may be left out.
  virtual void OnValueReplaced(SlotId /*slot*/, std::string_view /*row_key*/) {}
  /// The slot, or one of its databases, is about to be emptied.
  virtual void OnFlush(SlotId /*slot*/) {}
  /// All rows and derived entries of the slot are removed, without calls of OnRowChange.
  virtual void OnSlotErased(SlotId /*slot*/) {}
  /// Whether the derived tables prove that the row does not exist, so that it need not be read.
  virtual bool IsKnownAbsent(SlotId /*slot*/, std::string_view /*row_key*/, const RowStore& /*store*/) const {
    return false;
  }
  virtual Audience AudienceOf(std::string_view /*row_key*/) const { return {}; }
  /// Whether reads of the key are slow while the derived tables lack a change of this row.
  virtual bool IsSlowUntilIndexed(std::string_view /*row_key*/) const { return false; }

  // A large event has its changes in the order of their rows, and may thus edit an index at random places. It
  // is much faster to sort these edits and to make them first. Until the rows follow, nothing may read the
  // index.

  virtual bool IsWorthIndexingAhead(std::string_view /*row_key*/) const { return false; }
  /// Appends the edits for a change of such a row. As byte strings, they sort in the order of the index.
  virtual void ListIndexEdits(std::string_view /*row_key*/, const causality::Row& /*before*/,
                              const causality::Row& /*after*/, PackedStrings* /*edits*/) {}
  /// It does no harm if an edit is made again, here or by OnRowChange. REQUIRES: BeginEvent was called.
  [[nodiscard]] virtual Status EditIndex(SlotId /*slot*/, std::string_view /*edit*/, RowStore* /*store*/) {
    return Status::Ok();
  }

  /// The number of keys in one database of a slot, or nullopt if it is unknown.
  virtual std::optional<uint64_t> CountKeys(SlotId /*slot*/, uint8_t /*db*/,
                                            const RowStore& /*store*/) const {
    return std::nullopt;
  }
  /// The stored rows whose keys begin with `prefix` and are not less than `prefix + from`. nullopt if no
  /// totals are kept for this range.
  virtual Result<std::optional<ExpectedRows>> RowsOfWalk(SlotId /*slot*/, std::string_view /*prefix*/,
                                                         std::string_view /*from*/,
                                                         const RowStore& /*store*/) const {
    return std::optional<ExpectedRows>();
  }
};

}  // namespace orrery::storage
