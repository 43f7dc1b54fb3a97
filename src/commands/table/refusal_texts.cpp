#include "orrery/commands/rights.h"

namespace orrery::commands {
namespace {

/// In each text, {user} and {object} are replaced.
struct RefusalTexts {
  std::string_view name;
  std::string_view for_client;  ///< after the error code
  std::string_view in_exec;
  std::string_view for_dry_run;
};

constexpr std::string_view kCommandDenied = "User {user} has no permissions to run the '{object}' command";
constexpr std::string_view kSortDenied =
    "{object} option of SORT denied due to insufficient ACL permissions.";

/// In the order of Refusal::Reason.
constexpr RefusalTexts kRefusalTexts[] = {
    {"database", "No permissions to access database", "no permission to access the database",
     "User {user} has no permissions to access a database that the '{object}' command uses"},
    {"command", kCommandDenied, "no permission to execute the command or subcommand", kCommandDenied},
    {"key", "No permissions to access a key", "no permission to touch the specified keys",
     "User {user} has no permissions to access the '{object}' key"},
    {"channel", "No permissions to access a channel",
     "no permission to access one of the channels used as arguments",
     "User {user} has no permissions to access the '{object}' channel"},
    {"key", kSortDenied, {}, kSortDenied},
};

// The names may contain braces themselves, so the text is read only once.
std::string WordingOf(const Refusal& refusal, std::string_view RefusalTexts::* which, std::string_view user) {
  std::string_view rest = kRefusalTexts[static_cast<size_t>(refusal.reason)].*which;
  std::string text;
  for (size_t gap = rest.find('{'); gap != std::string_view::npos; gap = rest.find('{')) {
    text.append(rest.substr(0, gap)).append(rest.substr(gap).starts_with("{user}") ? user : refusal.object);
    rest.remove_prefix(rest.find('}') + 1);
  }
  return text.append(rest);
}

}  // namespace

std::string_view Refusal::ReasonName() const {
  return kRefusalTexts[static_cast<size_t>(reason)].name;
}

std::string Refusal::ErrorForClient(std::string_view user) const {
  return (is_commands_own_error() ? "ERR " : "NOPERM ") + WordingOf(*this, &RefusalTexts::for_client, user);
}

std::string Refusal::ErrorInExec() const {
  if (is_commands_own_error()) return ErrorForClient({});
  return "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. "
         "This command is no longer allowed for the following reason: " +
         WordingOf(*this, &RefusalTexts::in_exec, {});
}

std::string Refusal::ErrorInScript(std::string_view user) const {
  if (is_commands_own_error()) return ErrorForClient(user);
  return "ERR ACL failure in script: " + WordingOf(*this, &RefusalTexts::for_client, user);
}

std::string Refusal::ReplyToDryRun(std::string_view user) const {
  return WordingOf(*this, &RefusalTexts::for_dry_run, user);
}

}  // namespace orrery::commands
