#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "replication/catch_up/catch_up.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/commit_tracker.h"
#include "replication/coordinator/completions.h"
#include "replication/coordinator/coordinated_slot.h"
#include "replication/coordinator/recent_expiries.h"
#include "replication/coordinator/replicator.h"
#include "replication/coordinator/slot_holds.h"

namespace orrery::replication {

/// The error detail for commands whose slot turns out to be damaged.
inline constexpr char kSlotDamaged[] = "the slot's rows are damaged on this node and are being repaired";

/// A command that has run, with the changes that are not applied yet. One object serves many commands, so
/// that they reuse the memory of `event` and `rows`.
struct Execution {
  CoordinatedSlot* slot = nullptr;
  PendingPtr pending;
  Status status;
  bool has_event = false;
  bool is_part = false;  ///< the event belongs to a committed transaction
  causality::Event event;
  std::vector<storage::RowUpdate> rows;  ///< one for each change of the event
  size_t bytes = 0;                      ///< of the request and the reply
  size_t step_bytes = 0;                 ///< about how many bytes it takes to apply the event
  std::vector<storage::KeyEvent> key_events;

  /// Takes the event, the key events and the status from the transaction.
  void TakeChanges(storage::Transaction* transaction);
  /// Call this when the event is no longer needed.
  void FreeIfLarge();
};

/// The result of RequestRunner::ApplyEvent.
struct AppliedEvent {
  /// kRefused: the event is too large and nothing has changed; the message is a RESP error. After any other
  /// error, the event may be partly applied, and the caller must call CatchUp::OnHalfDone.
  Status status;
  uint64_t sequence = 0;  ///< for PendingRequest::sequence
  size_t bytes = 0;       ///< of the encoded event; 0 on a lone node, which does not encode it
};

/// Runs commands in two steps. Execute calls the handler and changes nothing. Complete applies and replicates
/// the event, and passes the reply to the CommitTracker. The slot must not change between the two.
///
/// Owned by the Coordinator; used on its loop.
class RequestRunner final : private storage::FoldRule, private storage::ExpiryWitness {
 public:
  RequestRunner(ShardContext* context, CatchUp* catch_up, const CoordinatedSlots* slots, const TurnTime* turn,
                CommitTracker* commits, Replicator* replicator, Completions* completions)
      : context_(*context),
        catch_up_(*catch_up),
        slots_(*slots),
        turn_(*turn),
        commits_(*commits),
        replicator_(*replicator),
        completions_(*completions) {}

  /// False while the slot is being merged, or lacks events that we made.
  bool CanRun(const CoordinatedSlot& slot) const;
  /// Returns false if the request is malformed, or too late for its instant. It is then already answered.
  bool Execute(CoordinatedSlot* slot, PendingPtr pending, Execution* execution);
  /// Returns whether it applied an event.
  bool Complete(Execution* execution);
  /// The transaction for the slot's next event. expects_changes: see Transaction::Context.
  storage::Transaction Begin(const CoordinatedSlot& slot, bool expects_changes);
  /// Returns the reply that the request would get now, or an empty string if its rows are damaged.
  std::string DryRun(const CoordinatedSlot& slot, const Request& request);

  /// Applies the event to our replica, tracks its copies, and sends it to the participants. REQUIRES: it is
  /// the next event of its actor, and the slot has not changed since the command ran.
  [[nodiscard]] AppliedEvent ApplyEvent(const Execution& execution, const messaging::Tracker& writer);

  void OnParticipantsChanged(CoordinatedSlot* slot);
  /// See SlotHolds::Lapsed.
  void OnHoldLapsed(CoordinatedSlot* slot, bool in_doubt) const;
  SlotHolds& holds() { return holds_; }
  const SlotHolds& holds() const { return holds_; }

 private:
  Foldable FoldableIn(SlotId id) const override;
  void OnExpired(SlotId slot, std::string_view row_key, uint64_t deadline_ms) override;
  bool SettleInstant(Request* request) const;
  void ExecuteStep(const Request& request, storage::Transaction&& fresh, Execution* execution);
  bool AdoptPart(const CoordinatedSlot& slot, std::string_view bytes);
  void Fail(Execution* execution, const Status& status);

  ShardContext& context_;
  CatchUp& catch_up_;
  const CoordinatedSlots& slots_;
  const TurnTime& turn_;
  CommitTracker& commits_;
  Replicator& replicator_;
  Completions& completions_;
  SlotHolds holds_{&context_};
  RecentExpiries expiries_;
};

}  // namespace orrery::replication
