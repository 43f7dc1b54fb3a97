#include "server/config/declared_users.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>
#include <vector>

#include "orrery/base/text.h"
#include "orrery/commands/rights.h"

namespace orrery::server {
namespace {

using Rules = std::span<const std::string_view>;

bool Has(Rules rules, std::string_view word) {
  return std::ranges::any_of(rules, [word](auto rule) { return LowerCase(rule) == word; });
}

/// Files come from other servers, which have other commands. Those do not matter to a disabled user.
Result<acl::User> UserOfLine(std::string_view name, Rules rules, acl::Dialect dialect) {
  if (!acl::IsUserName(name)) return Status::Invalid("Usernames can't contain spaces or null characters");
  dialect.unknown_names =
      Has(rules, "on") ? acl::Dialect::UnknownNames::kMayBeGranted : acl::Dialect::UnknownNames::kKept;
  acl::User user = acl::User::New(dialect);
  const auto error = acl::ApplyRules(rules, dialect, &user);
  if (!error) return user;
  if (error->rule.empty()) return Status::Invalid(error->reason);
  return Status::Invalid("Error in user declaration '" + error->HarmlessRule() + "': " + error->reason);
}

bool IsAboutChannels(std::string_view rule) {
  return rule.starts_with('&') || LowerCase(rule).ends_with("channels");
}

/// The line's only password, if that is known in plain text. Otherwise an empty string.
std::string PlainPassword(const acl::User& user, Rules rules, const std::string& requirepass) {
  for (const std::string_view rule : rules) {
    if (rule.starts_with('>') && user.passwords == acl::Passwords::Only(rule.substr(1)))
      return std::string(rule.substr(1));
  }
  return user.passwords == acl::Passwords::Only(requirepass) ? requirepass : std::string();
}

Status ReadAclLine(std::string_view line, const Config& config, DeclaredUsers* users) {
  const std::vector<std::string_view> words = acl::SplitRules(line);
  if (words.empty() || words[0].starts_with('#')) return Status::Ok();
  if (words.size() < 2 || words[0] != "user")
    return Status::Invalid("should start with user keyword followed by the username");
  auto user = UserOfLine(words[1], std::span(words).subspan(2), DialectOf(config));
  if (!user.ok()) return user.status();
  if (users->emplace(words[1], std::move(*user)).second) return Status::Ok();
  return Status::Invalid("Duplicate user '" + std::string(words[1]) + "' found");
}

}  // namespace

acl::Dialect DialectOf(const Config& config) {
  return {commands::AclVocabulary(), config.acl_pubsub_default_is_all};
}

std::string DeclareUser(std::span<const std::string> words, Config* config) {
  const std::string& name = words[0];
  const std::vector<std::string_view> rules(words.begin() + 1, words.end());
  auto user = UserOfLine(name, rules, DialectOf(*config));
  if (!user.ok()) return user.status().message();
  const bool is_default = name == acl::kDefaultUser;
  // As in version 0.2, a file may repeat "default", and may turn a disabled user off again.
  const bool turns_off = Has(rules, "off") && !user->is_enabled;
  const auto earlier = config->users.find(name);
  if (earlier != config->users.end() &&
      (is_default ? !HasPlainDefaultUser(*config) : earlier->second.is_enabled || !turns_off))
    return "Duplicate user found. A user can only be defined once in config files";
  if (is_default) {
    // Redis 6.0 has written this line into many files, before there were rules for channels.
    if (user->rights.root().allows_all_data() && std::ranges::none_of(rules, IsAboutChannels))
      ORRERY_CHECK(user->rights.Apply("allchannels", DialectOf(*config)).ok());
    config->requirepass = PlainPassword(*user, rules, config->requirepass);
  }
  config->users.insert_or_assign(name, std::move(*user));
  return {};
}

std::string HarmlessUserLine(std::span<const std::string> words) {
  std::string line = "user " + words[0];
  for (const std::string& rule : words.subspan(1)) line += " " + acl::RuleError{rule, {}}.HarmlessRule();
  return line;
}

bool HasPlainDefaultUser(const Config& config) {
  const auto found = config.users.find(acl::kDefaultUser);
  if (found == config.users.end()) return true;
  const acl::User& user = found->second;
  return user.is_enabled && user.rights.allows_all() &&
         user.passwords == acl::Passwords::Only(config.requirepass);
}

Result<DeclaredUsers> ReadAclFile(const Config& config) {
  const auto failure = [&] {
    return Status::IoError("Error loading ACLs, opening file '" + config.aclfile +
                           "': " + std::strerror(errno));
  };
  std::ifstream in(config.aclfile, std::ios::binary);
  if (!in) return failure();
  DeclaredUsers users;
  std::string line;
  for (int number = 1; std::getline(in, line); ++number) {
    std::ranges::replace_if(line, [](char c) { return c == '\t' || c == '\r'; }, ' ');
    if (Status s = ReadAclLine(line, config, &users); !s.ok())
      return Status::Invalid(config.aclfile + ":" + std::to_string(number) + ": " + s.message());
  }
  if (in.bad()) return failure();
  return users;
}

Status DeclareUsersOfAclFile(Config* config) {
  if (config->aclfile.empty()) return Status::Ok();
  // Redis's CONFIG REWRITE has left a line for "default" in most files.
  if (config->users.size() > config->users.count(acl::kDefaultUser) || !HasPlainDefaultUser(*config))
    return Status::Invalid(
        "Users can be declared in the configuration file or in an aclfile, but not in both");
  auto users = ReadAclFile(*config);
  if (!users.ok()) return users.status();
  config->users = std::move(*users);
  return Status::Ok();
}

}  // namespace orrery::server
