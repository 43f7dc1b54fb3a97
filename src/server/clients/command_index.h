#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "orrery/commands/command.h"
#include "orrery/commands/command_table.h"

namespace orrery::server {

struct ServerCall;
/// Answers one command at once through call.reply, or later after call.Defer().
using ServerHandler = void (*)(ServerCall& call);
/// Replaces secret arguments, such as passwords, with kHiddenArgument. Only the command's name is known to be
/// valid.
using SecretHider = void (*)(std::span<std::string_view> args);
inline constexpr std::string_view kHiddenArgument = "(redacted)";

/// How a command names the script that it runs.
enum class ScriptKind : uint8_t { kNone, kSource, kDigest, kFunction };

/// A command's spec, plus what the server needs to run it.
struct CommandEntry {
  const commands::CommandSpec* spec = nullptr;
  std::string full_name;               ///< "get", "client|kill"
  size_t id = 0;                       ///< index into LoopMetrics
  ServerHandler handler = nullptr;     ///< nullptr: the CommandRunner runs it
  SecretHider hide_secrets = nullptr;  ///< nullptr: the command has no secrets
  bool alone = false;                  ///< never overlaps with earlier or later commands of the same client
  bool may_write = false;              ///< blocked by CLIENT PAUSE WRITE
  bool uses_catalog = false;
  bool uses_bus = false;
  bool flushes = false;   ///< makes all tracking clients drop their caches
  bool is_queued = true;  ///< after MULTI, it waits for EXEC
  ScriptKind script = ScriptKind::kNone;
};

/// Binds a command in the table to a handler in this module.
struct ServerCommand {
  std::string_view full_name;
  ServerHandler handler;
  bool alone = false;
  SecretHider hide_secrets = nullptr;
  ScriptKind script = ScriptKind::kNone;
};

/// Gives every command and subcommand an id for its counters, and holds the server's own handlers. Built once
/// and immutable, so it is thread-safe.
class CommandIndex {
 public:
  static const CommandIndex& Get();

  /// Looks up a command as the client sent it. For an unknown command, returns nullptr and sets *error to
  /// Redis's error text. For wrong arity, sets *error but still returns the entry.
  const CommandEntry* Find(commands::Args args, std::string* error) const;
  const CommandEntry* FindByName(std::string_view full_name) const;
  const CommandEntry& EntryOf(const commands::CommandSpec& spec) const {
    return entries_[by_spec_.at(&spec)];
  }
  const std::vector<CommandEntry>& entries() const { return entries_; }

 private:
  CommandIndex();
  void Add(const commands::CommandSpec& spec, const commands::CommandSpec* parent);

  std::vector<CommandEntry> entries_;
  std::unordered_map<const commands::CommandSpec*, size_t> by_spec_;
};

/// The handlers, by family. Add each new file of server commands here.
std::span<const ServerCommand> ConnectionHandlers();
std::span<const ServerCommand> ClientHandlers();
std::span<const ServerCommand> ConfigHandlers();
std::span<const ServerCommand> InfoHandlers();
std::span<const ServerCommand> ObservationHandlers();
std::span<const ServerCommand> MemoryHandlers();
std::span<const ServerCommand> SyncHandlers();
std::span<const ServerCommand> ProcessHandlers();
std::span<const ServerCommand> ClusterHandlers();
std::span<const ServerCommand> RingHandlers();
std::span<const ServerCommand> ReplicaHandlers();
std::span<const ServerCommand> TransactionHandlers();
std::span<const ServerCommand> ScriptHandlers();
std::span<const ServerCommand> FunctionHandlers();
std::span<const ServerCommand> PubsubHandlers();
std::span<const ServerCommand> TrackingHandlers();

}  // namespace orrery::server
