#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <queue>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/packed_strings.h"
#include "orrery/causality/event.h"
#include "replication/replica/slice_sizes.h"

namespace orrery::replication {

/// The index edits for a stretch of an unfinished event's changes (RowObserver::IsWorthIndexingAhead). The
/// replica first lists them, a slice at a time, and then takes them in sorted order. In memory only: after a
/// restart, it lists them again. Owned by the StoredEvent.
class IndexAhead {
 public:
  /// changes: a reader at the start of the stretch.
  explicit IndexAhead(const causality::EventReader& changes) : unlisted_(changes) {}

  bool is_listing() const { return is_listing_; }
  /// Adds the next changes to the stretch, and returns them. REQUIRES: is_listing().
  std::vector<causality::RowChange> NextChanges(const SliceSizes& sizes);
  /// Takes the edits of these changes. The stretch ends if there are none, or if it has enough.
  void AddEdits(const PackedStrings& edits, const SliceSizes& sizes);
  /// How many changes of the event come after the stretch.
  size_t changes_after() const { return unlisted_.changes_left(); }

  bool has_edits() const { return !heads_.empty(); }
  /// Removes the least edit. The view lasts as long as this object. REQUIRES: has_edits().
  std::string_view TakeEdit();

 private:
  /// Sorts like the edit's text. The number decides most comparisons, which spares a cache miss.
  struct SortKey {
    uint64_t abbreviation = 0;
    std::string_view edit;
    auto operator<=>(const SortKey&) const = default;
  };
  /// The next edit of a run.
  struct Head {
    SortKey key;
    size_t run = 0;
    size_t position = 0;
    bool operator>(const Head& other) const { return key > other.key; }
  };

  SortKey SortKeyOf(std::string_view edit) const;

  causality::EventReader unlisted_;
  bool is_listing_ = true;
  size_t bytes_ = 0;
  std::string usual_prefix_;         // the key and tag of the first edit
  std::vector<PackedStrings> runs_;  // each is sorted
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads_;
};

}  // namespace orrery::replication
