#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/causality/event.h"
#include "orrery/storage/row_store.h"
#include "replication/replica/index_ahead.h"
#include "replication/replica/scope_walk.h"
#include "replication/replica/slice_sizes.h"

namespace orrery::replication {

/// How far a scope is applied.
struct ScopeProgress {
  std::string done_to;  ///< a row key; empty at first
  std::optional<ScopeWalk> walk;
};

/// An event that needs slices, with its copy in the store. The copy is written a piece at a time, and has no
/// effect until the slot's state says so. A slot has at most one. Owned by the SlotReplica.
class StoredEvent {
 public:
  /// Follows the slot in the keys of the pieces, in Table::kSlots.
  static constexpr char kMark = 'e';

  /// The store must outlive this object.
  StoredEvent(causality::EventPtr encoded, storage::RowStore* store);
  /// Reads the copy after a start. Returns null if it is missing or cannot be read.
  static std::unique_ptr<StoredEvent> Load(SlotId slot, storage::RowStore* store);

  /// Checks and stores the next piece, if there is one. Returns whether the end is reached.
  bool StoreNextPiece(const SliceSizes& sizes);
  void DeletePieces();

  const causality::EventPtr& encoded() const { return encoded_; }
  /// These need the end to be reached.
  bool is_well_formed() const { return unstored_.done(); }
  /// The prefixes of the keys that the slices will change.
  const std::deque<std::string>& key_prefixes() const { return key_prefixes_; }
  /// What concerns more than these keys: commit records, on which pruning relies, and flushes.
  const causality::Event& urgent() const { return urgent_; }

  /// The steps after those that are done. kCorruption: they do not decode.
  Result<causality::Event> NextSlice(const SliceSizes& sizes);
  /// Leaves all but the first changes of that slice to the next one.
  void Shorten(causality::Event* slice, size_t changes);
  /// How many scopes of that slice are applied, and how far the next one is.
  size_t scopes_done() const { return scopes_done_; }
  ScopeProgress& progress() { return progress_; }
  void EndScope();
  /// Marks the last result of NextSlice as done. Returns whether that was all.
  bool EndSlice();

  /// Begins a stretch with the next change. No slice passes the end of a stretch. REQUIRES: no scope is left.
  void BeginIndexAhead() { index_ahead_.emplace(done_); }
  /// REQUIRES: none of its edits was made.
  void DropIndexAhead() { index_ahead_.reset(); }
  /// Null outside of a stretch.
  IndexAhead* index_ahead() { return index_ahead_ ? &*index_ahead_ : nullptr; }
  bool has_scopes_left() const { return !done_.is_at_end() && done_.changes_left() == 0; }

 private:
  /// Returns how many steps it has read. change: reused memory.
  size_t CheckNext(causality::RowChange* change);
  void NoteKeyOf(std::string_view row_key);

  const causality::EventPtr encoded_;
  storage::RowStore& store_;
  causality::Event urgent_;
  std::deque<std::string> key_prefixes_;  // a vector would move them all in one step
  causality::EventReader unstored_;
  uint64_t pieces_ = 0;
  causality::EventReader done_;
  causality::EventReader after_slice_;
  size_t scopes_done_ = 0;
  ScopeProgress progress_;
  std::optional<IndexAhead> index_ahead_;
};

}  // namespace orrery::replication
