#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// The result of Resolve: a command that accepts the arguments, or an error for the client.
struct Resolved {
  const CommandSpec* command = nullptr;  ///< the subcommand, if there is one
  const CommandSpec* parent = nullptr;   ///< set for a subcommand
  std::string error;                     ///< without the leading '-'; set exactly when command is nullptr

  explicit operator bool() const { return command != nullptr; }
};

/// Maps names to commands and subcommands. Immutable and thread-safe. Lookups ignore case and allocate only
/// for errors, whose texts match Redis 7.0.
class CommandTable {
 public:
  static const CommandTable& Get();

  /// Builds a table from the given specs, which must outlive it and have unique names.
  explicit CommandTable(std::vector<std::span<const CommandSpec>> families);

  /// Returns nullptr for an unknown name. For a name such as "client|kill", use FindFull.
  const CommandSpec* Find(std::string_view name) const;
  static constexpr size_t kUnknown = SIZE_MAX;
  /// The command's index in commands(), or kUnknown. GCC would pass an optional through memory.
  size_t IndexOf(std::string_view name) const;
  /// Returns nullptr for an unknown name.
  static const CommandSpec* FindSubcommand(const CommandSpec& parent, std::string_view name);
  /// Looks up a full name such as "get" or "client|kill". Sets *parent for a subcommand.
  const CommandSpec* FindFull(std::string_view full_name, const CommandSpec** parent) const;

  /// Finds the command or subcommand and checks its arity. A container that is called without a subcommand
  /// (COMMAND) resolves to itself. REQUIRES: !args.empty().
  Resolved Resolve(Args args) const;
  /// Like Resolve, but ignores the arity and returns nullptr for an unknown name. Sets *parent if args ask
  /// for a subcommand of a known container, even an unknown subcommand.
  const CommandSpec* Lookup(Args args, const CommandSpec** parent) const;

  /// The top-level commands, in family order.
  const std::vector<const CommandSpec*>& commands() const { return commands_; }

 private:
  static constexpr size_t kBuckets = 1024;

  /// Holds enough of a name to recognize most commands without reading their specs.
  struct Bucket {
    uint64_t head = 0;    ///< stands for the name's first eight bytes, in lower case
    uint32_t length = 0;  ///< of the name; 0: the bucket is empty
    uint32_t index = 0;   ///< into commands_
  };

  void Insert(const CommandSpec& spec);

  std::vector<const CommandSpec*> commands_;
  std::array<Bucket, kBuckets> buckets_{};  // linear probing
};

/// argc includes the names of the command and its subcommand.
bool ArityAllows(const CommandSpec& spec, size_t argc);
/// "get", or "client|kill" with a parent.
std::string FullName(const CommandSpec& spec, const CommandSpec* parent);
/// For example, "ERR wrong number of arguments for 'get' command".
std::string WrongArityText(std::string_view full_name);
std::string UnknownCommandText(Args args);
/// ASCII only, as Redis compares names and options.
inline bool EqualsIgnoringCase(std::string_view a, std::string_view b) {
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c; };
  return std::ranges::equal(a, b, {}, lower, lower);
}

}  // namespace orrery::commands
