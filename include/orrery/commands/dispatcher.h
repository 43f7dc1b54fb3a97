#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orrery/commands/atomic_commands.h"
#include "orrery/commands/blocked_call.h"
#include "orrery/commands/cluster_access.h"
#include "orrery/commands/command_table.h"
#include "orrery/commands/databases.h"
#include "orrery/commands/encoding_limits.h"
#include "orrery/commands/gathered_replies.h"
#include "orrery/replication/pending_request.h"
#include "orrery/replication/transactions.h"

namespace orrery::commands {

/// The entry node joins or parses this much of a long reply in one turn.
inline constexpr size_t kReplyBytesPerTurn = size_t{1} << 20;

/// The services and state that a Dispatcher shares with its operations.
struct DispatchEnvironment {
  replication::RequestRouter& router;
  ClusterAccess& cluster;
  uint64_t random_state;
  uint64_t blocking_calls = 0;  ///< number started so far
  /// nullptr inside a transaction.
  replication::Transactions* transactions = nullptr;
  AtomicCommands atomic_commands = AtomicCommands::kWrites;
  std::vector<std::string> encoding_limits = {};  ///< encoded; empty for the defaults
  uint32_t databases = kDefaultDatabases;         ///< the setting
  bool is_in_transaction = false;
  size_t request_bytes_max = replication::kRequestBytesMax;
  size_t reply_bytes_max = replication::kReplyBytesMax;
  /// Set if the transaction consists of one command. It aborts if that command replies with an error.
  replication::Attempt* own_attempt = nullptr;
  std::weak_ptr<void> fan_sharers = {};  ///< see FanShare
  GatheredReplies gathered_replies = {};
  /// What an MGET over several slots expects of each value, until it has replies. With the largest estimate,
  /// about 64 keys still take one round.
  static constexpr size_t kExpectedValueBytesMax = size_t{64} << 10;
  size_t expected_value_bytes = kExpectedValueBytesMax;
  /// The keys in each slot that the latest SCAN has visited.
  double scanned_keys_per_slot = 5;

  bool HasTransactions() const { return transactions != nullptr && transactions->available(); }
  /// A pseudorandom number (splitmix64). The same seed gives the same sequence.
  uint64_t NextRandom();
};

/// Turns a command into single-slot requests at the entry node, and combines their replies.
///
/// If all keys share a slot, the command is one atomic request. Otherwise CommandSpec::routing decides how to
/// split it. AtomicCommands decides whether the parts form a transaction. If they do not and several fail,
/// the client gets the error for the earliest key, or UNKNOWN if another part has written
/// (docs/use/guarantees.md). Commands that cover the whole keyspace, such as SCAN and FLUSHALL, send
/// internal requests to the slots.
///
/// One per loop, used on its thread. Must outlive every callback that it gives to the router and the cluster.
class Dispatcher {
 public:
  using Done = std::function<void(std::string reply)>;

  Dispatcher(replication::RequestRouter* router, ClusterAccess* cluster, uint64_t random_seed,
             replication::Transactions* transactions = nullptr);

  DispatchEnvironment& environment() { return environment_; }
  void SetAtomicCommands(AtomicCommands setting) { environment_.atomic_commands = setting; }
  void SetDatabases(uint32_t setting) { environment_.databases = setting; }
  /// Sets the limits for later OBJECT ENCODING calls, regardless of which node executes them.
  void SetEncodingLimits(const EncodingLimits& limits);

  /// Runs the command and later calls done exactly once, with a complete reply in the session's protocol.
  /// args must stay valid only until Dispatch returns. Requests for the same slot are submitted in call
  /// order, except for commands where RunsAlone() is true.
  /// shared: if given, it has the args. Most commands then do not copy them.
  /// slot_of_one_key: the result of SlotOfOneKey, if the caller has it.
  /// REQUIRES: args resolve to spec, and its routing is not kServer (HELP subcommands are allowed).
  void Dispatch(const CommandSpec& spec, const SessionOptions& session, Args args, Done done,
                const SharedStringsPtr& shared = nullptr, std::optional<SlotId> slot_of_one_key = {});
  /// nullopt unless the routing is kOneKey.
  static std::optional<SlotId> SlotOfOneKey(const CommandSpec& spec, Args args) {
    if (spec.routing != RoutingPolicy::kOneKey) return std::nullopt;
    return SlotOf(args[static_cast<size_t>(spec.keys.first)]);
  }
  /// Resolves the command first. A lookup error becomes the reply.
  void Dispatch(const SessionOptions& session, Args args, Done done);

  /// Like Dispatch, for RoutingPolicy::kBlocking. The caller can interrupt the wait through `blocked`.
  void Block(const CommandSpec& spec, const SessionOptions& session, Args args,
             std::shared_ptr<BlockedCall> blocked, Done done);
  /// Like Dispatch, but a blocking command replies at once if it finds nothing, as inside MULTI.
  void DispatchWithoutWaiting(const CommandSpec& spec, const SessionOptions& session, Args args, Done done,
                              const SharedStringsPtr& shared = nullptr);

  /// Whether every call of the command may take several rounds. To keep a client's commands in order, the
  /// caller must not overlap such a command with any other from that client.
  static bool RunsAlone(const CommandSpec& spec);
  /// The same for one call. RENAME, for example, runs alone only if its keys are in two slots.
  static bool RunsAlone(const CommandSpec& spec, Args args, AtomicCommands setting);
  /// Whether the call is a read such as MGET with keys in several slots. It need not run alone. But if it
  /// does, it can start again when one of its keys expires under it (SessionOptions::is_pipelined).
  static bool ReadsSeveralSlots(const CommandSpec& spec, Args args);
  /// The slot in which the command's handler can do all the work, if there is one.
  static std::optional<SlotId> SoleSlot(const CommandSpec& spec, Args args);

 private:
  void SubmitOne(const CommandSpec& spec, const SessionOptions& session, SlotId slot, Args args, Done&& done,
                 const SharedStringsPtr& shared = nullptr);
  void DispatchKeys(const CommandSpec& spec, const SessionOptions& session, Args args, Done done,
                    const SharedStringsPtr& shared = nullptr);
  void AnswerHelp(const SessionOptions& session, Args args, Done done);
  void AnswerError(std::string_view error, Done done);
  void AnswerLater(std::string reply, Done done);

  DispatchEnvironment environment_;
};

/// Whether all requests of the command leave at once in a transaction, so that later ones cannot overtake
/// them.
bool TakesOneRound(const CommandSpec& spec, Args args);

}  // namespace orrery::commands
