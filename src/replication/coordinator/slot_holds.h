#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/coordinator/event_packer.h"
#include "replication/protocol/step.h"
#include "replication/slots/slot_map.h"

namespace orrery::replication {

/// The coordinator's side of transactions over several slots (docs/internals/features.md): which attempt
/// holds which slot, with which changes. It runs steps and says what to apply, but changes no stored row and
/// sends nothing.
class SlotHolds {
 public:
  /// The result of a step.
  struct Effect {
    StepReply reply = {};
    Status status = {};
    /// The slot's next event, with its rows as from Transaction::TakeEvent.
    std::optional<causality::Event> event = {};
    std::vector<storage::RowUpdate> rows = {};
    causality::EventPtr packed = {};    ///< takes the place of these changes, if they need slices
    causality::EventPtr prepared = {};  ///< a part that needs slices, and will be applied later
    /// The step's part must be applied like an event of another coordinator.
    bool brings_late_part = false;
    std::vector<storage::KeyEvent> key_events = {};
  };
  /// A hold that has ended without its leader.
  struct Lapsed {
    SlotId slot = 0;
    /// Its part may still arrive. The slot must go on under a new actor, so that no other event gets that
    /// dot.
    bool in_doubt = false;
  };

  explicit SlotHolds(ShardContext* context) : context_(*context) {}

  bool empty() const { return holds_.empty(); }
  size_t size() const { return holds_.size(); }
  bool IsHeld(SlotId slot) const { return holds_.Contains(slot); }
  bool IsHeldBy(SlotId slot, const AttemptId& attempt) const {
    return IsHeld(slot) && holds_.Find(slot)->attempt == attempt;
  }
  bool IsHeldSince(SlotId slot, uint64_t since_us) const {
    return IsHeld(slot) && holds_.Find(slot)->taken_us <= since_us;
  }
  /// Whether the request must wait until its slot's hold has ended.
  bool MustWait(const Request& request) const;
  /// Whether the request may skip the slot's queue: it is the holder's next step, or will be told to yield.
  bool MayOvertake(const Request& request) const;
  /// The error that the holder wants waiting requests to get; empty if they should go on waiting.
  std::string_view ErrorForWaiters(SlotId slot) const;
  /// Roughly the size of the hold's changes.
  size_t BytesOf(SlotId slot) const;

  /// fresh: a new transaction for the slot's next event. packer: for a large commit or part.
  /// REQUIRES: request.step, and !MustWait(request).
  Effect Run(const Request& request, storage::Transaction&& fresh, EventPacker* packer);

  /// Call this before a step waits in line. After a release, the holder's earlier steps need not run.
  void OnArrived(const Request& request);
  /// Shortens the leases of the holds whose steps came through this node.
  void OnPeerLost(NodeId peer);
  /// Shortens the lease if the holder's step goes to another node, because its release may go there too.
  void OnHandedOver(const Request& request);
  /// Ends the holds whose leases have run out. Leases count ticks, so a stall of this node ends none.
  std::vector<Lapsed> Tick();

 private:
  struct Hold {
    storage::Transaction changes;
    AttemptId attempt;
    uint64_t token = 0;
    causality::SlotClock clock;  ///< the state on which the changes are based
    uint64_t taken_us = 0;
    uint64_t steps = 0;
    size_t bytes = 0;
    NodeId via = {};  ///< none if the leader is this node
    uint64_t lease_ms = 0;
    std::string waiter_error = {};
    std::optional<causality::Event> part = {};  ///< set once prepared
    std::vector<storage::RowUpdate> part_rows = {};
    causality::EventPtr packed_part = {};  ///< has the changes of a part that needs slices
    size_t erased_rows = 0;                ///< by the part, one by one
    bool has_all_slots = false;            ///< the attempt waits for no other slot
    bool is_given_up = false;              ///< its release waits in line
    uint64_t pieces = 0;                   ///< of its commit record
  };

  static bool IsPartOf(const Hold& hold, const Request& request);
  static void ShortenLease(Hold* hold);
  bool IsCurrent(SlotId slot, const Hold& hold) const;
  Effect RunAsHolder(const Request& request, Hold* hold, EventPacker* packer);
  Effect RunCommand(const Request& request, Hold* hold, EventPacker* packer);
  void Prepare(Hold* hold, EventPacker* packer, Effect* effect) const;
  static Effect AddPiece(const Request& request, Hold* hold);
  Effect Commit(const Request& request, Hold* hold, storage::ChangeSink* sink);
  Effect Apply(const Request& request, Hold* hold);
  void GiveUp(SlotId slot);

  ShardContext& context_;
  SlotMap<Hold> holds_;
};

}  // namespace orrery::replication
