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

/// A command that has run, with the changes that are not applied yet.
struct Execution {
  /// Defined out of line, so that emplace_back does not first fill the whole object with zeros.
  Execution();

  CoordinatedSlot* slot = nullptr;
  PendingReply reply;
  Status status;
  bool has_event = false;
  bool is_part = false;  ///< the event belongs to a committed transaction
  causality::Event event;
  std::vector<storage::RowUpdate> rows;  ///< one for each change of the event
  size_t bytes = 0;                      ///< of the request and the reply
  size_t step_bytes = 0;                 ///< about how many bytes it takes to apply the event
  bool has_own_timeout = false;
  bool entry_is_home = false;
  messaging::Tracker writer;
  std::vector<storage::KeyEvent> key_events;
};

/// The result of RequestRunner::ApplyEvent.
struct AppliedEvent {
  /// kRefused: the event is too large and nothing has changed; the message is a RESP error. After any other
  /// error, the event may be partly applied, and the caller must call CatchUp::OnHalfDone.
  Status status;
  uint64_t sequence = 0;  ///< for PendingReply::sequence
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
  bool Execute(CoordinatedSlot* slot, PendingRequest&& pending, Execution* execution);
  /// Returns whether it applied an event.
  bool Complete(Execution* execution);
  /// Returns the reply that the request would get now, or an empty string if its rows are damaged.
  std::string DryRun(const CoordinatedSlot& slot, const Request& request);

  /// Applies an event to our replica, tracks its copies, and sends it to the participants. REQUIRES: it is
  /// the next event of its actor; `rows` come from TakeEvent, and the slot has not changed since.
  [[nodiscard]] AppliedEvent ApplyEvent(CoordinatedSlot* slot, const causality::Event& event,
                                        const std::vector<storage::RowUpdate>& rows, size_t step_bytes);

  void OnParticipantsChanged(CoordinatedSlot* slot);
  /// See SlotHolds::Lapsed.
  void OnHoldLapsed(CoordinatedSlot* slot, bool in_doubt) const;
  SlotHolds& holds() { return holds_; }
  const SlotHolds& holds() const { return holds_; }

 private:
  Foldable FoldableIn(SlotId id) const override;
  void OnExpired(SlotId slot, std::string_view row_key, uint64_t deadline_ms) override;
  bool SettleInstant(Request* request) const;
  storage::Transaction Begin(const CoordinatedSlot& slot);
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
