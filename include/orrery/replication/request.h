#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/codec.h"
#include "orrery/base/node_id.h"
#include "orrery/base/packed_strings.h"
#include "orrery/base/slot.h"
#include "orrery/messaging/endpoint.h"
#include "orrery/storage/encoded_rows.h"
#include "orrery/storage/transaction.h"

namespace orrery::replication {

/// The narrow interface between `commands` and `replication`. A command says which slot it needs and how it
/// behaves. Replication finds the coordinator, gathers the quorums and decides when to reply.

/// How a command behaves, and thus which quorums it needs (docs/internals/replication.md).
struct Traits {
  bool reads = false;   ///< reads stored rows: R nodes are compared before it runs
  bool writes = false;  ///< may make an event: W nodes must be in reach before it runs
  /// Needs no stored data (SET, MSET, DPUT). A fallback may run it while no home is in reach.
  bool blind = false;
  bool idempotent = false;  ///< running it twice does no harm: it may be sent again to another node
  bool blocks = false;      ///< waits at the coordinator until there is something to reply (BlockedRequests)
  bool operator==(const Traits&) const = default;
};

/// The arguments of a command, including its name.
using Arguments = PackedStrings;

struct Request;
struct Step;

struct Awaited {
  std::string_view key;
  std::string_view part = {};  ///< see storage::Audience
};

/// Tells which keys are reserved for clients that have waited longer than others. Lets handlers consult
/// the coordinator's queue without depending on the coordinator.
class KeyReservations {
 public:
  virtual ~KeyReservations() = default;
  /// name: how blocked requests name what they await. elements: how many it has.
  virtual bool IsReserved(const Request& request, std::string_view name, Awaited awaited,
                          uint64_t elements) const = 0;
};

/// The one time at which all requests of a transaction or of a command over several slots run
/// (docs/internals/features.md).
struct Instant {
  uint64_t ms = 0;  ///< since the epoch; 0: none, so the coordinator reads its own clock
  /// What happens if a later command has already found one of the request's keys expired. True: the request
  /// does not run, and gets a LateReply. False: it runs at the time at which that key expired.
  bool is_strict = false;
  /// The entry node's clock when it forwarded the request. It tells a wrong clock from an old instant.
  uint64_t entry_clock_ms = 0;
};

/// The connection settings that travel with each command, from the client's session to the coordinator.
struct SessionOptions {
  uint8_t db = 0;
  uint8_t resp = 2;          ///< protocol version of the reply: 2 or 3
  uint8_t read_quorum = 0;   ///< 0: the cluster's R
  uint8_t write_quorum = 0;  ///< 0: the cluster's W
  uint32_t timeout_ms = 0;   ///< 0: as configured
  messaging::Tracker tracker = {};
  /// SCAN, DBSIZE and the like cover only the slots that the entry node coordinates. Not encoded.
  bool own_slots_only = false;
  /// The client's next commands may start before this one ends, so it must not run a second time. Not
  /// encoded.
  bool is_pipelined = false;
  bool no_touch = false;  ///< CLIENT NO-TOUCH: reads do not count as uses of their keys
  /// The entry node's setting, for commands that can name another database. 0: that of the coordinator.
  uint32_t databases = 0;
  /// A lower limit for the reply, if the request can run again with a higher one. 0: kReplyBytesMax.
  uint32_t reply_share = 0;
  Instant instant = {};
};

/// One command for one slot, as the entry node sends it to the coordinator.
struct Request : SessionOptions {
  Request() = default;
  Request(const SessionOptions& options, SlotId target) : SessionOptions(options), slot(target) {}

  SlotId slot = 0;
  Traits traits;
  /// It runs on a copy and has no effect, so it counts in no statistics (Guesser). Not encoded.
  bool is_guess = false;
  /// For a forwarded request: when the other node sent it, on this node's monotonic clock. Calculated from
  /// the frame (FrameDelay), so it is not encoded. 0: the request comes from a client of this node.
  uint64_t sent_ms = 0;
  /// The node that forwarded the request, and the id and count of its ForwardMessage. Not encoded either.
  NodeId entry;
  uint64_t entry_request_id = 0;
  uint64_t entry_count = 0;
  /// What the request makes its coordinator replicate, beyond its own bytes. The sender waits longer for
  /// that. Not encoded.
  size_t implied_bytes = 0;
  Arguments args;
  /// For a blocking command: the client's QueuePlace. Places are compared as bytes, and the lowest is
  /// served first. A place stays valid when another node becomes the coordinator. A request with a place
  /// first removes any request that is blocked in its slot under the same place. Empty: no place.
  std::string place;
  /// The index of the first key in the arguments of a blocking request.
  static constexpr size_t kBlockedKeys = 2;
  /// A blocked request that only reads may give this reply. The coordinator then runs it again at once, as an
  /// ordinary request, and sends that reply instead.
  static constexpr std::string_view kRunUnblocked = "+RUN\r\n";
  /// Set by the coordinator while it executes the request.
  const KeyReservations* reservations = nullptr;
  /// Rows of other slots that the command needs. Read-only at the coordinator.
  storage::EncodedRows attachments;
  /// Set if the request is a step of a transaction over several slots.
  std::shared_ptr<const Step> step;

