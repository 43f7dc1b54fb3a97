#include "server/http/gate.h"

#include "server/ports/addresses.h"

namespace orrery::server {
namespace {

void RecordHttpDenial(const AclLog::Event& event, const PageInput& input) {
  const runtime::Stream& from = input.from;
  input.server.acl_log.Add(event,
                           "addr=" + from.PeerAddress() + " laddr=" + from.LocalAddress() + " cmd=http",
                           input.unix_ms, input.config->acllog_max_len);
}

bool IsFromThisMachine(Audience audience, const PageInput& input) {
  return IsLocalAddress(input.from.PeerAddress()) &&
         (audience != Audience::kBrowsers || IsLiteralHost(input.request.host));
}

}  // namespace

std::optional<commands::Refusal> FindRefusal(const PageInput& input,
                                             std::initializer_list<std::string_view> args, uint8_t db) {
  const auto& restriction = input.account->restriction;
  if (restriction == nullptr) return std::nullopt;
  std::string error;
  return commands::CheckRights(restriction->rights, *input.server.commands->Find(args, &error)->spec, args,
                               db);
}

void RecordRefusal(const PageInput& input, const commands::Refusal& refusal) {
  RecordHttpDenial({refusal.ReasonName(), "toplevel", refusal.object, input.account->name}, input);
}

std::optional<HttpResponse> HttpGate::Admit(Audience audience, PageInput* input) {
  if (audience == Audience::kAnybody) return std::nullopt;
  // The users on the disk of a node that has just started may be out of date.
  if (!input->health.view->is_compared) return HttpResponse{HttpStatus::kUnavailable, "starting\n"};
  if (users_) {
    users_->Refresh(*input->health.catalog, input->config);
  } else {
    users_.emplace(*input->health.catalog, input->config);
  }
  if (input->config->protected_mode && !users_->asks_for_password() && !IsFromThisMachine(audience, *input))
    return HttpResponse{HttpStatus::kForbidden, "Protected mode: set a password, or protected-mode no\n"};
  input->account = Identify(*input);
  if (input->account == nullptr) return HttpResponse{HttpStatus::kUnauthorized};
  const auto refusal = FindRefusal(*input, {"info"});
  if (!refusal) return std::nullopt;
  RecordRefusal(*input, *refusal);
  return HttpResponse{HttpStatus::kForbidden, "This user may not run INFO\n"};
}

AccountPtr HttpGate::Identify(const PageInput& input) const {
  const HttpRequest& request = input.request;
  if (!request.authorization.empty()) {
    const std::optional<HttpLogin> login = ParseBasicLogin(request.authorization);
    if (!login) return nullptr;
    const std::string name = login->user.empty() ? std::string(acl::kDefaultUser) : login->user;
    AccountPtr account = users_->Authenticate(name, login->password);
    if (account == nullptr) RecordHttpDenial({"auth", "toplevel", "AUTH", name}, input);
    return account;
  }
  if (const auto field = input.config->tls_user_field) {
    if (AccountPtr account = users_->FirstEnabled(input.from.PeerNames(*field))) return account;
  }
  return users_->asks_for_password() ? nullptr : users_->default_account();
}

}  // namespace orrery::server
