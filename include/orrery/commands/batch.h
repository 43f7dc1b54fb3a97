#pragma once

#include <algorithm>
#include <array>
#include <bitset>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orrery/commands/command_table.h"
#include "orrery/runtime/lazily_freed.h"
#include "orrery/scripting/engine.h"

namespace orrery::commands {

struct Refusal;
struct Restriction;

/// Redis's error for a command that would add data when there is no room. Clients recognize its text.
inline constexpr std::string_view kOutOfRoom = "OOM command not allowed when used memory > 'maxmemory'.";

/// What a statement gets if the reply to its batch has no element for it.
inline constexpr std::string_view kMalformedStatementReply = "-ERR the command's reply is malformed\r\n";

/// Redis's reply to the commands that wait behind a busy script or function.
constexpr std::string_view BusyError(bool is_function) {
  return is_function
             ? "-BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.\r\n"
             : "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n";
}

/// The code that an EVAL, EVALSHA or FCALL runs.
struct Script {
  /// The same for all calls of one script or function.
  std::string Name() const { return sha + function; }
  void RunFor(uint64_t client, std::shared_ptr<const Restriction> its_restriction) {
    client_id = client;
    restriction = std::move(its_restriction);
  }

  std::string sha;                            ///< of the source
  std::shared_ptr<const std::string> source;  ///< a script or a library
  std::string function;                       ///< empty for a script
  bool read_only = false;
  /// The disks are full: a `denyoom` command fails unless the script has written already. Such a script runs
  /// at its entry node.
  bool is_out_of_room = false;
  /// The rights of its client when the script arrived. Null if the client may do everything.
  std::shared_ptr<const Restriction> restriction = {};
  uint64_t client_id = 0;
};

/// One command of a Batch.
struct Statement {
  /// A command that the Dispatcher takes, or the one that names the script. Its arity is checked.
  const CommandSpec* spec = nullptr;
  uint8_t db = 0;
  uint8_t resp = 2;
  /// For a script: the command's name, any word, a valid number of keys, the keys, and the other arguments.
  replication::Arguments args = {};
  std::shared_ptr<Script> script = {};  ///< null for a command

  bool MayWrite() const { return script ? !script->read_only : (spec->flags & kWrite) != 0; }
};

inline size_t ArgumentBytes(const std::vector<Statement>& statements) {
  size_t bytes = 0;
  for (const Statement& statement : statements) bytes += statement.args.bytes();
  return bytes;
}

/// The keys among the arguments of a script's Statement.
Args KeysOfScript(Args args);

struct WatchedKey {
  uint8_t db = 0;
  std::string key;
  std::string version;  ///< from BatchRunner::Watch
};

/// The PUBLISH and SPUBLISH calls of scripts, in order, by the index of their statement.
using ScriptMessages = std::multimap<size_t, replication::Arguments>;

/// Whether the command is PUBLISH or SPUBLISH.
inline bool Publishes(const CommandSpec& spec) {
  return (spec.flags & kPubsub) != 0 && (spec.flags & kMayReplicate) != 0;
}

/// Bounds how long scripts of a pipeline keep their slots, and how old their shared instant gets.
inline constexpr uint64_t kPipelineMsMax = 25;

/// What a caller must know before it runs the statements of a failed batch again.
struct BatchFailure {
  bool may_be_applied = false;
  bool was_stuck = false;        ///< it has given way, because a statement was slow or waited for its slot
  std::string reply_if_applied;  ///< only for a batch that gives way and has held its slots
  std::optional<size_t> killed;  ///< the index of the statement that SCRIPT KILL has ended
};

/// Commands that run as one transaction: those between MULTI and EXEC, or a single script.
struct Batch {
  runtime::LazilyFreed<std::vector<Statement>> statements;
  runtime::LazilyFreed<std::vector<WatchedKey>> watched;
  /// True: the reply is an array of the statements' replies, or a null array if a watched key has changed.
  /// False: there is one statement, and its reply is the batch's.
  bool is_exec = false;
  /// Receives the slots that the batch may have changed, for WAIT. Optional; must stay valid until the reply.
  std::bitset<kSlotCount>* written = nullptr;
  /// If set, receives the messages after the commit, for the caller to publish. Must stay valid until the
  /// reply.
  ScriptMessages* messages = nullptr;
  /// The client has sent the statements one by one, and some take rounds. Each script gets a TIME of its own.
  /// After kPipelineMsMax, the batch commits what has run. Its reply then has fewer elements.
  bool is_pipeline = false;
  /// The statements have nothing to do with each other, and the caller can run them one by one. So the batch
  /// fails without effect if it loses a conflict or is stuck. It would keep others from all its slots.
  bool gives_way = false;
  /// Optional; must stay valid until the reply. It has a meaning only if the batch as a whole fails.
  BatchFailure* failure = nullptr;
  /// When its only script began, if that has already run out of time in one slot.
  std::optional<uint64_t> started_ms = {};
  /// The entry node's ScriptHost::busy_threshold_ms, if the coordinator can read it. Set by BatchRunner.
  std::optional<uint64_t> busy_threshold_ms = {};

  bool MayWrite() const { return std::ranges::any_of(statements, &Statement::MayWrite); }
};

/// What scripts need from their node. One per loop.
struct ScriptHost {
  scripting::Engine* engine = nullptr;
  uint64_t busy_threshold_ms = 5000;  ///< 0: a script never counts as busy
  /// Microseconds since the epoch, for TIME and for time limits.
  std::function<uint64_t()> wall_us = {};
  /// The last TIME that a script has got at each recent instant. For BatchClock.
  struct LastTime {
    uint64_t instant_ms = 0;
    uint64_t time_us = 0;
  };
  mutable std::array<LastTime, 2 * kPipelineMsMax> last_times = {};
  /// Whether the cluster follows another server. A script that may not write then gets -READONLY. Optional.
  std::function<bool()> is_replica = {};
  /// Translates a name by `rename-command`; an empty result means that there is no such command. Optional.
  std::function<std::string(std::string_view name)> own_name = {};
  /// Returns the error for a command that the node's settings disable, or else an empty string. Optional.
  std::function<std::string_view(const CommandSpec& spec)> refusal = nullptr;
  /// Runs a command that the node answers itself, such as INFO. Calls done once, later. Optional.
  std::function<void(const SessionOptions& session, Args args, std::function<void(std::string reply)> done)>
      run_on_node = {};
  /// Is told of each command that a script has run on this loop. Optional.
  std::function<void(const CommandSpec& spec, std::string_view reply)> on_call = {};
  /// Is told of each call that a script of this loop's client had no right to make. Optional.
  std::function<void(const Script& script, const Refusal& refusal)> on_refusal = {};
  /// The rights that have recently arrived with scripts, by their description. For RunSlotBatch.
  mutable std::map<std::string, std::shared_ptr<const Restriction>, std::less<>> restrictions = {};
  /// For PUBLISH and SPUBLISH. A script gets the count at once, but its messages wait until it has committed.
  /// Required if run_on_node is set.
  std::function<uint64_t(const SessionOptions& session, Args args)> count_receivers = {};
  std::function<void(Args args)> publish = {};
  /// While is_monitored returns true, scripts run at their entry node and report their calls. Optional.
  std::function<bool()> is_monitored = {};
  std::function<void(const CommandSpec& spec, uint8_t db, Args args)> monitor = {};
};

}  // namespace orrery::commands
