#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "orrery/base/slot.h"
#include "orrery/storage/row_store.h"

namespace orrery::replication {

/// The sums over the SlotBytes of a loop.
struct ByteTotals {
  uint64_t bytes = 0;
  uint64_t grown = 0;          ///< all bytes that changes of rows have added
  uint64_t counted = 0;        ///< what walks have added to `bytes`, modulo 2^64
  std::set<SlotId> uncounted;  ///< the slots whose figure is an estimate
};

/// The logical bytes of one slot's rows (storage::LogicalBytes), for eviction. Changes of rows keep the
/// figure exact. It is an estimate if the slot had rows before counting began, or has lost a large collection
/// without reading it. A walk in steps then makes it exact again. Owned by the SlotReplica.
class SlotBytes {
 public:
  /// The store and the totals must outlive this object.
  SlotBytes(SlotId slot, const storage::RowStore* store, ByteTotals* totals, uint64_t bytes, bool is_exact);
  SlotBytes(const SlotBytes&) = delete;
  SlotBytes& operator=(const SlotBytes&) = delete;
  ~SlotBytes() { OnAllErased(); }

  /// before, after: the row's logical bytes.
  void OnRowChange(std::string_view row_key, uint64_t before, uint64_t after);
  /// Call this while the store still has the rows with the prefix.
  void BeforeErasing(std::string_view prefix, uint64_t rows);
  void OnAllErased();

  /// Takes the next steps of the walk, and subtracts their cost from *budget_bytes. rows: how many the slot
  /// has. REQUIRES: !is_exact().
  void CountOn(uint64_t rows, uint64_t* budget_bytes);

  uint64_t bytes() const { return bytes_; }
  bool is_exact() const { return !walk_; }

 private:
  /// The exact bytes of the rows before `next`.
  struct Walk {
    std::string next;
    uint64_t bytes = 0;
    uint64_t rows = 0;
  };

  void Set(uint64_t bytes);
  void SetByWalk(uint64_t bytes);
  void BeginWalk();

  const SlotId slot_;
  const storage::RowStore& store_;
  ByteTotals& totals_;
  uint64_t bytes_ = 0;
  std::optional<Walk> walk_;
};

}  // namespace orrery::replication
