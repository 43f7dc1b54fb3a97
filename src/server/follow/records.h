#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/replication/catalog.h"

namespace orrery::server::follow {

// What the catalog says about following another server (docs/internals/features.md). It never holds a
// password.

struct Address {
  std::string host;
  uint16_t port = 0;

  std::string ToText() const { return host + ":" + std::to_string(port); }
  auto operator<=>(const Address&) const = default;
};

/// The first and last slot of each range, in ascending order. Ranges do not touch.
using SlotRanges = std::vector<std::pair<SlotId, SlotId>>;
inline SlotRanges EverySlot() {
  return {{0, kSlotCount - 1}};
}
std::vector<SlotId> ListSlots(const SlotRanges& ranges);
bool HasSlot(const SlotRanges& ranges, SlotId slot);

/// The last REPLICAOF.
struct Order {
  /// The id of the order that the directive gives. It is the lowest, so every sealed slot refuses it.
  static constexpr uint64_t kOfDirective = 1;

  uint64_t id = 0;      ///< 0: there has never been an order
  Address source = {};  ///< no host: the order has ended
  replication::CatalogVersion version = {};
  bool is_directive = false;
  /// False after REPLICAOF ... REPLACE, and in orders that were given below kOwnWritesLevel.
  bool spares_own_writes = false;

  bool is_active() const { return !source.host.empty(); }
};

/// A command overrides the directive for good.
Order ReadOrder(const replication::Catalog& catalog);
replication::CatalogChange PutOrder(const Order& order);

/// A point between two commands of a source's stream, outside of MULTI.
struct StreamPoint {
  uint64_t offset = 0;
  uint32_t db = 0;  ///< the selected database
  bool operator==(const StreamPoint&) const = default;
};

struct LinkStatus {
  /// These numbers are stored.
  enum class State : uint8_t { kConnecting = 0, kSync = 1, kConnected = 2, kHalted = 3 };

  SlotRanges slots;
  Address source = {};
  State state = State::kConnecting;
  bool is_verified = false;  ///< no member has applied a command a second time
  std::string error = {};

  // Where another node can resume. Not valid without a replication id.
  std::string replication_id = {};
  uint64_t sync_number = 0;
  StreamPoint applied = {};

  uint64_t read_offset = 0;
  uint64_t snapshot_bytes = 0;  ///< 0 if the source has not said
  uint64_t snapshot_read_bytes = 0;
  uint64_t full_syncs = 0;
  uint64_t partial_syncs = 0;
  uint64_t last_io_s = 0;  ///< since the epoch

  bool has_changed_keys() const { return sync_number != 0; }
  bool operator==(const LinkStatus&) const = default;
};

/// What the linking node tells the others.
struct Report {
  uint64_t order_id = 0;
  uint64_t order_time = 0;  ///< of the version that the node has acted on
  NodeId node = {};
  std::string error = {};  ///< why the source's masters are unknown
  std::vector<LinkStatus> links = {};

  bool operator==(const Report&) const = default;
};

/// Without a report on this order, the linking node is the one that took the order.
Report ReadReport(const replication::Catalog& catalog, const Order& order);
replication::CatalogChange PutReport(const Report& report);

}  // namespace orrery::server::follow
