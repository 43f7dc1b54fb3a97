#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/storage/row_key.h"

namespace orrery::storage {

struct DiskRead;

/// The tables of a node's store. Each maps byte strings to byte strings, sorted by key. In RocksDB, each
/// table is a column family.
enum class Table : uint8_t {
  kRows,     ///< slot, row key -> encoded causality::Row; replicated
  kSlots,    ///< slot -> its clock, voided set, digest and totals
  kHints,    ///< home, slot, actor, counter -> encoded event for an absent home
  kNode,     ///< the node's id, incarnation, membership and settings
  kCounts,   ///< derived: slot, database -> number of keys
  kExpiry,   ///< derived: slot, expiration time, row key -> nothing
  kIndex,    ///< derived: summaries and orders of collections, for example by score
  kJournal,  ///< loop, number -> changes of rows, derived entries and slots that their tables may lack
};
inline constexpr size_t kTableCount = 8;

/// The results of RowStore::HintFor for the rows of one command or event. The first 0 ends the list.
using RowHints = std::array<uint64_t, 4>;

/// For RowStore::ScanPart: the cursor never stops early.
inline constexpr size_t kAllSkips = SIZE_MAX;
/// The skips that take as long as reading this many rows, and at least one.
inline size_t SkipsLike(size_t rows) {
  return rows < kAllSkips / 2 ? 2 * rows + 1 : kAllSkips;
}

/// Iterates over a table in key order. It must not outlive the store or snapshot that has made it, and is
/// used on the same thread. key() and value() are valid until the cursor moves.
class Cursor {
 public:
  virtual ~Cursor() = default;
  virtual bool Valid() const = 0;
  /// REQUIRES: Valid(), here and for VisitRun, key() and value().
  virtual void Next() = 0;
  /// Moves forward by `count` entries, or to the end if fewer are left.
  virtual void Skip(uint64_t count) {
    for (; count > 0 && Valid(); --count) Next();
  }
  /// Calls visit for the current entry and moves on, unless it returns false. Does the same for as many
  /// further entries before `end` as are cheap to reach. An empty end is no limit. Returns how far it has
  /// moved.
  using Visitor = std::function<bool(std::string_view key, std::string_view value)>;
  virtual uint64_t VisitRun(std::string_view /*end*/, const Visitor& visit) {
    if (!visit(key(), value())) return 0;
    Next();
    return 1;
  }
  virtual std::string_view key() const = 0;
  virtual std::string_view value() const = 0;
  /// If a block cannot be read, the cursor becomes invalid and status() has the error. So check status() at
  /// the end: only Ok without a stop() means that there are no more keys.
  virtual Status status() const = 0;
  /// Only for RowStore::ScanPart. If the cursor has become invalid early, this is the key at which a new one
  /// must begin. It is greater than the key at which this one has begun.
  virtual const std::optional<std::string>& stop() const { return stop_; }
  /// The key at which a new cursor would go on. Nothing at the end, or after an error.
  std::optional<std::string_view> next_key() const {
    return Valid() ? std::optional(key()) : std::optional<std::string_view>(stop());
  }

 protected:
  std::optional<std::string> stop_;
};

/// The contents of a store at one instant. Must not outlive the store.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  virtual Result<std::optional<std::string>> Get(Table table, std::string_view key) const = 0;
  /// Iterates over the keys that begin with prefix and are >= from. REQUIRES: `from` is empty or
  /// begins with prefix.
  virtual std::unique_ptr<Cursor> Scan(Table table, std::string_view prefix,
                                       std::string_view from = {}) const = 0;
};

/// Where a commit is when Commit() returns (redis.conf: appendfsync).
enum class Durability : uint8_t {
  kMemory,  ///< handed to the operating system: survives kill -9, but not a power failure
  kDisk,    ///< on the disk
};

/// A transactional store with sorted tables and limited memory, for one shard. The store on disk uses
/// RocksDB. In simulations, it is a map that forgets unsynced commits in a crash. The same contract test runs
/// against both. A loop uses it through a ResidentStore.
///
/// Group commit: Put, Delete and DeletePrefix change only a pending batch, and Commit writes the whole batch
/// atomically. Reads of the same RowStore include the pending batch. The stores of other shards see the
/// changes only after the commit.
///
/// Threads: the store is owned by one loop and called on its thread. Several shards share one database, but
/// no two of them write the same keys.
///
/// Errors: kCorruption means that stored bytes cannot be read (never "not found"). If Commit returns kIoError
/// or kFull, nothing in the batch may be acknowledged. The batch is dropped, reads show what was committed
/// before it, and the store has failed: every further Commit returns the same error. If
/// the disk fails one shard's commit, the stores of all shards fail. Only opening the database again ends
/// that.
class RowStore {
 public:
  virtual ~RowStore() = default;

