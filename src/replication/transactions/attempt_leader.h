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
#include "replication/coordinator/pending_queue.h"
#include "replication/protocol/record_format.h"
#include "replication/protocol/step.h"
#include "replication/slots/pending_parts.h"
#include "replication/transactions/commit_pace.h"
#include "replication/transactions/commit_record.h"
#include "replication/transactions/guess_policy.h"
#include "replication/transactions/long_waits.h"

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
    uint64_t lead_ms = 0;                  ///< how far the instant is ahead of that clock
    bool is_strict = true;                 ///< see Instant
    const GuessPolicy* guesses = nullptr;  ///< null: the body gets only real replies
    bool is_urgent = false;                ///< see GuessPolicy; a long attempt becomes urgent
    size_t calls_per_bundled_step = 1;     ///< see ShardOptions
    size_t calls_before_stamp = SIZE_MAX;  ///< likewise
    size_t part_bytes_at_once = SIZE_MAX;  ///< likewise
    uint64_t room_bytes = UINT64_MAX;      ///< see WriteRoom
    size_t record_piece_bytes = SIZE_MAX;  ///< see ShardOptions
    const CommitPace* pace = nullptr;
    const LongWaits* long_waits = nullptr;  ///< null: it never withdraws
  };
  struct Ending {
    /// For the client. nullopt: nothing was applied, and another attempt may succeed.
    std::optional<Response> response = {};
    /// The slot that an older transaction holds, if that was the reason.
    std::optional<SlotId> contended = {};
    std::vector<SlotId> slots = {};  ///< with that, all that the attempt has asked for
    /// The slot in which it has waited for long work, if that was the reason.
    std::optional<SlotId> withdrawn = {};
    /// The slot that the attempt has reached too late for its instant, if that was the reason.
    std::optional<SlotId> late = {};
    uint64_t late_clock_ms = 0;  ///< of that slot's coordinator
    /// The slot in which a guess was wrong, if that was the reason.
    std::optional<SlotId> misguessed = {};
    bool is_restart = false;                 ///< the body has asked for it
    bool is_refused_before_body = false;     ///< one of the first slots cannot be served
    std::optional<uint64_t> commit_us = {};  ///< how long the commit has taken, if it has succeeded
  };

  AttemptLeader(const Options& options, RequestRouter* router, PendingParts* pending,
                std::function<void(Ending)> on_end)
      : options_(options), router_(*router), pending_(*pending), on_end_(std::move(on_end)) {}

  /// Acquires the slots in `first`, chooses the instant, and starts the body. Waits for the first of these
  /// slots even if an older transaction holds it. REQUIRES: no slot is named twice.
  void Start(std::shared_ptr<TransactionBody> body, std::vector<SlotId> first);
  /// Renews the leases that need it. Call this every kRenewalMs.
  void Renew();
  static constexpr uint64_t kRenewalMs = 300;
  /// If the attempt has waited long for a slot, asks that slot to end the wait if it is at long work. Call
  /// this often.
  void OfferToWithdraw();
  bool may_withdraw() const { return options_.long_waits != nullptr; }
  /// Whether it waits for its first slot, and holds none.
  bool is_awaiting() const { return !first_.empty() && acquired_ == 0; }
  uint64_t begun_us() const { return begun_us_; }
  /// Call this ten times a second. Returns whether the attempt is large and makes progress, so that others
  /// should wait for it.
  bool Tick();
  /// Ends the attempt without sending any message.
  void Drop();

  void Route(PendingPtr command) override;
  void SubmitLast(const std::function<void()>& submit) override;
  void Commit(std::string reply) override;
  void Abort(std::string reply) override;
  void RollBack(std::string reply) override;
  void Restart() override {
    if (phase_ == Phase::kRunning) ReleaseAndEnd({.is_restart = true});
  }
  void RefuseWaiters(std::string error) override;
  std::vector<SlotId> ChangedSlots() const override;
  uint64_t instant_ms() const override { return instant_.ms; }

 private:
  enum class Phase : uint8_t { kRunning, kPreparing, kCommitting, kEnded };
  struct Held {
    uint64_t order = 0;  ///< of its first use by the body
    uint64_t steps = 0;
    uint64_t commands = 0;  ///< of these
    uint64_t token = 0;
    uint64_t spared_renewals = 0;  ///< its lease lasts without these
    size_t bytes = 0;              ///< of its changes
    bool changed = false;
    bool is_guessed_to_change = false;
    bool gets_guesses = true;          ///< false: our copy has missed a command
    bool has_asked_for_stamp = false;  ///< the step that acquires a slot asks, too
    bool was_missed_by_release = false;
    std::shared_ptr<const HoldStamp> stamp;  ///< for its guesses
    std::string part;                        ///< set once prepared
    std::optional<PendingParts::Entry> pending_part;
    const Request* prepared_by = nullptr;  ///< used only during SubmitLast
  };
  struct Submitted {
    Held* held = nullptr;
    PendingPtr command;
  };
  /// A command that waits for its guess and its real reply. The body gets whichever comes first.
  struct Race {
    PendingPtr command;  ///< null once the body has a reply
    SlotId slot = 0;
    StepReply guess = {};  ///< if the body has got it
  };

  void Acquire(SlotId slot, Step::Kind kind);
  void OnAcquired();
  void StartBody();
  void CountStep(Held* held);
  void OfferIfBusy(SlotId slot);
  void OfferIn(SlotId slot);
  Step StepIn(const Held& held, Step::Kind kind) const;
  void Notify(SlotId slot, const Step& step, std::string_view payload = {});
  /// Adds a step to the bundle. Calls on_reply with the StepReply, but only if the step succeeds while the
  /// attempt goes on.
  template <typename OnReply>
  void Bundle(Request&& request, OnReply on_reply) {
    auto on_response = [self = shared_from_this(), slot = request.slot,
                        on_reply = std::move(on_reply)](Response&& response) mutable {
      const auto body = self->body_;  // on_reply may end the attempt
      if (auto reply = self->Accept(slot, std::move(response))) on_reply(std::move(*reply));
    };
    bundle_.push_back(MakePending(std::move(request), std::move(on_response)));
    ++bundled_;
  }
  void SendBundle();
  template <typename OnReply>
  void Send(Request&& request, OnReply on_reply) {
    Bundle(std::move(request), std::move(on_reply));
    SendBundle();
  }
  std::optional<StepReply> Accept(SlotId slot, Response&& response);
  void SendCommand(Step::Kind kind, Held* held, PendingPtr command);
  void Answer(PendingPtr command, std::string reply);
  // attempt_guesses.cpp
  size_t BundleSize() const;
  GuessPolicy::Trust TrustIn(const Request& request, const Held& held) const;
  void SendWithGuess(PendingPtr command, const Held& held, GuessPolicy::Trust trust, bool writes);
  void AskForStamp(SlotId slot, Held* held);
  void KeepStamp(SlotId slot, const StepReply& reply);
  void OnGuess(Race* race, Response&& response);
  void OnRealReply(Race* race, StepReply&& reply);
  bool WaitsForProof(void (AttemptLeader::*finish)(std::string), std::string* reply);

  SlotId ChooseAnchor() const;
  void SendPrepares();
  void OnPrepared(SlotId slot);
  void BuildRecord();
  void SendPieces();
  void SendCommit();
  void OnCommitted(Response response);
  void OnDelivered();
  void ReleaseAndEnd(Ending ending);
  void Release(SlotId slot, const Held& held);
  void ReleaseAgainIfOvertaken(SlotId slot);
  void End(Ending ending);

  const Options options_;
  RequestRouter& router_;
  PendingParts& pending_;
  std::function<void(Ending)> on_end_;
  std::shared_ptr<TransactionBody> body_;
  std::vector<SlotId> first_;
  size_t acquired_ = 0;  ///< of these
  uint64_t begun_us_ = 0;
  uint64_t working_us_ = 0;  ///< when it has begun, or has got the first of these slots
  uint64_t asked_us_ = 0;    ///< for its latest slot
  uint64_t offered_us_ = 0;  ///< to withdraw
  SlotId offered_slot_ = 0;
  Instant instant_;
  Phase phase_ = Phase::kRunning;
  std::map<SlotId, Held> held_;
  uint64_t requests_ = 0;
  bool has_progressed_ = false;
  bool has_changes_ = false;
  size_t written_bytes_ = 0;  ///< with the notifications
  size_t largest_message_bytes_ = 0;
  std::string waiter_error_;
  std::optional<std::vector<Submitted>> last_;  ///< set during SubmitLast
  uint64_t spared_renewals_ = 0;                ///< all leases are longer by so many periods
  bool was_renewed_ = false;
  bool counts_as_run_ = false;  ///< see RollBack
  bool may_read_ = true;        ///< false: only blind writes are left, so a new hold needs no read quorum

  bool takes_guesses_ = false;
  PendingQueue bundle_;  ///< real steps that wait for each other, while the body goes on with guesses
  size_t bundled_ = 0;
  size_t unproven_ = 0;  ///< guesses that the body has got, and whose real replies are missing
  void (AttemptLeader::*finish_)(std::string) = nullptr;  ///< Commit or Abort, if it waits for these

  // From Commit on.
  std::string reply_;
  SlotId anchor_ = 0;
  uint64_t commit_sent_us_ = 0;
  std::vector<SlotId> to_prepare_;  ///< the next one is last
  size_t unprepared_ = 0;
  size_t preparing_bytes_ = 0;
  std::string record_;
  std::optional<RecordCutter> cutter_;  ///< only for a large record
  size_t pieces_under_way_ = 0;
  std::weak_ptr<PartDelivery> delivery_;
};

}  // namespace orrery::replication
