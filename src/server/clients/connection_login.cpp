// Which user a client is.

#include <utility>

#include "server/clients/connection.h"
#include "server/clients/refusal_record.h"

namespace orrery::server {

void ClientConnection::LogIn(AccountPtr account) {
  session_.account = std::move(account);
  session_.authenticated = true;
  parser_.set_authenticated(true);
}

void ClientConnection::LogOut() {
  session_.account = users().default_account();
  session_.authenticated = !users().asks_for_password();
  parser_.set_authenticated(session_.authenticated);
}

// As in Valkey, a client whose certificate names no enabled user can still log in with a password.
void ClientConnection::LogInByCertificate() {
  const std::optional<runtime::CertificateField> field = context_.config().tls_user_field;
  if (!field || !TraitsOf(session_.face).has_users) return;
  const std::vector<std::string> names = stream_->PeerNames(*field);
  if (AccountPtr account = users().FirstEnabled(names)) return LogIn(std::move(account));
  if (!names.empty()) RecordFailedLogin(context_, *this, "tls-cert", names.front());
}

void ClientConnection::UpdateAccount(AccountPtr account) {
  session_.account = std::move(account);
  parser_.set_authenticated(may_run_commands());
}

void ClientConnection::CheckBlockedCommand() {
  if (blocked_ == nullptr || blocked_command_.size() == 0) return;
  const commands::CommandSpec& spec = *replies_.Back().command->spec;
  const auto refusal = session_.CheckRights(spec, commands::ViewsOf(blocked_command_), session_.db);
  if (!refusal) return;
  RecordRefusal(context_, this, "toplevel", *session_.restriction(), *refusal);
  FailBlocked(refusal->ErrorForClient(session_.account->name));
}

}  // namespace orrery::server
