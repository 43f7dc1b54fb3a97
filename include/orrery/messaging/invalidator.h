#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/slot.h"
#include "orrery/messaging/bus.h"

namespace orrery::messaging {

/// Keeps client-side caches fresh (docs/internals/features.md). The loop that serves a read remembers the
/// reader, and reports the key's next change. The reader's loop keeps checking that such reports can reach
/// it, and drops its clients' caches when in doubt.
///
/// Deterministic. One per loop; not thread-safe.
class Invalidator {
 public:
  explicit Invalidator(Bus* bus) : bus_(*bus) {}

  /// Beyond this many keys, some are invalidated early. 0: no limit.
  void set_keys_max(size_t keys) { keys_max_ = keys; }
  size_t keys() const { return keys_; }
  bool HasReaders(SlotId slot) const { return keys_ > 0 && !slots_[slot].empty(); }
  bool has_prefixes() const { return !bus_.interests().topics(TopicKind::kKeyPrefix).empty(); }

  void AddReader(SlotId slot, std::string_view key, Endpoint reader);
  /// Tells the key's readers that it has changed, and forgets them.
  void InvalidateReaders(SlotId slot, std::string_view key, const Tracker& writer);
  /// The same for all keys of the slot.
  void InvalidateSlot(SlotId slot);
  /// Tells those who listen to a prefix of the key.
  void InvalidatePrefixes(std::string_view key, const Tracker& writer);

  /// Call this every Bus::kTickMs.
  void Tick();

 private:
  using Readers = std::map<std::string, absl::InlinedVector<Endpoint, 1>, std::less<>>;

  void Invalidate(Readers* readers, Readers::iterator entry, const Tracker& writer);
  void Evict();
  void CheckLinks(bool is_due);

  Bus& bus_;
  std::vector<Readers> slots_;  ///< empty until the first tracked read
  size_t keys_ = 0;
  size_t keys_max_ = 0;
  SlotId next_victim_ = 0;
  std::vector<Endpoint> receivers_;  ///< reused memory

  uint64_t ticks_ = 0;
  bool is_checking_ = false;
  uint64_t settled_disruptions_ = 0;  ///< Bus::disruptions() when the last successful check began
};

}  // namespace orrery::messaging
