#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/storage/row_store.h"
#include "storage/batch/pending_batch.h"
#include "storage/memory_database.h"

namespace orrery::storage {

/// Sorted tables that keep several versions of each key. Commits are numbered 1, 2, 3 and so on. The points
/// of interest are the newest commit, all snapshots, and all commits to which a crash could go back. A
/// version is kept as long as it can be seen from one of them. Each version is pruned only once, when the
/// oldest point of interest has passed it, so the cost of a commit does not grow with the database.
class MemoryTables {
 public:
  using CommitNumber = uint64_t;

  /// The value that a commit gave to a key.
  struct Version {
    CommitNumber commit = 0;
    std::string value;
    bool deleted = false;
    bool corrupt = false;
    bool skipped = false;  // by cursors
  };
  struct History {
    Version newest;
    std::vector<Version> older;  // oldest first; mostly empty

    /// The version that was current after this commit, or null if the key did not exist.
    const Version* At(CommitNumber commit) const;
  };
  using Keys = std::map<std::string, History, std::less<>>;

  CommitNumber newest() const { return newest_; }
  CommitNumber synced() const { return synced_; }

  void Apply(const PendingBatch& batch);
  /// From now on, commits up to this one can no longer be lost.
  void MarkSynced(CommitNumber commit);
  /// Undoes all later commits. REQUIRES: synced() <= commit, and no snapshot is open.
  void GoBackTo(CommitNumber commit);

  /// Keeps the versions that are current now, until CloseSnapshot.
  CommitNumber OpenSnapshot();
  void CloseSnapshot(CommitNumber commit);

  const Version* Find(Table table, std::string_view key, CommitNumber at) const;
  /// The keys of the table. Some may not exist at every commit: see History::At.
  const Keys& keys(Table table) const { return tables_[static_cast<size_t>(table)]; }

  /// REQUIRES: the key exists.
  Version& Newest(Table table, std::string_view key);
  void StopSkipping();
  MemoryDatabase::Image CopyAt(CommitNumber at) const;
  void Replace(const MemoryDatabase::Image& image);

 private:
  struct Touched {
    Table table;
    Keys::iterator key;
  };
  /// The keys that a commit has changed. Kept as long as there is an earlier point of interest.
  struct CommitRecord {
    CommitNumber commit = 0;
    std::vector<Touched> touched;
  };

  void ApplyPrefixes(const PendingBatch& batch, Table table, CommitRecord* record);
  void AddVersion(Table table, Keys::iterator key, Version version, CommitRecord* record);
  void UndoNewest(const Touched& touched, CommitNumber commit);
  CommitNumber OldestOfInterest() const;
  void Prune();
  void PruneKey(const Touched& touched, CommitNumber commit);

  std::array<Keys, kTableCount> tables_;
  std::deque<CommitRecord> records_;
  std::multiset<CommitNumber> snapshots_;
  CommitNumber newest_ = 0;
  CommitNumber synced_ = 0;
};

}  // namespace orrery::storage
