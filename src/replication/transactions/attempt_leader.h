#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orrery/replication/transactions.h"
#include "orrery/runtime/clock.h"
#include "replication/protocol/step.h"
#include "replication/slots/pending_parts.h"

namespace orrery::replication {

/// Leads one attempt of a transaction at the entry node: takes holds as the body needs them, prepares the
/// parts, commits in the anchor slot, and delivers the parts (docs/internals/features.md). It only sends
/// steps and reads their replies. The callbacks of its steps keep it alive.
class AttemptLeader final : public Attempt, public std::enable_shared_from_this<AttemptLeader> {
 public:
  struct Options {
    AttemptId id;
    SessionOptions session;
    uint64_t lease_ms = 0;
    size_t bytes_max = 0;  ///< for the changes in all slots
    const runtime::Clock* clock = nullptr;
    uint64_t lead_ms = 0;   ///< how far the instant is ahead of that clock
    bool is_strict = true;  ///< see Instant
  };
  struct Ending {
    /// For the client. nullopt: nothing was applied, and another attempt may succeed.
    std::optional<Response> response = {};
    /// The slot that an older transaction holds, if that was the reason.
    std::optional<SlotId> contended = {};
    /// The slot that the attempt has reached too late for its instant, if that was the reason.
    std::optional<SlotId> late = {};
    uint64_t late_clock_ms = 0;  ///< of that slot's coordinator
  };

  AttemptLeader(const Options& options, RequestRouter* router, PendingParts* pending,
                std::function<void(Ending)> on_end)
      : options_(options), router_(*router), pending_(*pending), on_end_(std::move(on_end)) {}

  /// Acquires the slots in `first`, chooses the instant, and starts the body. Waits for the first of these
  /// slots even if an older transaction holds it. REQUIRES: no slot is named twice.
  void Start(std::shared_ptr<TransactionBody> body, std::vector<SlotId> first);
  /// Renews the leases of the holds.
  void Renew();
  /// Ends the attempt without sending any message.
  void Drop();

  void Route(PendingPtr command) override;
  void SubmitLast(const std::function<void()>& submit) override;
  void Commit(std::string reply) override;
  void Abort(std::string reply) override;
  void RefuseWaiters(std::string error) override;
  std::vector<SlotId> ChangedSlots() const override;
  uint64_t instant_ms() const override { return instant_.ms; }

 private:
  enum class Phase : uint8_t { kRunning, kPreparing, kCommitting, kEnded };
  struct Held {
    uint64_t order = 0;  ///< of its first use by the body
    uint64_t steps = 0;
    uint64_t token = 0;
    size_t bytes = 0;  ///< of its changes
    bool changed = false;
    std::string part;  ///< set once prepared
    std::optional<PendingParts::Entry> pending_part;
    const Request* prepared_by = nullptr;  ///< used only during SubmitLast
  };
  struct Submitted {
    Held* held = nullptr;
    PendingPtr command;
  };

  void AcquireNext();
  Step StepIn(const Held& held, Step::Kind kind) const;
  void Notify(SlotId slot, const Step& step, std::string_view payload = {});
  /// Calls on_reply only if the step succeeds while the attempt goes on.
  template <typename OnReply>
  void Send(Request&& request, OnReply on_reply);
  std::optional<StepReply> Accept(SlotId slot, Response&& response);
  void SendCommand(Step::Kind kind, Held* held, PendingPtr command);
  SlotId ChooseAnchor() const;
  void OnPrepared(SlotId slot);
  void SendCommit();
  void OnCommitted(Response response);
  void ReleaseAndEnd(Ending ending);
  void End(Ending ending);

  const Options options_;
  RequestRouter& router_;
  PendingParts& pending_;
  std::function<void(Ending)> on_end_;
  std::shared_ptr<TransactionBody> body_;
  std::vector<SlotId> first_;
  Instant instant_;
  Phase phase_ = Phase::kRunning;
  std::map<SlotId, Held> held_;
  uint64_t requests_ = 0;
  size_t written_bytes_ = 0;
  size_t largest_message_bytes_ = 0;
  std::string waiter_error_;
  std::optional<std::vector<Submitted>> last_;  ///< set during SubmitLast
  bool was_renewed_ = false;
  bool may_read_ = true;  ///< false: only blind writes are left, so a new hold needs no read quorum

  // From Commit on.
  std::string reply_;
  SlotId anchor_ = 0;
  size_t unprepared_ = 0;
  std::string record_;
};

}  // namespace orrery::replication
