#pragma once

#include <initializer_list>
#include <optional>

#include "orrery/runtime/stream.h"
#include "server/http/pages.h"
#include "server/users/user_table.h"

namespace orrery::server {

enum class Audience : uint8_t {
  kAnybody,
  kUsers,
  kBrowsers,  ///< users, too; but protected mode also keeps out the scripts of other sites
};

/// Why the user of a page may not run the command; nothing if the user may.
std::optional<commands::Refusal> FindRefusal(const PageInput& input,
                                             std::initializer_list<std::string_view> args, uint8_t db = 0);
/// Adds it to ACL LOG.
void RecordRefusal(const PageInput& input, const commands::Refusal& refusal);

/// Decides who may see a page that is not a probe, by the rules for clients: protected mode, passwords and
/// certificates. The user must have the right to run INFO. Used on the HTTP thread, with its own copy of the
/// users.
class HttpGate {
 public:
  /// Returns the refusal, or nothing if the request may pass. Sets the account, and adds denials to ACL LOG.
  std::optional<HttpResponse> Admit(Audience audience, PageInput* input);

 private:
  /// Null if the request proves no user.
  AccountPtr Identify(const PageInput& input) const;

  std::optional<UserTable> users_;
};

}  // namespace orrery::server
