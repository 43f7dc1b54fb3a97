#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/slot.h"
#include "orrery/causality/event.h"
#include "orrery/replication/pending_request.h"
#include "orrery/replication/queue_place.h"
#include "orrery/storage/row_observer.h"

namespace orrery::replication {

/// The waiting half of blocking commands such as BLPOP: requests that wait at the coordinator until one of
/// their keys has data. They only read, so it is safe to lose them, repeat them or wake them needlessly. The
/// sender asks again. It takes the data with a separate request that has the same place.
///
/// Clients are served in the order of Request::place, whichever nodes they are connected to. A woken request
/// has its elements reserved until its client returns or kPatienceUs has passed. A later one may take
/// elements meanwhile only if the key has enough for both, and some to spare. So a long queue feeds many
/// clients at once, and a short one gives each client the element that Redis would.
///
/// Owned by the Coordinator; used on its loop.
class BlockedRequests final : public KeyReservations {
 public:
  /// How long a key stays reserved: many round trips, but only a short delay if the client's node has died.
  static constexpr uint64_t kPatienceUs = 500'000;
  /// The deadline of a request whose entry node is lost.
  static constexpr uint64_t kLost = 0;

  /// The most requests that are woken for one key.
  static constexpr size_t kWokenMax = 128;

  explicit BlockedRequests(uint64_t spare_elements = kUsualSpareElements) : spare_elements_(spare_elements) {}

  bool empty() const { return slots_.empty(); }
  /// REQUIRES: the slot has no blocked request with the same place.
  void Block(PendingPtr pending, uint64_t until_us, const CommandExecutor& executor);
  /// Removes the request with this place. Returns null if it is unknown or woken.
  PendingPtr Leave(SlotId slot, std::string_view place);
  /// Removes all requests of the slot.
  std::vector<PendingPtr> LeaveAll(SlotId slot);

  /// Any row of the slot may have changed, so its requests must be checked again.
  void Touch(SlotId slot);
  /// The same for the keys of one event. A slot may have thousands of requests that wait for other keys.
  void Touch(const causality::Event& event, const storage::RowObserver* observer);
  bool IsTouched(SlotId slot) const;
  /// Whether a stream may have entries that its waiting readers have not been checked for.
  bool MayHaveNewEntries(SlotId slot) const;
  /// Returns the requests to check, and marks the slot as untouched. Each is the next to be woken for
  /// a key. The pointers are valid until their requests are removed.
  std::vector<const Request*> Candidates(SlotId slot);
  /// Only those that MayHaveNewEntries is about. The slot stays touched.
  std::vector<const Request*> CandidatesForNewEntries(SlotId slot);
  /// Reserves the request's elements and returns it, to be answered. That may touch the slot.
  PendingPtr Wake(SlotId slot, std::string_view place, uint64_t now_us);
  /// Removes the request and returns it as an ordinary one (Request::kRunUnblocked).
  PendingPtr Unblock(SlotId slot, std::string_view place);

  /// Makes requests and reservations late if their entry nodes are lost.
  void ExpireLost(const std::function<bool(NodeId)>& is_lost);
  /// Removes expired requests and reservations, and touches their slots.
  std::vector<PendingPtr> TakeLate(uint64_t now_us);
  std::vector<SlotId> slots() const;

  bool IsReserved(const Request& request, std::string_view name, Awaited awaited,
                  uint64_t elements) const override;

 private:
  using Places = std::set<std::string, std::less<>>;
  /// The queues of one key are neighbors, and so are those of one of its parts.
  struct QueueName {
    uint64_t order = 0;  ///< storage::KeyOrder of the key
    std::string part = {};
    uint8_t db = 0;
    std::string awaited = {};  ///< the key, or a condition on it
    auto operator<=>(const QueueName&) const = default;
  };
  struct Blocked;
  struct Queue {
    /// The first request that is not woken. Null if it must wait for the woken ones in any case.
    const Blocked* NextToWake() const;

    std::map<std::string_view, const Blocked*> by_place;
    uint64_t demand = 0;  ///< of all
  };
  using Queues = std::map<QueueName, Queue>;
  using Deadlines = std::multimap<uint64_t, const Blocked*>;
  struct Blocked {
    Request request;     ///< taken out of `pending`
    PendingPtr pending;  ///< null once the request is woken and its keys are reserved
    uint64_t demand = 0;
    Deadlines::iterator deadline;
    absl::InlinedVector<Queues::iterator, 2> queues;
  };
  struct Unchecked {
    bool empty() const { return !has_all && orders.empty() && parts.empty() && places.empty(); }

    bool has_all = false;
    std::set<uint64_t> orders;  ///< of keys
    std::set<std::pair<uint64_t, std::string>> parts;
    Places places;  ///< of requests that are new, or have become the next to be woken
  };
  struct Slot {
    std::map<std::string, Blocked, std::less<>> by_place;
    Queues queues;
    Unchecked changes;
    Unchecked new_entries;  ///< a part of `changes`
  };

  static std::vector<const Request*> NextInLine(const Slot& slot, const Unchecked& unchecked);
  static void CheckNextOf(const Queue& queue, Slot* slot);
  void SetDeadline(Blocked* blocked, uint64_t until_us);
  PendingPtr Erase(Slot* slot, std::map<std::string, Blocked, std::less<>>::iterator it);

  const uint64_t spare_elements_;
  std::map<SlotId, Slot> slots_;
  Deadlines deadlines_;
};

}  // namespace orrery::replication
