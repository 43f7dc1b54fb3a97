#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/causal_context.h"
#include "orrery/types/key_view.h"

namespace orrery::types {

/// What happens to a key's expiry when its value is written.
struct Lifetime {
  enum class Kind : uint8_t { kForever, kKeep, kUntil };
  Kind kind = Kind::kForever;
  uint64_t deadline_ms = 0;

  static Lifetime Forever() { return {}; }
  static Lifetime Keep() { return {Kind::kKeep, 0}; }
  static Lifetime Until(uint64_t deadline_ms) { return {Kind::kUntil, deadline_ms}; }
};

/// A string key inside one command's transaction. Maps the reads and writes of plain commands to a row of
/// cells. The value is the newest Value cell, plus the row's Increment cells if it is an integer
/// (docs/internals/data-model.md).
class StringKey : public KeyView {
 public:
  using KeyView::KeyView;

  /// What GET returns. The result points into the row, or into *scratch if increments apply, and is valid
  /// until either changes. REQUIRES: exists().
  std::string_view Show(std::string* scratch) const;
  std::string Value() const;
  size_t Length() const;
  /// The visible value as an integer; 0 if absent, nullopt if it is not an integer.
  std::optional<int64_t> AsInteger() const;

  /// Replaces every cell that this coordinator sees.
  void Set(std::string_view value, const Lifetime& lifetime);
  /// REQUIRES: AsInteger() and no overflow.
  void Increment(int64_t delta);

  /// The Dynamo view: all siblings, newest first. The newest one includes the increments.
  std::vector<std::string> Siblings() const;
  /// Dots of all live cells and what their writers had seen: DGET's context.
  CausalContext Context() const;
  /// Replaces only the cells that the context covers. The returned context covers the new value and the clock
  /// of `seen`, but never an unread sibling.
  CausalContext Put(std::string_view value, const CausalContext& seen, std::optional<uint64_t> deadline_ms);
  /// Removes the cells that the context covers, and returns their count.
  size_t RemoveCovered(const CausalContext& seen);

 private:
  CausalContext ClampToClock(const CausalContext& seen) const;
};

/// Removes exactly the contents of `seen`, an earlier copy of the row. Cells and increments added since then
/// remain. RENAME across slots needs this, because its source may be written between the read and the
/// removal. Returns whether it removed anything.
bool RemoveSeen(storage::Transaction* transaction, std::string_view row_key, const causality::Row& seen);

}  // namespace orrery::types