  /// Whether the command may take elements from the key, or must leave them to clients that came earlier.
  bool MayTake(std::string_view key, uint64_t elements) const { return MayTake(key, {key}, elements); }
  bool MayTake(std::string_view name, Awaited awaited, uint64_t elements) const {
    return place.empty() || reservations == nullptr ||
           !reservations->IsReserved(*this, name, awaited, elements);
  }
};

/// The size of the arguments and attachments. They are nearly all of a large request.
size_t RequestBytes(const Request& request);
void EncodeRequest(const Request& request, Encoder* out);
/// The same bytes in parts. Attachments and long borrowed arguments are not copied.
std::vector<SharedBytes> EncodeLongRequest(const Request& request);
/// input: if given, all that `in` reads. The request then borrows from it.
Request DecodeRequest(Decoder* in, const std::shared_ptr<std::string>& input = nullptr);

/// How a request ended. ErrorText translates it for the client.
enum class Outcome : uint8_t {
  kReply = 0,        ///< the command ran, perhaps with an error; `reply` is RESP
  kNoReplicas = 1,   ///< fewer than W healthy nodes; nothing was applied
  kClusterDown = 2,  ///< not enough nodes to read, or none to coordinate; nothing was applied
  kUnknown = 3,      ///< may have been applied, but is not known to be on W nodes
  kNotHere = 4,      ///< between nodes only: the receiver does not run the request; nothing was applied
  kDiskError = 5,    ///< the coordinator's disk refuses writes; nothing was applied
};

/// Reasons for Outcome::kClusterDown that never apply to a blind write.
inline constexpr char kNoHomeInReach[] = "no home of the slot is in reach";
inline constexpr char kTooFewNodesToRead[] = "not enough nodes to read";

struct Response {
  Outcome outcome = Outcome::kReply;
  std::string reply;  ///< RESP if `outcome` is kReply, otherwise a detail for the error text
  /// Between nodes only. If not 0, the reply is bound: the entry node holds it until it has the coordinator's
  /// events of the slot up to this counter (HeldReplies).
  uint64_t after = 0;
};

/// Whether a request has failed for a reason that would not stop a blind write.
inline bool CannotBeRead(const Response& response) {
  return response.outcome == Outcome::kClusterDown &&
         (response.reply == kNoHomeInReach || response.reply == kTooFewNodesToRead);
}

/// The RESP error, with "-" and CRLF, for an outcome other than kReply. No other code turns outcomes into
/// text.
std::string ErrorText(const Response& response);

/// The reply if `what` is larger than bytes_max, so that a command is not run or its reply is not passed on.
Response TooLarge(std::string_view what, size_t bytes_max);
inline Response CommandTooLarge(size_t bytes_max) {
  return TooLarge("what the command writes", bytes_max);
}
Response TransactionTooLarge(size_t bytes_max);
bool IsTransactionTooLarge(const Response& response);
/// For a command or transaction that writes more than the disk has room for.
Response NoRoomFor(size_t bytes_max);
bool IsNoRoom(const Response& response);
/// Whether this is a failure or an error. An earlier try at another coordinator need not have met it.
bool MayDenyAnEarlierTry(const Response& response);
inline constexpr size_t kRequestBytesMax = size_t{2} << 30;
/// For a request that is too large, with the rows that it needs of other slots.
Response RequestTooLarge(size_t bytes_max);
inline constexpr size_t kReplyBytesMax = size_t{2} << 30;
/// Replaces the reply of a command that has run.
Response ReplyTooLarge(size_t bytes_max);
/// The limit that a ReplyTooLarge names; nullopt for any other reply.
std::optional<uint64_t> LimitOfTooLargeReply(std::string_view reply);
/// Like ReplyTooLarge, if the command's changes were dropped.
Response ReplyWouldBeTooLarge(size_t bytes_max);
/// For a request that got an error instead of its own reply: whether it may still have been applied.
bool MayBeApplied(const Response& failure);

/// The reply if a request has come too late for its strict Instant. Only nodes see it. now_ms: the
/// coordinator's clock.
Response LateReply(uint64_t now_ms);
/// The clock in a LateReply; nullopt for any other reply.
std::optional<uint64_t> ClockOfLateReply(std::string_view reply);

using Callback = std::function<void(Response)>;

/// Runs commands and internal requests for one slot against a transaction. Implemented by `commands`; one per
/// loop, called by the coordinator. The result depends only on the request and the transaction.
class CommandExecutor {
 public:
  virtual ~CommandExecutor() = default;
  /// Writes the reply as RESP.
  virtual void Execute(const Request& request, storage::Transaction* transaction, std::string* reply) = 0;
  /// Like Execute, for a read that can run elsewhere instead. Returns false if the transaction has failed or
  /// changed, or if the reply exceeds its share. The read then counts in no statistics.
  virtual bool TryRead(const Request& /*request*/, storage::Transaction* /*transaction*/,
                       std::string* /*reply*/) {
    return false;
  }
  /// Whether it notes each use of a key, for eviction.
  virtual bool NotesUses() const { return false; }
  /// The rows that the request will probably read first, for prefetching.
  virtual storage::RowHints GuessRows(const Request& /*request*/, const storage::RowStore& /*store*/) const {
    return {};
  }
  /// Adds the reads that the request will probably need, and that the store lacks. All are of its slot.
  virtual void GuessMisses(const Request& /*request*/, bool /*slot_has_collections*/,
                           const storage::RowStore& /*store*/,
                           std::vector<storage::DiskRead>* /*reads*/) const {}
  /// Whether the request, however short, is likely to read the largest collection of its slot.
  virtual bool ReadsWholeKeys(const Request& /*request*/) const { return false; }
  /// Whether the request may take long even on a few small rows.
  virtual bool MayComputeLong(const Request& /*request*/) const { return false; }
  /// Whether the request usually takes little time on a large key.
  virtual bool IsFast(const Request& /*request*/) const { return true; }
  /// What this argument of a request that blocks waits for.
  virtual Awaited AwaitedBy(const Request& request, size_t arg) const { return {request.args[arg]}; }
};

}  // namespace orrery::replication
