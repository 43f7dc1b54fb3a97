#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/replication/pending_request.h"

namespace orrery::replication {

/// The waiting half of blocking commands such as BLPOP: requests that wait at the coordinator until one of
/// their keys has data. They only read, so it is safe to lose them, repeat them or wake them needlessly. The
/// sender asks again. It takes the data with a separate request that has the same place.
///
/// Clients are served in the order of Request::place, whichever nodes they are connected to. Only the first
/// request for a key is woken. The key is then reserved until its client returns or kPatienceUs has passed.
///
/// Owned by the Coordinator; used on its loop.
class BlockedRequests final : public KeyReservations {
 public:
  /// How long a key stays reserved: many round trips, but only a short delay if the client's node has died.
  static constexpr uint64_t kPatienceUs = 500'000;

  bool empty() const { return slots_.empty(); }
  /// REQUIRES: the slot has no blocked request with the same place.
  void Block(PendingPtr pending, uint64_t until_us);
  /// Removes the request with this place. Returns null if it is unknown or woken.
  PendingPtr Leave(SlotId slot, std::string_view place);
  /// Removes all requests of the slot.
  std::vector<PendingPtr> LeaveAll(SlotId slot);

  /// The slot's rows have changed, so its requests must be checked again.
  void Touch(SlotId slot, bool may_add_entries = true);
  bool IsTouched(SlotId slot) const;
  /// Whether a stream may have entries that its waiting readers have not been checked for.
  bool MayHaveNewEntries(SlotId slot) const;
  /// Returns the first request for each key, unless it is woken already, and marks the slot as untouched. The
  /// pointers are valid until their requests are removed.
  std::vector<const Request*> Candidates(SlotId slot);
  /// Reserves the request's keys and returns it, to be answered.
  PendingPtr Wake(SlotId slot, std::string_view place, uint64_t now_us);
  /// Removes the request and returns it as an ordinary one (Request::kRunUnblocked).
  PendingPtr Unblock(SlotId slot, std::string_view place);

  /// Removes expired requests and reservations, and touches their slots.
  /// A request whose entry node is lost counts as late.
  std::vector<PendingPtr> TakeLate(uint64_t now_us, const std::function<bool(NodeId)>& is_lost);
  std::vector<SlotId> slots() const;

  bool IsReserved(const Request& request, std::string_view key) const override;

 private:
  struct Blocked {
    Request request;     ///< taken out of `pending`
    PendingPtr pending;  ///< null once the request is woken and its keys are reserved
    uint64_t until_us = 0;
  };
  using Key = std::pair<uint8_t, std::string>;
  struct Slot {
    std::map<std::string, Blocked, std::less<>> by_place;
    std::map<Key, std::set<std::string, std::less<>>> places;  ///< the queue of each key
    bool touched = true;
    bool may_have_new_entries = true;
  };

  PendingPtr Erase(Slot* slot, std::map<std::string, Blocked, std::less<>>::iterator it);

  std::map<SlotId, Slot> slots_;
};

}  // namespace orrery::replication
