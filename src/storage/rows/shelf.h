#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/storage/touched_row.h"

namespace orrery::storage {

/// The changed rows that a large command has left behind, encoded and sorted by row key. A small row takes
/// much less memory here than as a TouchedRow. Rows come only at the two ends, and never change here. Owned
/// by the Transaction.
class Shelf {
 public:
  /// Whether the row is small enough, and the command has gone on to `next_key` away from all rows here.
  bool Takes(std::string_view row_key, const TouchedRow& row, std::string_view next_key) const;
  /// REQUIRES: it takes the row, and that differs.
  void Add(std::string_view row_key, const TouchedRow& row);
  void RemoveFirst() { records_.pop_front(); }

  size_t size() const { return records_.size(); }
  /// The index of the first row whose key is not less than this one.
  size_t LowerBound(std::string_view row_key) const;
  /// The view lasts as long as this object.
  std::string_view KeyAt(size_t index) const { return KeyOf(records_[index]); }
  /// Overwrites *row and reuses its memory.
  void Read(size_t index, TouchedRow* row) const;

 private:
  static std::string_view KeyOf(std::string_view record);

  std::deque<std::string_view> records_;
  std::vector<std::string> pieces_;  // with the bytes of the records; none grows beyond its capacity
  std::string record_, row_;         // reused memory
};

/// Walks over the rows under a prefix that a Transaction has touched, in order. A row that has come back from
/// the shelf counts in place of its copy there.
class OwnRowCursor {
 public:
  /// shelf: may be null. All arguments must outlive the cursor.
  OwnRowCursor(const TouchedRows& touched, const Shelf* shelf, std::string_view prefix, std::string_view from)
      : touched_(touched),
        shelf_(shelf),
        prefix_(prefix),
        next_touched_(touched.lower_bound(from)),
        next_shelved_(shelf != nullptr ? shelf->LowerBound(from) : 0) {
    Next();
  }

  bool Valid() const { return row_ != nullptr; }
  std::string_view key() const { return key_; }
  const TouchedRow& touched() const { return *row_; }
  void Next() {
    const bool has_touched = next_touched_ != touched_.end();
    if (shelf_ != nullptr && TryNextShelved()) return;
    key_ = has_touched ? std::string_view(next_touched_->first) : std::string_view();
    row_ = has_touched && key_.starts_with(prefix_) ? &next_touched_++->second : nullptr;
  }

 private:
  bool TryNextShelved();

  const TouchedRows& touched_;
  const Shelf* const shelf_;
  const std::string_view prefix_;
  TouchedRows::const_iterator next_touched_;
  size_t next_shelved_;
  std::string_view key_;
  const TouchedRow* row_ = nullptr;
  TouchedRow decoded_;
};

}  // namespace orrery::storage
