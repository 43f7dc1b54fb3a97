#pragma once

#include <cstdint>
#include <map>

#include "replication/replica/row_listener.h"
#include "replication/slots/pending_parts.h"

namespace orrery::replication {

/// Knows which slots of a shard have commit records. It sees a record come and go whether an event
/// or a merge is the cause. It does not see a slot being emptied at once: call Reload before relying on an
/// entry.
class RecordIndex final : public RowListener {
 public:
  struct Record {
    PendingParts::Entries parts;
    size_t bytes = 0;
    // Set by RecordRecovery.
    uint64_t seen_us = 0;
    uint64_t due_us = 0;
    uint64_t travels_until_us = 0;  ///< its last delivery may go on that long
  };
  using Records = std::map<causality::Dot, Record>;

  explicit RecordIndex(PendingParts* pending) : pending_(*pending) {}

  /// Reads the slot's records from the store.
  [[nodiscard]] Status Reload(SlotId slot, const storage::RowStore& store);
  /// Only slots with records.
  std::map<SlotId, Records>& slots() { return slots_; }
  /// Returns null if the record is unknown.
  Record* Find(SlotId slot, const causality::Dot& dot);
  size_t count() const { return count_; }

  void OnRowChange(const storage::ObservedChange& change) override;

 private:
  void Update(SlotId slot, const causality::Row& row);

  PendingParts& pending_;
  std::map<SlotId, Records> slots_;
  size_t count_ = 0;
};

}  // namespace orrery::replication
