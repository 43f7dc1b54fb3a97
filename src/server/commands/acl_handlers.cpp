// The subcommands of ACL that change no user.

#include <algorithm>
#include <string>
#include <vector>

#include "orrery/base/text.h"
#include "server/commands/handler_tools.h"

namespace orrery::server {
namespace {

constexpr int64_t kDefaultLogEntries = 10;
constexpr int64_t kDefaultPasswordBits = 256;
constexpr int64_t kPasswordBitsMax = 4096;

template <typename Strings>
void WriteStrings(const Strings& strings, resp::ReplyWriter& reply) {
  reply.Array(strings.size());
  for (const auto& string : strings) reply.BulkString(string);
}

void WriteTextField(std::string_view name, std::string_view value, resp::ReplyWriter& reply) {
  reply.BulkString(name);
  reply.BulkString(value);
}

void WriteNumberField(std::string_view name, uint64_t value, resp::ReplyWriter& reply) {
  reply.BulkString(name);
  reply.Integer(static_cast<int64_t>(value));
}

void AclWhoAmI(ServerCall& call) {
  call.reply.BulkString(call.session().account->name);
}

void AclUsers(ServerCall& call) {
  const std::vector<AccountPtr> accounts = call.worker.users().List();
  call.reply.Array(accounts.size());
  for (const AccountPtr& account : accounts) call.reply.BulkString(account->name);
}

void AclList(ServerCall& call) {
  const std::vector<AccountPtr> accounts = call.worker.users().List();
  call.reply.Array(accounts.size());
  for (const AccountPtr& account : accounts) call.reply.BulkString(account->Line());
}

/// Returns the number of fields. Redis has none for databases, so it appears only where they are limited.
size_t WriteSelectorFields(const acl::Selector& selector, resp::ReplyWriter& reply) {
  WriteTextField("commands", selector.DescribeCommands(), reply);
  WriteTextField("keys", selector.DescribeKeys(), reply);
  WriteTextField("channels", selector.DescribeChannels(), reply);
  const std::string databases = selector.DescribeDatabases();
  if (databases.empty()) return 3;
  WriteTextField("databases", databases, reply);
  return 4;
}

void AclGetUser(ServerCall& call) {
  const AccountPtr account = call.worker.users().Find(call.arg(2));
  resp::ReplyWriter& reply = call.reply;
  if (account == nullptr) return reply.Null();
  const acl::User& user = account->user();
  const size_t start = reply.Position();
  const std::vector<std::string_view> flags = user.Flags();
  reply.BulkString("flags");
  reply.Set(flags.size());
  for (const std::string_view flag : flags) reply.BulkString(flag);
  reply.BulkString("passwords");
  WriteStrings(user.passwords.hashes(), reply);
  const size_t root_fields = WriteSelectorFields(user.rights.root(), reply);
  reply.BulkString("selectors");
  reply.Array(user.rights.further_selectors().size());
  for (const acl::Selector& selector : user.rights.further_selectors()) {
    const size_t position = reply.Position();
    reply.InsertMap(position, WriteSelectorFields(selector, reply));
  }
  reply.InsertMap(start, root_fields + 3);
}

void AclCat(ServerCall& call) {
  if (call.argc() > 3) return SubcommandSyntaxError(call);
  std::vector<std::string_view> names;
  if (call.argc() == 2) {
    for (const std::string_view category : commands::AclCategories()) names.push_back(category.substr(1));
    return WriteStrings(names, call.reply);
  }
  const acl::Vocabulary& vocabulary = commands::AclVocabulary();
  const acl::Vocabulary::Word* category = vocabulary.Find("@" + LowerCase(call.arg(2)));
  if (category == nullptr)
    return call.reply.Error("ERR Unknown category '" + std::string(call.arg(2).substr(0, 128)) + "'");
  for (size_t id = 0; id < vocabulary.names().size(); ++id) {
    if (category->commands[id]) names.emplace_back(vocabulary.names()[id]);
  }
  WriteStrings(names, call.reply);
}

void AclDryRun(ServerCall& call) {
  const AccountPtr account = call.worker.users().Find(call.arg(2));
  if (account == nullptr) return call.reply.Error("ERR User '" + std::string(call.arg(2)) + "' not found");
  const commands::Args args = call.args.subspan(3);
  std::string error;
  const CommandEntry* entry = call.worker.commands().Find(args, &error);
  if (entry == nullptr) return call.reply.Error("ERR Command '" + std::string(args[0]) + "' not found");
  if (!error.empty()) return call.reply.Error(error);
  const auto refusal = commands::CheckRights(account->user().rights, *entry->spec, args, call.session().db);
  refusal ? call.reply.BulkString(refusal->ReplyToDryRun(account->name)) : call.reply.Ok();
}

/// The call to be tried may be an AUTH.
void HideTriedArguments(std::span<std::string_view> args) {
  if (args.size() > 4) std::fill(args.begin() + 4, args.end(), kHiddenArgument);
}

void AclGenPass(ServerCall& call) {
  if (call.argc() > 3) return SubcommandSyntaxError(call);
  const auto bits = call.argc() == 3 ? resp::ParseInteger(call.arg(2)) : kDefaultPasswordBits;
  if (!bits) return NotAnInteger(call);
  if (*bits <= 0 || *bits > kPasswordBitsMax) {
    return call.reply.Error(
        "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up "
        "to " +
        std::to_string(kPasswordBitsMax));
  }
  const Result<std::string> password = acl::GeneratePassword(static_cast<size_t>(*bits + 3) / 4);
  password.ok() ? call.reply.BulkString(*password) : call.reply.Error("ERR " + password.status().message());
}

void WriteAclLogEntry(const AclLog::Entry& entry, uint64_t now_ms, resp::ReplyWriter& reply) {
  reply.Map(10);
  WriteNumberField("count", entry.count, reply);
  WriteTextField("reason", entry.event.reason, reply);
  WriteTextField("context", entry.event.context, reply);
  WriteTextField("object", entry.event.object, reply);
  WriteTextField("username", entry.event.username, reply);
  reply.BulkString("age-seconds");
  reply.Double(static_cast<double>(now_ms - std::min(now_ms, entry.updated_ms)) / 1000);
  WriteTextField("client-info", entry.client_info, reply);
  WriteNumberField("entry-id", entry.id, reply);
  WriteNumberField("timestamp-created", entry.created_ms, reply);
  WriteNumberField("timestamp-last-updated", entry.updated_ms, reply);
}

void ShowAclLog(ServerCall& call) {
  if (call.argc() > 3) return SubcommandSyntaxError(call);
  AclLog& log = call.worker.server().acl_log;
  if (call.argc() == 3 && call.ArgIs(2, "reset")) {
    log.Clear();
    return call.reply.Ok();
  }
  const auto count = call.argc() == 3 ? resp::ParseInteger(call.arg(2)) : kDefaultLogEntries;
  if (!count) return NotAnInteger(call);
  const std::vector<AclLog::Entry> entries = log.Latest(static_cast<uint64_t>(std::max<int64_t>(*count, 0)));
  call.reply.Array(entries.size());
  for (const AclLog::Entry& entry : entries) WriteAclLogEntry(entry, call.worker.loop().WallMs(), call.reply);
}

}  // namespace

std::span<const ServerCommand> AclHandlers() {
  static constexpr ServerCommand kCommands[] = {
      {"acl|whoami", AclWhoAmI},   {"acl|users", AclUsers},
      {"acl|list", AclList},       {"acl|getuser", AclGetUser},
      {"acl|cat", AclCat},         {"acl|dryrun", AclDryRun, false, HideTriedArguments},
      {"acl|genpass", AclGenPass}, {"acl|log", ShowAclLog},
      {"acl|help", Help},
  };
  return kCommands;
}

}  // namespace orrery::server
