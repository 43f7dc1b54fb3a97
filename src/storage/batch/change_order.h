#pragma once

#include <absl/container/btree_set.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/storage/row_store.h"
#include "storage/batch/rank.h"

namespace orrery::storage {

/// The last change of one key in a PendingBatch.
struct PendingChange {
  std::string key;
  std::string value;
  uint64_t hash = 0;
  size_t deleted_bytes = 0;   ///< the size of the deleted value; 0 if it is unknown
  mutable uint32_t note = 0;  ///< for the owner of the batch; it outlasts later changes of the key
  Table table = Table::kRows;
  bool deleted = false;
};

/// Changes of one table, sorted by key. A long script has millions. It does not own them.
class ChangeOrder {
  struct Item {
    Rank<uint64_t> rank() const { return key_rank; }
    std::string_view key() const { return change->key; }

    Rank<uint64_t> key_rank;
    PendingChange* change;
  };
  using Tree = absl::btree_set<Item, ByRankAndKey<Item, uint64_t>>;

 public:
  /// Passes the changes in order. It stays valid while the order changes, as long as change() keeps its key.
  class Walk {
   public:
    /// A walk that is at its end.
    Walk() = default;
    Walk(const ChangeOrder* order, std::string_view from);

    /// Null at the end.
    PendingChange* change() const { return change_; }
    void Next();

   private:
    void Settle();
    void Prefetch() const;

    const ChangeOrder* order_ = nullptr;
    Tree::const_iterator at_;
    uint64_t version_ = 0;  ///< of the order; if it has changed, at_ is invalid
    PendingChange* change_ = nullptr;
    size_t steps_ = 0;
  };

  size_t size() const { return tree_.size(); }
  /// Begins at the first change whose key is not less.
  Walk From(std::string_view key) const { return {this, key}; }

  /// Does nothing if it has the change.
  void Insert(PendingChange* change);
  /// Does nothing if it lacks the change.
  void Erase(const PendingChange& change);
  /// An empty end is no limit.
  void EraseRange(std::string_view begin, std::string_view end);
  void Clear();

 private:
  Tree::const_iterator Seek(const WantedKey<uint64_t>& wanted) const;

  Tree tree_;
  uint64_t version_ = 0;
};

}  // namespace orrery::storage
