#pragma once

#include <cstdint>
#include <string_view>
#include <unordered_map>

#include "orrery/storage/transaction.h"
#include "replication/replica/row_listener.h"

namespace orrery::replication {

/// The keys that WATCH has recently named in a shard, each with the time of its last write. A coordinator
/// does not hear when a client stops watching, so it forgets a key once enough others have come.
class WatchedKeys final : public storage::WriteWitness, public RowListener {
 public:
  /// It remembers at least this many keys, and at most twice as many.
  static constexpr size_t kKeysMin = 16'384;

  causality::HybridTime Watch(std::string_view key_prefix) override;
  void OnRowChange(const storage::ObservedChange& change) override {
    if (!recent_.empty()) NoteNewCell(change);
  }

 private:
  /// By the hash of the key's prefix.
  using Times = std::unordered_map<uint64_t, causality::HybridTime>;

  void NoteNewCell(const storage::ObservedChange& change);

  Times recent_;
  Times older_;  ///< has no key of recent_
};

}  // namespace orrery::replication
