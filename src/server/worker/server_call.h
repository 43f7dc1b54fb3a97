#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/commands/blocked_call.h"
#include "server/clients/connection.h"

namespace orrery::server {

struct ClientCommand;
class Worker;

/// Where a deferred answer goes.
struct ReplyTicket {
  std::function<void(std::string reply)> deliver;
  void Answer(std::string reply) const { deliver(std::move(reply)); }
};

/// One call to a ServerHandler. The object and its args are valid only during that call.
struct ServerCall {
  ClientConnection* connection;  ///< nullptr if a script makes the call
  Session& caller_session;
  Worker& worker;
  const CommandEntry& entry;
  commands::Args args;
  resp::ReplyWriter& reply;
  const ClientCommand* command = nullptr;      ///< as the client has sent it, unless the call is nested
  const ReplyTicket* nested_ticket = nullptr;  ///< set inside EXEC or a script
  bool deferred = false;
  bool silent = false;  ///< drop the reply, even a deferred one

  /// Call this instead of writing to `reply` to answer later, through the returned ticket.
  ReplyTicket Defer();
  /// The same, but the client's next command waits for the reply.
  ReplyTicket DeferAlone() { return is_nested() ? Defer() : DeferAtConnection(/*runs_alone=*/true); }
  /// The same, but the next command need not wait for the reply, even if this one runs alone otherwise.
  /// REQUIRES: !is_nested().
  ReplyTicket DeferToPipeline() { return DeferAtConnection(/*runs_alone=*/false); }
  /// Call this after Defer. Returns the handle through which CLIENT UNBLOCK or a disconnect ends the wait.
  /// REQUIRES: !is_nested().
  const std::shared_ptr<commands::BlockedCall>& Unblockable();
  /// CLIENT REPLY OFF and SKIP get no reply themselves.
  void SuppressReply() { silent = true; }
  /// A command that turns replies back on gets a reply itself.
  void AnswerAnyway() { silent = false; }

  /// Whether the call comes from EXEC or a script, where commands must not block.
  bool is_nested() const { return nested_ticket != nullptr; }
  /// REQUIRES: the command has the flag kNoscript.
  ClientConnection& client() { return *connection; }
  Session& session() { return caller_session; }
  /// Owns the args, unless a copy of them is cheap or the call is nested.
  const SharedStringsPtr& shared_args() const { return is_nested() ? kNotShared : command->shared_args; }
  std::string_view arg(size_t i) const { return args[i]; }
  size_t argc() const { return args.size(); }
  bool ArgIs(size_t i, std::string_view word) const { return commands::EqualsIgnoringCase(args[i], word); }

 private:
  ReplyTicket DeferAtConnection(bool runs_alone);
};

/// Implements a HELP subcommand from the descriptions in the command table.
void Help(ServerCall& call);

/// Runs a command that the node answers itself, on behalf of EXEC or a script. Calls done once, in a later
/// task of the worker's loop. client: nullptr for a script.
void RunNested(Worker& worker, ClientConnection* client, Session& session, const CommandEntry& entry,
               commands::Args args, std::function<void(std::string reply)> done);

}  // namespace orrery::server
