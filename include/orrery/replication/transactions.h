#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/replication/pending_request.h"

namespace orrery::replication {

/// One attempt to run a transaction over any slots (docs/internals/features.md).
///
/// Submit holds the request's slot until the attempt ends. The request sees the attempt's earlier changes,
/// and nobody else does. Callbacks get only Outcome::kReply: anything else ends the attempt, and an attempt
/// that has ended calls no more callbacks.
class Attempt : public RequestRouter {
 public:
  /// Calls `submit`, which must submit all remaining requests of the attempt. Their slots can then prepare
  /// right away, which saves a round trip.
  virtual void SubmitLast(const std::function<void()>& submit) = 0;
  /// Applies all changes or none. REQUIRES: every request has been answered.
  virtual void Commit(std::string reply) = 0;
  /// Drops all changes and notifications, as if no request had run.
  virtual void Abort(std::string reply) = 0;
  /// Drops all changes of a command that has run and failed. Slots without changes may still send their
  /// notifications, such as `keymiss`.
  virtual void RollBack(std::string reply) { Abort(std::move(reply)); }
  /// Drops all changes, and makes another attempt. Does nothing once the commit is under way.
  virtual void Restart() = 0;
  /// From now on, commands that need one of the held slots get this RESP error instead of waiting. Empty:
  /// they wait again.
  virtual void RefuseWaiters(std::string error) = 0;
  /// Includes those of others that share the attempt.
  virtual std::vector<SlotId> ChangedSlots() const = 0;
  /// The time at which all requests of the attempt run, in milliseconds since the epoch. Valid once the body
  /// has started.
  virtual uint64_t instant_ms() const = 0;
};

/// The commands of a transaction. Each attempt owns a new body, and drops it when the attempt ends.
class TransactionBody {
 public:
  virtual ~TransactionBody() = default;
  /// Submits requests, and finally calls Commit, Abort or Restart. Must not use the attempt after that.
  virtual void Start() = 0;
  /// False if each slot is to use its coordinator's clock.
  virtual bool NeedsOneInstant() const { return true; }
  /// Whether the body usually waits for nothing but its own requests.
  virtual bool MayRunInPlace() const { return false; }
  /// Whether all its requests are blind writes, so that its holds need no read quorum.
  virtual bool IsBlind() const { return false; }
  /// Whether the body waits for one reply after another, and may as well go on with a guess. The attempt ends
  /// without effect if a guess was wrong.
  virtual bool TakesGuesses() const { return false; }
};

/// The slots that a transaction declares. A short one may share its attempts with those of other clients that
/// need one of them. Its body must then not mind that the attempt has changed keys before, except in the
/// `watched` slots. It has the instant of the others.
struct Grouping {
  static constexpr size_t kUsualSlots = 12;
  /// The slots of further keys may be left out.
  static constexpr size_t kSlotsMax = 4096;
  using Slots = absl::InlinedVector<SlotId, kUsualSlots>;

  /// Whether a transaction of this size may share its attempts.
  static bool IsSmall(size_t words, size_t bytes) { return words <= 512 && bytes <= size_t{64} << 10; }

  /// Only transactions of one kind share.
  enum class Kind : uint8_t {
    kAlone,     ///< never shares
    kReads,     ///< writes nothing, and so cannot get the Outcome::kUnknown of a writer
    kOneRound,  ///< submits all its requests at the start
    kWatching,  ///< the same, and has `watched` slots
    kRounds,    ///< waits for replies before it submits the last ones
    kMove,      ///< the same, and its only declared slot should become the anchor
    kGuessing,  ///< the same as kRounds, and TakesGuesses
  };

  Slots slots = {};
  Kind kind = Kind::kAlone;
  /// Those of the slots in which it checks that keys have not changed.
  std::vector<SlotId> watched = {};
  /// Whether it ends instead of waiting for a slot and starting again, if it runs outside a line. The reply
  /// is kLostConflict, or kOutOfPatience if the slot is at long work.
  bool ends_at_conflict = false;
  /// Whether it ends with kLostConflict if many already wait for a turn, and with kOutOfPatience if an
  /// attempt takes so long that it probably waits for something.
  bool ends_if_delayed = false;
  /// Is called whenever it gives up its holds to wait for long work in this slot. Optional.
  using OnWithdrawn = std::function<void(SlotId busy)>;
  OnWithdrawn on_withdrawn = nullptr;
};

inline constexpr std::string_view kLostConflict = "conflict";
inline constexpr std::string_view kOutOfPatience = "patience";

/// Runs the transactions of one loop's clients.
class Transactions {
 public:
  using MakeBody = std::function<std::shared_ptr<TransactionBody>(Attempt* attempt)>;
  /// Is called at most once, and only while the MakeBody exists. Null: the transaction declares no slot.
  using FindGrouping = std::function<Grouping()>;

  virtual ~Transactions() = default;
  /// False while a member runs a version without transactions.
  virtual bool available() const = 0;
  /// Makes attempts until one commits, aborts or fails. Calls done exactly once, possibly before Run returns.
  /// After Outcome::kUnknown, all changes will be applied or none. After other failures, none is.
  virtual void Run(const SessionOptions& session, FindGrouping find_grouping, MakeBody make_body,
                   Callback done) = 0;
};

}  // namespace orrery::replication
