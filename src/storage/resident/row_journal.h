#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/storage/resident_store.h"

namespace orrery::storage::resident {

/// One change in a record of the journal.
struct Change {
  /// These numbers are stored.
  enum class Kind : uint8_t {
    kPut = 1,
    kPatch = 2,  ///< `value` replaces all but the ends of the value that earlier changes have made
    kDelete = 3,
    kStored = 4,        ///< the same commit has written the key itself, so earlier changes are void
    kRangeDeleted = 5,  ///< the same for all keys that begin with `key` and sort before `value`, if given
  };
  Kind kind;
  Table table;
  std::string_view key;
  std::string_view value = {};
  size_t kept_front = 0;  ///< for kPatch
  size_t kept_back = 0;
};

/// The smaller of the two changes that turn `before` into `after`: a kPut or a kPatch.
Change Difference(Table table, std::string_view key, std::string_view before, std::string_view after);

/// The changes of one loop that its tables on disk may lack: one record of Table::kJournal per commit
/// (docs/internals/storage.md). Records are deleted oldest first.
class RowJournal {
 public:
  struct Record {
    uint64_t number = 0;
    size_t bytes = 0;
    std::vector<SlotId> slots;  ///< in which it has made entries dirty
  };

  RowJournal(RowStore* disk, JournalId id);

  /// Reads the stored records, and calls apply for each change. Meanwhile, open() is the change's record.
  /// kCorruption: some records are missing or unreadable; the others were applied.
  [[nodiscard]] Status Replay(const std::function<void(const Change&)>& apply);

  /// The record of the next commit.
  Record& open() { return open_; }
  size_t open_bytes() const { return changes_.size(); }
  void Add(const Change& change);
  /// Puts the open record into the disk's pending batch, unless it is empty.
  void Close();

  /// The closed records, oldest first.
  const std::deque<Record>& records() const { return records_; }
  size_t bytes() const { return bytes_; }
  /// REQUIRES: the disk's tables have all changes of the oldest record, or get them in the same commit.
  void DeleteOldest();

 private:
  std::string KeyOf(uint64_t number) const;
  void Keep(size_t bytes);
  void PutStart();

  RowStore& disk_;
  const std::string prefix_;
  const std::string start_key_;  // its value is the number of the oldest record
  bool has_start_ = false;
  Record open_;
  std::string changes_;
  std::deque<Record> records_;
  size_t bytes_ = 0;
};

}  // namespace orrery::storage::resident
