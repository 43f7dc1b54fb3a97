#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "orrery/storage/resident_store.h"
#include "storage/resident/entries.h"
#include "storage/rows/scan_progress.h"

namespace orrery::storage::resident {

/// Walks the entries of one table and slot in memory. When it comes to a gap that is unknown, it loads the
/// next keys from the disk, and more of them each time.
class ResidentCursor final : public Cursor {
 public:
  /// All of these outlive the cursor.
  struct Source {
    Entries* entries;
    const RowStore* disk;
    const ResidentLimits* limits;
    ScanProgress* progress;
    /// If given, it takes the place of the disk. The cursor fails where its rows end too early.
    const DiskRead* read = nullptr;
  };
  /// REQUIRES: prefix begins with a slot, and start with prefix. skips_max: see RowStore::ScanPart.
  ResidentCursor(const Source& source, Table table, std::string_view prefix, std::string_view start,
                 size_t skips_max = kAllSkips);
  ~ResidentCursor() override { entries_.Unpin(&entry_); }
  ResidentCursor(const ResidentCursor&) = delete;
  ResidentCursor& operator=(const ResidentCursor&) = delete;

  bool Valid() const override { return entry_ != nullptr; }
  void Next() override;
  void Skip(uint64_t count) override;
  uint64_t VisitRun(std::string_view end, const Visitor& visit) override;
  std::string_view key() const override { return entry_->key(); }
  std::string_view value() const override { return large_ != nullptr ? large_->value() : entry_->value(); }
  Status status() const override { return status_; }

 private:
  enum class Need { kEntry, kGap };

  using Run = std::array<Order::Position, 32>;

  size_t FindRun(std::string_view end, Run* run);
  void NoteUse();
  void Settle();
  bool Step();
  bool Load(Need need);
  void LoadFollowing(Cursor* stored);
  bool PassTo(std::string_view key, Order::Position* last);
  void PassToEnd(const Cursor& stored, Order::Position last);
  bool CountSkip();
  Order::Position Bound(std::string_view key, size_t value_bytes, Order::Position next);
  void FindEntry();
  void Prefetch() const;

  Entries& entries_;
  const RowStore& disk_;
  const DiskRead* const read_;
  const ResidentLimits& limits_;
  ScanProgress& progress_;
  const Table table_;
  const std::string prefix_;
  Order& order_;
  Entry* entry_ = nullptr;  // pinned
  Order::Position at_;      // of entry_, as long as the version is the same
  uint64_t version_ = 0;
  size_t steps_ = 0;
  size_t keys_to_load_;
  const size_t skips_max_;
  size_t skips_ = 0;
  std::unique_ptr<Cursor> large_;  // has the value, if that is too large for memory
  Status status_;
};

}  // namespace orrery::storage::resident