  /// The value, or nullopt if there is none. The view is valid until the next call of this store, even if
  /// that is a read. Calls of cursors do not matter.
  virtual Result<std::optional<std::string_view>> View(Table table, std::string_view key) const = 0;
  /// Like View, but returns a copy.
  Result<std::optional<std::string>> Get(Table table, std::string_view key) const;
  /// Prefetching, for callers that are about to use several keys. First get all hints. Then pass them to
  /// PrefetchKey, which loads the index entries into the CPU cache, and then to PrefetchRow.
  virtual uint64_t HintFor(Table /*table*/, std::string_view /*key*/) const { return 0; }
  /// The hint for both the string and the summary of a client's key.
  virtual uint64_t HintForKey(SlotId /*slot*/, uint8_t /*db*/, std::string_view /*key*/) const { return 0; }
  virtual void PrefetchKey(uint64_t /*hint*/) const {}
  virtual void PrefetchRow(uint64_t /*hint*/) const {}
  virtual void Put(Table table, std::string_view key, std::string_view value) = 0;
  /// Like Put, but takes over the value, so that a large one is not copied.
  virtual void PutOwned(Table table, std::string_view key, std::string value) { Put(table, key, value); }
  /// Like PutOwned, for one of many large values, which must not displace all others from memory.
  virtual void PutUncached(Table table, std::string_view key, std::string value) {
    PutOwned(table, key, std::move(value));
  }
  /// Puts a slot's own entry of kSlots, which changes with each of the slot's events. Once it was written in
  /// this way, it must not be put or deleted in another.
  virtual void PutSlotState(SlotId slot, std::string_view value) {
    Put(Table::kSlots, SlotPrefix(slot), value);
  }
  virtual void PrefetchSlotState(SlotId /*slot*/) const {}
  virtual void Delete(Table table, std::string_view key) = 0;
  /// Like Delete, if the caller knows the size of the stored value. That tells how much space is to be
  /// gained.
  virtual void DeleteOfSize(Table table, std::string_view key, size_t /*value_bytes*/) { Delete(table, key); }
  /// Deletes all keys that begin with prefix, including pending ones. If `end` is given, only those that sort
  /// before it. REQUIRES: `end` is empty or begins with prefix.
  virtual void DeletePrefix(Table table, std::string_view prefix, std::string_view end = {}) = 0;
  /// Like Snapshot::Scan, but includes pending changes. The cursor must not be used after the next change of
  /// the table or after Commit.
  std::unique_ptr<Cursor> Scan(Table table, std::string_view prefix, std::string_view from = {}) const {
    return ScanPart(table, prefix, from, kAllSkips);
  }
  /// Like Scan, for a caller that takes breaks. Millions of deleted keys may lie between two others, so the
  /// cursor may stop once it has skipped about skips_max in all (Cursor::stop). REQUIRES: skips_max > 0.
  virtual std::unique_ptr<Cursor> ScanPart(Table table, std::string_view prefix, std::string_view from,
                                           size_t skips_max) const = 0;

  /// Reading ahead, so that the loop need not wait for the disk. It never changes what other reads return.
  /// MayLack is cheap. If it is false, so are Lacks and LacksRun for the slot's rows and index.
  virtual bool MayLack(SlotId /*slot*/) const { return false; }
  /// If this and MayLack are false, each row of the slot is small enough to be copied at once.
  virtual bool MayHaveLargeRows(SlotId /*slot*/) const { return false; }
  /// Whether View would ask the disk, and ReadSoon can spare it that.
  virtual bool Lacks(Table /*table*/, std::string_view /*key*/) const { return false; }
  /// The same for the first steps of a Scan. REQUIRES: from >= prefix.
  virtual bool LacksRun(Table /*table*/, std::string_view /*prefix*/, std::string_view /*from*/,
                        size_t /*steps*/) const {
    return false;
  }
  /// Reads committed keys on another thread. The results have all commits before this call, and perhaps later
  /// ones. `done` runs like that of SyncSoon. REQUIRES: the caller keeps no cursor and no view of this store.
  using ReadsDone = std::function<void(std::vector<DiskRead>&&)>;
  virtual void ReadSoon(std::vector<DiskRead>&& reads, ReadsDone done) { done(std::move(reads)); }

  /// Says that the slot has no rows and no derived entries, so that they need not be looked for.
  virtual void NoteEmptySlot(SlotId /*slot*/) {}

  /// Whether the store will soon make all commits wait, unless the writers slow down.
  virtual bool IsBehind() const { return false; }

  /// Whether this is the view of a transaction's staged changes, on top of another store.
  virtual bool is_overlay() const { return false; }

  virtual bool HasPending() const = 0;
  /// kDisk also makes this store's earlier kMemory commits durable, even if nothing is pending.
  [[nodiscard]] virtual Status Commit(Durability durability) = 0;

  /// Starts to make all commits so far durable. `done` runs on the loop's thread, possibly before this
  /// returns, but never after the store is destroyed. After an error, the store has failed, as after a
  /// failed Commit.
  virtual void SyncSoon(std::function<void(Status)> done) = 0;

  /// A snapshot of everything that is committed now. If slots are given, it may show older rows of other
  /// slots. REQUIRES: !HasPending().
  virtual std::unique_ptr<Snapshot> TakeSnapshot(std::span<const SlotId> slots = {}) = 0;
  /// Does some of the work of a snapshot of the slot in advance, in the pending batch. Returns whether that
  /// was all.
  virtual bool PrepareSnapshot(SlotId /*slot*/, size_t /*rows_max*/) { return true; }

  /// Frees the rows in memory. This only makes the next reads slower.
  virtual void ForgetCachedRows() {}
};

inline Result<std::optional<std::string>> RowStore::Get(Table table, std::string_view key) const {
  const auto view = View(table, key);
  if (!view.ok()) return view.status();
  if (!*view) return std::optional<std::string>();
  return std::optional<std::string>(**view);
}

}  // namespace orrery::storage
