#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/base/long_insert.h"
#include "orrery/causality/hybrid_clock.h"
#include "orrery/replication/request.h"
#include "replication/protocol/hold_stamp.h"

namespace orrery::replication {

/// Identifies a transaction. The smaller id belongs to the older one.
struct TransactionId {
  causality::HybridTime begun = 0;
  uint64_t nonce = 0;
  auto operator<=>(const TransactionId&) const = default;
};

struct AttemptId {
  TransactionId transaction;
  uint64_t number = 0;
  bool operator==(const AttemptId&) const = default;
};

/// Makes a Request one step of a transaction over several slots (docs/internals/features.md). Steps travel
/// like all requests, and their replies wait for the slot's commit point like all replies.
struct Step {
  /// These numbers are sent: never reuse one.
  enum class Kind : uint8_t {
    kRun = 0,          ///< takes or continues a hold; runs the request's command, or returns the HoldStamp
    kAwait = 1,        ///< waits for any holder, then takes the hold; for an attempt that holds nothing else
    kRenew = 2,        ///< sets the hold's lease; payload: the error for waiting commands, if any
    kPrepare = 3,      ///< turns the changes into an event, the part, and returns it without applying it
    kCommit = 4,       ///< applies the changes; payload: the commit record, if any; returns the record's dot
    kApply = 5,        ///< applies the part in the payload, unless the slot has it already
    kRelease = 6,      ///< drops the changes, which will never commit; payload: empty or kDroppedAttempt
    kReadRecords = 7,  ///< returns the slot's row of commit records
    kForget = 8,       ///< removes the commit record whose dot is the payload
    kLastRun = 9,      ///< like kRun, and also prepares the hold if it has small changes
    kAddPiece = 10,    ///< adds the payload to the changes, as the next piece of a large commit record
    kReadPiece = 11,   ///< returns a piece; payload: the dot of its record, and its number
    kWithdraw = 12,    ///< ends the attempt's steps that wait behind long work; payload: EncodeLongHold
  };

  Kind kind = Kind::kRun;
  AttemptId attempt = {};
  /// The number of earlier kRun, kLastRun, kAwait and kAddPiece steps of the attempt in this slot.
  uint64_t sequence = 0;
  /// The hold that answered the earlier steps; 0 if no answer has arrived yet.
  uint64_t token = 0;
  /// The hold ends if no other step arrives for this long.
  uint64_t lease_ms = 0;
  /// Only for a guess, once the leader knows it. Not encoded.
  std::shared_ptr<const HoldStamp> stamp = {};

  bool may_take_hold() const { return kind == Kind::kRun || kind == Kind::kLastRun || kind == Kind::kAwait; }
  bool takes_hold() const { return may_take_hold() && sequence == 0; }
  bool operator==(const Step&) const = default;
};

/// The payload of a kRelease if the attempt's commands do not count as run, and so must send no
/// notifications.
inline constexpr std::string_view kDroppedAttempt = "d";

/// How long a prepared hold stays after its leader is gone, so that recovery can bring the part first.
inline constexpr uint64_t kInDoubtLeaseMs = 400;

/// Smaller parts cost little in a commit record.
inline constexpr size_t kLargePartBytes = size_t{64} << 10;

/// Erasing a row takes about as long as applying this many bytes of a part.
inline constexpr size_t kBytesPerErasedRow = 16;

void EncodeStep(const Step& step, Encoder* out);
Step DecodeStep(Decoder* in);

/// Makes the request a step, with the quorums that this step needs.
void SetStep(const Step& step, Request* request);
/// The request for a step that runs no command. It borrows a large payload if that has an owner.
Request StepRequest(const SessionOptions& session, SlotId slot, const Step& step,
                    std::string_view payload = {}, const BytesOwner& owner = nullptr);
std::string_view PayloadOf(const Request& request);

/// The age from which the hold of another attempt counts as long work.
std::string EncodeLongHold(uint64_t age_us);
uint64_t DecodeLongHold(std::string_view payload);

struct StepReply {
  enum class Verdict : uint8_t {
    kDone = 0,
    kChanged = 1,    ///< done, and the hold has changes
    kYield = 2,      ///< an older transaction holds the slot; for a guess, see Guesser::Submit
    kLost = 3,       ///< the hold or record is gone, or the step does not fit the slot's state
    kWithdrawn = 4,  ///< a kWithdraw has taken the step out of its queue
  };
  Verdict verdict = Verdict::kDone;
  uint64_t token = 0;
  /// After a command: the size of all changes of the hold. After kApply: kBytesPerErasedRow for each row that
  /// the part's scopes erase one by one.
  uint64_t changed_bytes = 0;
  std::string body = {};
  std::string part = {};  ///< set if the step has prepared the hold

  bool ok() const { return verdict == Verdict::kDone || verdict == Verdict::kChanged; }
};

std::string EncodeStepReply(StepReply reply, const AfterPiece& after_piece = nullptr);
/// Returns nullopt, and leaves the response as it is, if the step has failed with an error for the client.
std::optional<StepReply> TakeStepReply(Response* response);

}  // namespace orrery::replication
