#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "orrery/storage/row_store.h"

namespace orrery::storage {

/// Estimates how many bytes of deleted entries a database still keeps, and where. Each table has one zone for
/// each first byte of a key; a zone of rows has 256 slots. The estimate is generous: it ignores compression,
/// and what RocksDB has dropped by itself. Usable on any thread.
class DeadBytes {
 public:
  static constexpr size_t kZones = 256;
  using Zones = std::array<uint64_t, kZones>;

  /// The deletions of one commit. Used on one thread.
  class Batch {
   public:
    /// The key counts twice, because the deletion is stored, too.
    void Add(Table table, std::string_view key, uint64_t value_bytes) {
      const uint8_t zone = key.empty() ? 0 : static_cast<uint8_t>(key.front());
      if (parts_.empty() || parts_.back().table != table || parts_.back().zone != zone)
        parts_.push_back({table, zone, 0});
      parts_.back().bytes += 2 * key.size() + value_bytes;
    }
    void Clear() { parts_.clear(); }

   private:
    friend class DeadBytes;
    struct Part {
      Table table;
      uint8_t zone;
      uint64_t bytes;
    };
    std::vector<Part> parts_;
  };

  /// Call this after the commit, so that a compaction that sees the bytes also sees the deletions.
  void Add(const Batch& batch) {
    for (const Batch::Part& part : batch.parts_) Add(part.table, part.zone, part.bytes);
  }
  void Add(Table table, size_t zone, uint64_t bytes) { bytes_[static_cast<size_t>(table)][zone] += bytes; }
  /// Stops at zero.
  void Remove(Table table, size_t zone, uint64_t bytes) {
    std::atomic<uint64_t>& dead = bytes_[static_cast<size_t>(table)][zone];
    uint64_t before = dead;
    while (!dead.compare_exchange_weak(before, before - std::min(before, bytes))) continue;
  }

  Zones Of(Table table) const {
    Zones zones{};
    for (size_t zone = 0; zone < kZones; ++zone) zones[zone] = bytes_[static_cast<size_t>(table)][zone];
    return zones;
  }

 private:
  std::array<std::array<std::atomic<uint64_t>, kZones>, kTableCount> bytes_{};
};

}  // namespace orrery::storage
