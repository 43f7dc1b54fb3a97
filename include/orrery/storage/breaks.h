#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace orrery::storage {

/// Lets a long command pause between its rows, so that its loop can serve other slots.
///
/// The command's slot does not change during a break. But the store commits, and forgets what it likes. So a
/// command must have no cursor, view or open entry of the store when it takes one.
class Breaks {
 public:
  virtual ~Breaks() = default;

  /// Returns whether a break is due. Never, unless the running command can pause.
  bool CountRow() {
    ++rows_counted_;
    return rows_left_ == 0 || --rows_left_ == 0;
  }
  /// Of all commands so far.
  size_t rows_counted() const { return rows_counted_; }
  size_t bytes_counted() const { return bytes_counted_; }
  /// A large row takes as long as many usual ones. This only brings the next break nearer.
  void CountBytes(size_t bytes) {
    rows_left_ -= std::min(rows_left_, bytes / kBytesPerRow);
    bytes_ += bytes;
    bytes_counted_ += bytes;
  }
  /// A lookup counts as four rows, because the command usually goes on to change that row.
  void CountLookup(std::string_view row_key) {
    rows_left_ -= std::min(rows_left_, kRowsPerLookup - 1 + row_key.size() / kBytesPerRow);
  }
  bool can_pause() const { return rows_left_ < kNever / 2; }
  /// Until the next break.
  size_t rows_left() const { return rows_left_; }
  /// Returns in a later turn. REQUIRES: can_pause().
  virtual void Take() = 0;
  /// For a loop over rows that does not use the store.
  void AfterRow(size_t bytes = 0) {
    CountBytes(bytes);
    if (CountRow()) Take();
  }

  /// Call this before you open a large string, whose zeros are work but no rows. If it returns false, the
  /// command has failed, and the string must seem empty.
  virtual bool AdmitLargeString() { return true; }

  /// Says that the command is a script that may never end. The requests that wait for its slot get this
  /// error, unless it is empty. REQUIRES: the error outlives the command.
  virtual void Overstay(std::string_view /*waiter_error*/) {}
  /// Whether such a script must give up.
  virtual bool IsRecalled() const { return true; }

 protected:
  static constexpr size_t kNever = SIZE_MAX;
  static constexpr size_t kBytesPerRow = 1024;
  static constexpr size_t kRowsPerLookup = 4;
  size_t rows_left_ = kNever;
  size_t bytes_ = 0;

 private:
  size_t rows_counted_ = 0;
  size_t bytes_counted_ = 0;
};

}  // namespace orrery::storage
