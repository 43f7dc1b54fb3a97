#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "replication/catch_up/catch_up.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/commit_tracker.h"
#include "replication/coordinator/completions.h"
#include "replication/coordinator/coordinated_slot.h"
#include "replication/coordinator/event_packer.h"
#include "replication/coordinator/execution.h"
#include "replication/coordinator/long_commands.h"
#include "replication/coordinator/recent_expiries.h"
#include "replication/coordinator/replicator.h"
#include "replication/coordinator/slot_holds.h"

namespace orrery::replication {

/// The error detail for commands whose slot turns out to be damaged.
inline constexpr char kSlotDamaged[] = "the slot's rows are damaged on this node and are being repaired";

/// The result of RequestRunner::ApplyEvent.
struct AppliedEvent {
  /// kRefused: the event is too large and nothing has changed; the message is a RESP error. After any other
  /// error, the event may be partly applied, and the caller must call CatchUp::OnHalfDone.
  Status status;
  uint64_t sequence = 0;  ///< for PendingRequest::sequence
  size_t bytes = 0;       ///< of the encoded event; 0 on a lone node, unless it needs slices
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

  /// False while the slot is occupied or being merged, or lacks events that we made.
  bool CanRun(const CoordinatedSlot& slot) const;
  /// Whether the request must be able to take breaks.
  bool MayReadManyRows(const CoordinatedSlot& slot, const Request& request) const;
  /// Returns false if the request is malformed or too late for its instant, and thus answered already. Or if
  /// it has paused. Otherwise **result is ready for Complete.
  bool Execute(CoordinatedSlot* slot, PendingPtr pending, ExecutionPtr* result);
  /// Goes on with the slot's paused command. Returns null where Execute returns false.
  ExecutionPtr Resume(SlotId slot, LongCommands::Until until);
  EventPacker MakePacker() { return {context_.options, &long_commands_}; }
  /// May drop the event, and set the status. The packer may have some of its changes.
  void RefuseWithoutRoom(Execution* execution, const EventPacker& packer) const;
  /// Prepares an event that needs slices. May set the status.
  void PackIfLarge(Execution* execution, EventPacker* packer);
  /// Returns whether it applied an event.
  bool Complete(Execution* execution);
  /// For the transaction that makes the slot's next event.
  storage::Transaction::Context NextContext(const CoordinatedSlot& slot, bool expects_changes);
  /// Returns the reply that the request would get now, or an empty string if its rows are damaged.
  std::string DryRun(const CoordinatedSlot& slot, const Request& request);

  /// Applies the event to our replica, tracks its copies, and sends it to the participants. REQUIRES: it is
  /// the next event of its actor, and the slot has not changed since the command ran.
  [[nodiscard]] AppliedEvent ApplyEvent(const Execution& execution, const messaging::Tracker& writer);

  void OnParticipantsChanged(CoordinatedSlot* slot);
  /// Makes later increments and changes of large strings survive a removal by a node that cannot see them.
  void BeginNewBirths(CoordinatedSlot* slot);
  /// See SlotHolds::Lapsed.
  void OnHoldLapsed(CoordinatedSlot* slot, bool in_doubt) const;
  LongCommands& long_commands() { return long_commands_; }
  const RecentExpiries& expiries() const { return expiries_; }
  SlotHolds& holds() { return holds_; }
  const SlotHolds& holds() const { return holds_; }

 private:
  Foldable FoldableIn(SlotId id) const override;
  void OnExpired(SlotId slot, std::string_view row_key, uint64_t deadline_ms) override;
  bool SettleInstant(Request* request) const;
  bool MayTakeLong(const CoordinatedSlot& slot, const Request& request) const;
  void RunBody(Execution* execution, storage::Transaction* transaction);
  void ExecuteCommand(Execution* execution, storage::Transaction* transaction, EventPacker* packer);
  void ExecuteStep(Execution* execution, storage::Transaction&& fresh, EventPacker* packer);
  void StoreAhead(const causality::EventPtr& packed);
  bool Conclude(Execution* execution);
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
  /// Last, because paused commands use the other members.
  LongCommands long_commands_{&context_, std::bind_front(&RequestRunner::RunBody, this)};
};

}  // namespace orrery::replication
