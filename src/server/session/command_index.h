#pragma once

#include <cstddef>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "orrery/commands/command.h"
#include "orrery/commands/command_table.h"
#include "server/ports/face.h"

namespace orrery::server {

struct ServerCall;  // the index only stores the handlers; the worker calls them

/// Answers one command at once through call.reply, or later after call.Defer().
using ServerHandler = void (*)(ServerCall& call);
/// Replaces secret arguments, such as passwords, with kHiddenArgument. Only the command's name is known to be
/// valid.
using SecretHider = void (*)(std::span<std::string_view> args);
inline constexpr std::string_view kHiddenArgument = "(redacted)";

/// How a command names the script that it runs.
enum class ScriptKind : uint8_t { kNone, kSource, kDigest, kFunction };

/// What a command means for the order of a pipeline. See AdditionOrder.
enum class PipelineRole : uint8_t {
  kNone,
  kAddition,  ///< adds to a type that serves as a queue or an index, such as LPUSH or SADD
  kStore,     ///< adds to a string or a hash, such as SET or HSET
};

/// A command's spec, plus what the server needs to run it.
struct CommandEntry {
  const commands::CommandSpec* spec = nullptr;
  std::string full_name;               ///< "get", "client|kill"
  size_t id = 0;                       ///< index into LoopMetrics
  ServerHandler handler = nullptr;     ///< nullptr: the CommandRunner runs it
  SecretHider hide_secrets = nullptr;  ///< nullptr: the command has no secrets
  bool alone = false;                  ///< never overlaps with earlier or later commands of the same client
  ScriptKind script = ScriptKind::kNone;
  PipelineRole pipeline_role = PipelineRole::kNone;
  uint16_t handling = 0;  ///< the spec's and its container's

  bool Has(commands::CommandFlag flag) const { return (spec->flags & flag) != 0; }
  bool Has(commands::HandlingFlag flag) const { return (handling & flag) != 0; }
  bool Is(commands::Role role) const { return spec->role == role; }
  /// Whether the command gets kClusterDisabled. Operators keep CLUSTER MEET, FORGET and RESET.
  bool IsDisabled(Face face) const {
    return Has(commands::kNeedsClusterSupport) && IsStandalone(face) && !Has(commands::kAdmin);
  }
};

/// Binds a command in the table to a handler in this module.
struct ServerCommand {
  std::string_view full_name;
  ServerHandler handler;
  bool alone = false;
  SecretHider hide_secrets = nullptr;
  ScriptKind script = ScriptKind::kNone;
};

/// Gives every command and subcommand an id for its counters, and holds the server's own handlers. Immutable,
/// so it is thread-safe.
class CommandIndex {
 public:
  explicit CommandIndex(std::initializer_list<std::span<const ServerCommand>> families);
  /// An index of another table, whose ids follow those of `earlier`. Ignores the handlers of commands that
  /// the table lacks. Of two handlers for one command, the later one counts.
  CommandIndex(const commands::CommandTable& table, const CommandIndex& earlier,
               std::initializer_list<std::span<const ServerCommand>> families);

  /// Looks up a command as the client sent it. For an unknown command, returns nullptr and sets *error to
  /// Redis's error text. For wrong arity, sets *error but still returns the entry.
  const CommandEntry* Find(commands::Args args, std::string* error) const;
  const CommandEntry& EntryOf(const commands::CommandSpec& spec) const {
    return entries_[by_spec_.at(&spec)];
  }
  const std::vector<CommandEntry>& entries() const { return entries_; }
  /// Greater than all ids.
  size_t id_end() const { return first_id_ + entries_.size(); }

 private:
  void AddTable();
  /// False if the table has no such command.
  bool Bind(const ServerCommand& command);
  void Add(const commands::CommandSpec& spec, const commands::CommandSpec* parent);

  const commands::CommandTable& table_;
  const size_t first_id_ = 0;
  std::vector<CommandEntry> entries_;
  std::vector<size_t> top_level_;  ///< positions in entries_, in the order of CommandTable::commands
  std::unordered_map<const commands::CommandSpec*, size_t> by_spec_;
};

}  // namespace orrery::server
