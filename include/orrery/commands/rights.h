#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/acl/rights.h"
#include "orrery/commands/command.h"

// Connects the command table with the rules of the acl module. Texts are those of Redis 7.2, and of Valkey
// for databases.

namespace orrery::commands {

/// All commands and categories. Thread-safe.
const acl::Vocabulary& AclVocabulary();
/// With their '@', in the order in which Redis lists them.
std::span<const std::string_view> AclCategories();

/// The rights of a user who may not do everything.
struct Restriction {
  explicit Restriction(acl::Rights own, std::string user_name = {})
      : user(std::move(user_name)), rights(std::move(own)), description(rights.Describe()) {}

  std::string user;  ///< known only at the entry node
  acl::Rights rights;
  std::string description;  ///< travels with a script
};

/// A call that a user may not make.
struct Refusal {
  using Reason = acl::Denial::Reason;

  Reason reason = Reason::kCommand;
  std::string object;  ///< the command, key or channel; for kUnnamedKeys, the option of SORT

  /// Redis finds such a fault only when the command runs. So MULTI queues it, and ACL LOG does not show it.
  bool is_commands_own_error() const { return reason == Reason::kUnnamedKeys; }
  /// As ACL LOG shows it.
  std::string_view ReasonName() const;
  std::string ErrorForClient(std::string_view user) const;
  std::string ErrorInExec() const;
  std::string ErrorInScript(std::string_view user) const;
  std::string ReplyToDryRun(std::string_view user) const;
};

/// db: the selected database. REQUIRES: args resolve to spec.
std::optional<Refusal> CheckRights(const acl::Rights& rights, const CommandSpec& spec, Args args, uint8_t db);

}  // namespace orrery::commands
