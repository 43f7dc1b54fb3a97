#include <algorithm>
#include <string>

#include "orrery/commands/databases.h"
#include "server/clients/refusal_record.h"
#include "server/commands/handler_tools.h"
#include "server/follow/following.h"

namespace orrery::server {
namespace {

void Ping(ServerCall& call) {
  if (call.argc() > 2) return call.reply.Error(commands::WrongArityText("ping"));
  if (call.session().is_restricted()) {
    call.reply.Array(2);
    call.reply.BulkString("pong");
    return call.reply.BulkString(call.argc() == 2 ? call.arg(1) : "");
  }
  if (call.argc() == 2) return call.reply.BulkString(call.arg(1));
  call.reply.SimpleString("PONG");
}

void Echo(ServerCall& call) {
  call.reply.BulkString(call.arg(1));
}

void Quit(ServerCall& call) {
  call.reply.Ok();
  call.client().CloseAfterReplies();
}

void Reset(ServerCall& call) {
  if (call.session().replies_off) call.AnswerAnyway();
  call.client().ResetSession();
  call.reply.set_protocol(resp::Protocol::kResp2);
  call.reply.SimpleString("RESET");
}

void Select(ServerCall& call) {
  const Result<uint8_t> db = commands::ParseDatabase(call.arg(1), call.worker.config().databases);
  if (!db.ok()) return call.reply.Error(db.status().message());
  call.session().db = *db;
  call.reply.Ok();
}

/// Writes an error if it returns false.
bool Authenticate(ServerCall& call, std::string_view name, std::string_view password) {
  if (const AccountPtr account = call.client().users().Authenticate(name, password)) {
    call.client().LogIn(account);
    return true;
  }
  RecordFailedLogin(call.worker, call.client(), "auth", name);
  call.reply.Error("WRONGPASS invalid username-password pair or user is disabled.");
  return false;
}

void Auth(ServerCall& call) {
  if (call.argc() > 3) return SyntaxError(call);
  if (call.argc() == 2 && call.client().users().default_account()->user().passwords.accepts_any()) {
    return call.reply.Error(
        "ERR AUTH <password> called without any password configured for the default user. Are you sure your "
        "configuration is correct?");
  }
  const bool named = call.argc() == 3;
  if (Authenticate(call, named ? call.arg(1) : acl::kDefaultUser, call.arg(named ? 2 : 1))) call.reply.Ok();
}

void HideCredentials(std::span<std::string_view> args) {
  std::fill(args.begin() + 1, args.end(), kHiddenArgument);
}

/// Hides the two words after each AUTH. Scans backward, because a name may also be "auth".
void HideHelloCredentials(std::span<std::string_view> args) {
  for (size_t i = args.size(); i-- > 1;) {
    if (!commands::EqualsIgnoringCase(args[i], "auth")) continue;
    const auto hidden = args.subspan(i + 1);
    std::fill_n(hidden.begin(), std::min<size_t>(hidden.size(), 2), kHiddenArgument);
  }
}

struct HelloOptions {
  std::optional<resp::Protocol> protocol;
  std::optional<std::string_view> user;
  std::string_view password;
  std::optional<std::string_view> name;
};

/// Writes an error and returns false if the arguments are invalid.
bool ParseHello(ServerCall& call, HelloOptions* options) {
  if (call.argc() >= 2) {
    const auto version = resp::ParseInteger(call.arg(1));
    if (!version) {
      call.reply.Error("ERR Protocol version is not an integer or out of range");
      return false;
    }
    if (*version != 2 && *version != 3) {
      call.reply.Error("NOPROTO unsupported protocol version");
      return false;
    }
    options->protocol = static_cast<resp::Protocol>(*version);
  }
  for (size_t i = 2; i < call.argc(); ++i) {
    const size_t more = call.argc() - 1 - i;
    if (call.ArgIs(i, "auth") && more >= 2) {
      options->user = call.arg(i + 1);
      options->password = call.arg(i + 2);
      i += 2;
    } else if (call.ArgIs(i, "setname") && more >= 1) {
      options->name = call.arg(++i);
    } else {
      call.reply.Error("ERR Syntax error in HELLO option '" + std::string(call.arg(i).substr(0, 128)) + "'");
      return false;
    }
  }
  return true;
}

void Hello(ServerCall& call) {
  HelloOptions options;
  if (!ParseHello(call, &options)) return;
  if (options.name && !IsClientName(*options.name)) return call.reply.Error(kBadClientName);
  if (options.user && !Authenticate(call, *options.user, options.password)) return;
  if (!call.client().may_run_commands()) {
    return call.reply.Error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH "
        "<user> "
        "<pass> option can be used to authenticate the client and select the RESP protocol version at the "
        "same time");
  }
  if (options.name) call.session().name = *options.name;
  if (options.protocol) call.session().protocol = *options.protocol;
  resp::ReplyWriter& reply = call.reply;
  reply.set_protocol(call.session().protocol);
  const bool has_role = TraitsOf(call.session().face).has_data;
  const replication::ClusterViewPtr view = call.worker.node().View();
  const std::string_view zone = has_role ? view->ZoneOf(view->self) : "";
  reply.Map(6 + size_t{has_role} + size_t{!zone.empty()});
  reply.BulkString("server");
  reply.BulkString("redis");
  reply.BulkString("version");
  reply.BulkString(call.worker.config().reported_version);
  reply.BulkString("proto");
  reply.Integer(static_cast<int>(call.session().protocol));
  reply.BulkString("id");
  reply.Integer(static_cast<int64_t>(call.client().id()));
  reply.BulkString("mode");
  reply.BulkString(TraitsOf(call.session().face).mode);
  if (has_role) {
    reply.BulkString("role");
    reply.BulkString(call.worker.following().is_active() ? "replica" : "master");
  }
  reply.BulkString("modules");
  reply.Array(0);
  if (zone.empty()) return;
  reply.BulkString("availability_zone");
  reply.BulkString(zone);
}

/// Redis Cluster clients send these. Every node serves every slot, so they only tell us what kind of client
/// this is.
void ReadOnly(ServerCall& call) {
  call.session().readonly = call.session().is_cluster_client = true;
  call.reply.Ok();
}
void ReadWrite(ServerCall& call) {
  call.session().readonly = false;
  call.session().is_cluster_client = true;
  call.reply.Ok();
}
void Asking(ServerCall& call) {
  call.session().is_cluster_client = true;
  call.reply.Ok();
}

constexpr ServerCommand kConnectionHandlers[] = {
    {"ping", Ping},
    {"echo", Echo},
    {"quit", Quit},
    {"reset", Reset},
    {"select", Select},
    {"auth", Auth, false, HideCredentials},
    {"hello", Hello, false, HideHelloCredentials},
    {"readonly", ReadOnly},
    {"readwrite", ReadWrite},
    {"asking", Asking},
};

}  // namespace

std::span<const ServerCommand> ConnectionHandlers() {
  return kConnectionHandlers;
}

}  // namespace orrery::server
