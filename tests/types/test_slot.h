#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/base/feature_level.h"
#include "orrery/causality/event.h"
#include "orrery/causality/slot_clock.h"
#include "orrery/causality/voided_set.h"
#include "orrery/storage/row_observer.h"
#include "orrery/storage/transaction.h"
#include "replication/replica/slot_replica.h"
#include "storage/memory_database.h"

namespace orrery::types {

/// With these sizes, even short strings have chunks.
inline constexpr storage::ChunkSizes kTinyChunks{
    .chunk_bytes = 4, .run_chunks = 3, .patched_bytes_min = 21, .whole_bytes_min = 32};

/// One replica of one slot without network or quorums: runs commands as their coordinator, applies its own
/// events and those of other replicas as a SlotReplica does, and tells an observer of every change. Time
/// moves only when a test moves it.
class TestSlot {
 public:
  /// node: names the replica; replicas of one slot that talk to each other need different ones.
  explicit TestSlot(uint64_t node = 1, SlotId slot = 7);
  ~TestSlot();

  using Command = std::function<void(storage::Transaction& transaction)>;
  /// Runs the command and applies its event; nullopt if it changed nothing.
  std::optional<causality::Event> Run(const Command& command);
  /// Applies another replica's event. Duplicates are ignored, and an event that arrives too early fails a
  /// check.
  void Apply(const causality::Event& event);

  causality::Row Row(std::string_view row_key) const;
  /// Serializes a whole table. Equal strings mean equal tables.
  std::string Dump(storage::Table table) const;

  void set_now_ms(uint64_t now_ms) { now_ms_ = now_ms; }
  uint64_t now_ms() const { return now_ms_; }
  void Advance(uint64_t ms) { now_ms_ += ms; }
  /// From now on increments and large strings start new births.
  void RaiseBirthFloor() { birth_floor_ = clock().Get(actor_); }
  /// Replaces all incarnations up to this one with a single floor in the clock, as homes agree to do after a
  /// node restarts.
  void PruneIncarnationsOf(const causality::Actor& actor) {
    replica_->PruneIncarnations(actor.node, actor.incarnation + 1);
  }
  /// Restarts with the next incarnation.
  void BeginNewIncarnation() {
    ++actor_.incarnation;
    birth_floor_ = 0;
  }
  /// Prunes all of this node's incarnations before the current one.
  void PruneEarlierIncarnations() { replica_->PruneIncarnations(actor_.node, actor_.incarnation); }
  /// Sets the rule for folding increments. Without one, nothing is folded.
  void set_folding(const storage::FoldRule* folding) { folding_ = folding; }
  void set_wanted_key_events(storage::KeyEventClasses classes) { wanted_key_events_ = classes; }
  /// The lowest level among the imagined members.
  void set_feature_level(uint32_t level) { feature_level_ = level; }
  void set_is_only_copy(bool is_only_copy) { is_only_copy_ = is_only_copy; }
  void set_chunk_sizes(const storage::ChunkSizes& sizes) { chunk_sizes_ = sizes; }
  void set_command_bytes_max(size_t bytes) { command_bytes_max_ = bytes; }
  /// The default is 0, so that small commands shelve their rows, too.
  void set_unshelved_rows(uint16_t rows) { unshelved_rows_ = rows; }
  /// The key events of the latest Run.
  const std::vector<storage::KeyEvent>& key_events() const { return key_events_; }
  /// Called inside Apply, too.
  void set_observer(storage::RowObserver* observer);

  const causality::SlotClock& clock() const { return replica_->clock(); }
  const causality::VoidedSet& voided() const { return replica_->voided(); }
  const replication::SlotReplica& replica() const { return *replica_; }
  causality::Actor actor() const { return actor_; }
  SlotId slot() const { return slot_; }
  storage::RowStore& store() { return *store_; }
  const storage::RowStore& store() const { return *store_; }
  storage::MemoryDatabase& database() { return database_; }
  /// Whether a command or an event has failed, which would set a real slot aside.
  bool has_found_damage() const { return has_found_damage_; }

 private:
  class Observer;
  bool Accept(const Status& status);

  size_t command_bytes_max_ = SIZE_MAX;
  SlotId slot_;
  causality::Actor actor_;
  storage::MemoryDatabase database_;
  std::unique_ptr<storage::RowStore> store_;
  std::unique_ptr<Observer> observer_;
  std::unique_ptr<replication::SlotReplica> replica_;
  uint64_t now_ms_ = 1'700'000'000'000;
  causality::HybridTime hlc_ = 0;
  uint64_t birth_floor_ = 0;
  const storage::FoldRule* folding_ = nullptr;
  storage::KeyEventClasses wanted_key_events_ = 0;
  uint32_t feature_level_ = kCurrentFeatureLevel;
  std::vector<storage::KeyEvent> key_events_;
  storage::ChunkSizes chunk_sizes_;
  uint16_t unshelved_rows_ = 0;
  bool is_only_copy_ = false;
  bool has_found_damage_ = false;
};

}  // namespace orrery::types
