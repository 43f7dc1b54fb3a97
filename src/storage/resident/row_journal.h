#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "orrery/storage/resident_store.h"
#include "storage/resident/patches.h"

namespace orrery::storage::resident {

/// One change in a record of the journal.
struct Change {
  /// These numbers are stored.
  enum class Kind : uint8_t {
    kPut = 1,
    kPatch = 2,  ///< `patch` applies to the value that earlier changes have made
    kDelete = 3,
    kStored = 4,        ///< the same commit has written the key itself, so earlier changes are void
    kRangeDeleted = 5,  ///< the same for all keys that begin with `key` and sort before `value`, if given
    kEdit = 6,          ///< `value` is from EditBetween. The table may have the value that it applies to.
  };
  Kind kind;
  Table table;
  std::string_view key;
  std::string_view value = {};
  Patch patch = {};
};

/// The changes of one loop that its tables on disk may lack: one record of Table::kJournal per commit
/// (docs/internals/storage.md). A record is *needed* until the tables have its changes. It is then
/// *released*, and may be deleted. Both happen oldest first.
class RowJournal {
 public:
  struct Record {
    uint64_t number = 0;
    size_t stored_bytes = 0;
    size_t bytes = 0;    ///< for the limits: the stored ones, and what its edits count for
    size_t entries = 0;  ///< that it has made dirty; see WeightOf
  };

  RowJournal(RowStore* disk, JournalId id);

  /// Reads the stored records, and calls apply for each change. Meanwhile, open() is the change's record.
  /// kCorruption: some records are missing or unreadable; the others were applied.
  [[nodiscard]] Status Replay(const std::function<void(const Change&)>& apply);
  /// During Replay: calls visit for the changes of the current record and all later ones, as far as they can
  /// be read.
  void LookAhead(const std::function<void(const Change&)>& visit) const;

  /// The record of the next commit.
  Record& open() { return open_; }
  size_t open_bytes() const { return size_ + open_.bytes; }
  void Add(const Change& change);
  /// Adds a kPut, or patches if they are smaller. REQUIRES: the journal has `before` as the key's value.
  void AddDifference(const Change& put, std::string_view before);
  /// Puts the open record into the disk's pending batch, unless it is empty.
  void Close();

  /// Of all closed records. See Record::bytes.
  size_t bytes() const { return needed_bytes_ + released_bytes_; }
  size_t needed_bytes() const { return needed_bytes_; }
  /// Oldest first.
  const std::deque<Record>& needed() const { return needed_; }
  bool has_released() const { return !released_.empty(); }
  /// REQUIRES: the disk's tables have all changes of the records before this number, or get them in the same
  /// commit.
  void ReleaseBefore(uint64_t number);
  /// Deletes released records, until they have at least this size or none is left.
  void DeleteReleased(size_t bytes);

 private:
  std::string KeyOf(uint64_t number) const;
  void Keep(size_t stored_bytes);
  void PutStart();

  RowStore& disk_;
  const std::string prefix_;
  const std::string start_key_;  // its value is the number of the oldest record
  bool has_start_ = false;
  Record open_;
  std::string buffer_;  // begins with the open record
  size_t size_ = 0;
  std::deque<Record> needed_;
  std::deque<Record> released_;
  size_t needed_bytes_ = 0;
  size_t released_bytes_ = 0;
};

}  // namespace orrery::storage::resident
