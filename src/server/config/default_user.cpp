#include "server/config/default_user.h"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>
#include <string_view>
#include <vector>

namespace orrery::server {
namespace {

/// The password hash that Redis stores.
std::string HashOf(std::string_view password) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest;
  SHA256(reinterpret_cast<const unsigned char*>(password.data()), password.size(), digest.data());
  std::string hex;
  for (const unsigned char byte : digest) {
    char digits[3];
    std::snprintf(digits, sizeof(digits), "%02x", static_cast<unsigned>(byte));
    hex += digits;
  }
  return hex;
}

/// The combined effect of the rules on one line.
struct User {
  bool on = false;
  bool needs_password = true;
  bool all_keys = false;
  bool all_commands = false;
  bool all_databases = true;  ///< Valkey has rules for databases
  std::vector<std::string> passwords;
  std::vector<std::string> hashes;

  /// False if there is no such rule.
  bool Apply(std::string_view rule) {
    if (rule == "on" || rule == "off") {
      on = rule == "on";
    } else if (rule == "reset") {
      *this = User();
    } else if (rule == "nopass" || rule == "resetpass") {
      passwords.clear();
      hashes.clear();
      needs_password = rule == "resetpass";
    } else if (rule == "~*" || rule == "%RW~*" || rule == "allkeys" || rule == "resetkeys") {
      all_keys = rule != "resetkeys";
    } else if (rule == "+@all" || rule == "allcommands" || rule == "nocommands") {
      all_commands = rule != "nocommands";
    } else if (rule == "alldbs" || rule == "resetdbs" || rule.starts_with("db=")) {
      all_databases = rule == "alldbs";
    } else {
      return ApplyPrefixed(rule);
    }
    return true;
  }

 private:
  bool ApplyPrefixed(std::string_view rule) {
    const char kind = rule.empty() ? '\0' : rule[0];
    const std::string rest(rule.substr(std::min<size_t>(1, rule.size())));
    switch (kind) {
      case '>':
        needs_password = true;
        passwords.push_back(rest);
        return true;
      case '#':
        needs_password = true;
        hashes.push_back(rest);
        return true;
      case '<':
        std::erase(passwords, rest);
        return true;
      case '!':
        std::erase(hashes, rest);
        return true;
      case '-':
        all_commands = false;
        return true;
      case '+':
      case '~':
      case '%':
      case '&':
      case '(':
        return true;  // only grants permissions
      default:
        return rule == "allchannels" || rule == "resetchannels" || rule == "clearselectors" ||
               rule == "sanitize-payload" || rule == "skip-sanitize-payload";
    }
  }
};

/// The single password that satisfies all rules on the line; nullopt if there is none.
std::optional<std::string> PasswordOf(const User& user, const std::string& known) {
  const std::string password = user.passwords.empty() ? known : user.passwords.front();
  const std::string hash = HashOf(password);
  const bool fits =
      std::all_of(user.passwords.begin(), user.passwords.end(),
                  [&](const auto& other) { return other == password; }) &&
      std::all_of(user.hashes.begin(), user.hashes.end(), [&](const auto& other) { return other == hash; });
  return fits ? std::optional(password) : std::nullopt;
}

}  // namespace

std::string ReadUser(std::span<const std::string> words, Config* config) {
  User user;
  for (const std::string& rule : words.subspan(1)) {
    if (!user.Apply(rule)) return "Error in user declaration '" + rule + "': Syntax error";
  }
  if (words[0] != "default") {
    if (!user.on) return {};  // a disabled user cannot log in, so it need not exist
    return "there is no user but 'default': '" + words[0] + "' could not log in";
  }
  if (!user.on || (user.needs_password && user.passwords.empty() && user.hashes.empty()))
    return "there is no user but 'default': nobody could log in";
  if (!user.all_keys || !user.all_commands || !user.all_databases)
    return "'default' may do everything here: its rights cannot be restricted";
  if (!user.needs_password) {
    config->requirepass.clear();
    return {};
  }
  const std::optional<std::string> password = PasswordOf(user, config->requirepass);
  if (!password)
    return "'default' has one password here, and a hash is not enough: write the password as 'requirepass'";
  config->requirepass = *password;
  return {};
}

}  // namespace orrery::server
