// The subcommands of ACL that change users, or their file.

#include "server/commands/acl_change_handlers.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "server/commands/handler_tools.h"
#include "server/config/config_file.h"
#include "server/config/declared_users.h"

namespace orrery::server {
namespace {

/// Runs the plan on the first loop, and then done on the asking one.
void EditUsers(Worker& asking, const UserEditor::Plan& plan, const UserEditor::Done& done) {
  ServerState& state = asking.state();
  const auto report = [&state, home = asking.index(), done](const Status& status) {
    state.Post(home, [done, status](Worker&) { done(status); });
  };
  state.Post(0, [plan, report](Worker& first) { first.user_editor().Edit(plan, report); });
}

/// Defers the call. Its client gets the reply even if the change closes it. count: the reply, instead of OK.
UserEditor::Done DeferUserChange(ServerCall& call, std::shared_ptr<const int64_t> count = nullptr) {
  call.session().is_changing_users = true;
  return [&session = call.session(), ticket = call.Defer(), count = std::move(count)](const Status& status) {
    session.is_changing_users = false;
    if (!status.ok() || count == nullptr) return AnswerStatus(ticket, status);
    ticket.Answer(":" + std::to_string(*count) + "\r\n");
  };
}

/// An earlier release would let every client do everything, whatever the operator has just asked for.
bool RequireUsersEverywhere(ServerCall& call) {
  if (call.worker.node().View()->Supports(kUsersLevel)) return true;
  call.reply.Error(
      "ERR Users cannot be changed until all nodes are upgraded: a member would not enforce them");
  return false;
}

bool RequireAclFile(ServerCall& call) {
  if (!call.worker.config().aclfile.empty()) return true;
  call.reply.Error(
      "ERR This Redis instance is not configured to use an ACL file. The users of ACL SETUSER need none: "
      "every node stores them with its data.");
  return false;
}

Status SetUserRules(const std::string& name, const std::vector<std::string>& rules, const Config& config,
                    UserChanges& changes) {
  const auto error = changes.Set(name, commands::ViewsOf(rules), DialectOf(config));
  if (!error) return Status::Ok();
  if (error->rule.empty()) return Status::Invalid(error->reason);
  return Status::Invalid("Error in ACL SETUSER modifier '" + error->rule + "': " + error->reason);
}

void AclSetUser(ServerCall& call) {
  if (!acl::IsUserName(call.arg(2)))
    return call.reply.Error("ERR Usernames can't contain spaces or null characters");
  if (!RequireUsersEverywhere(call)) return;
  const auto plan = [name = std::string(call.arg(2)), config = call.worker.config_ptr(),
                     rules = std::vector<std::string>(call.args.begin() + 3, call.args.end())](
                        UserChanges& changes) { return SetUserRules(name, rules, *config, changes); };
  EditUsers(call.worker, plan, DeferUserChange(call));
}

void AclDelUser(ServerCall& call) {
  const std::vector<std::string> names(call.args.begin() + 2, call.args.end());
  if (std::ranges::contains(names, acl::kDefaultUser))
    return call.reply.Error("ERR The 'default' user cannot be removed");
  const auto deleted = std::make_shared<int64_t>(0);
  const auto plan = [names, deleted](UserChanges& changes) {
    for (const std::string& name : names) *deleted += changes.Delete(name) ? 1 : 0;
    return Status::Ok();
  };
  EditUsers(call.worker, plan, DeferUserChange(call, deleted));
}

void AclLoad(ServerCall& call) {
  if (!RequireAclFile(call) || !RequireUsersEverywhere(call)) return;
  const auto load = [&worker = call.worker,
                     done = DeferUserChange(call)](const Result<DeclaredUsers>& users) {
    if (!users.ok()) return done(Status::Invalid(users.status().message() + ". No user was changed"));
    const auto plan = [users](UserChanges& changes) {
      changes.ReplaceAll(*users);
      return Status::Ok();
    };
    EditUsers(worker, plan, done);
  };
  call.worker.state().ReadAside<Result<DeclaredUsers>>(
      call.worker, [config = call.worker.config_ptr()] { return ReadAclFile(*config); }, load);
}

void AclSave(ServerCall& call) {
  if (!RequireAclFile(call)) return;
  std::string text;
  for (const AccountPtr& account : call.worker.users().List()) text += account->Line() + "\n";
  call.worker.state().ReadAside<Status>(
      call.worker, [path = call.worker.config().aclfile, text] { return ReplaceFile(path, text); },
      DeferStatus(call));
}

void HideUserRules(std::span<std::string_view> args) {
  if (args.size() > 2) std::fill(args.begin() + 2, args.end(), kHiddenArgument);
}

}  // namespace

void ShareRequirePass(Worker& asking, const std::string& password, const UserEditor::Done& done) {
  if (asking.users().default_account()->has_local_passwords()) return done(Status::Ok());
  const std::vector<std::string> rules = {"resetpass", password.empty() ? "nopass" : ">" + password};
  const auto plan = [rules, config = asking.config_ptr()](UserChanges& changes) {
    return SetUserRules(std::string(acl::kDefaultUser), rules, *config, changes);
  };
  EditUsers(asking, plan, done);
}

std::span<const ServerCommand> AclChangeHandlers() {
  static constexpr ServerCommand kCommands[] = {
      {"acl|setuser", AclSetUser, true, HideUserRules},
      {"acl|deluser", AclDelUser, true},
      {"acl|load", AclLoad, true},
      {"acl|save", AclSave, true},
  };
  return kCommands;
}

}  // namespace orrery::server
