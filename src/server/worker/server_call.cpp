#include "server/worker/server_call.h"

#include "orrery/commands/command_command.h"
#include "server/worker/worker.h"

namespace orrery::server {

ReplyTicket ServerCall::Defer() {
  if (!is_nested()) return DeferAtConnection(entry.alone);
  deferred = true;
  return *nested_ticket;
}

ReplyTicket ServerCall::DeferAtConnection(bool runs_alone) {
  deferred = true;
  const uint64_t number = connection->Defer(*command, silent, runs_alone);
  return {[to = connection, number](std::string bytes) { to->Answer(number, std::move(bytes)); }};
}

const std::shared_ptr<commands::BlockedCall>& ServerCall::Unblockable() {
  return connection->MakeBlockedCall();
}

void Help(ServerCall& call) {
  commands::WriteHelp(*commands::CommandTable::Get().Find(call.arg(0)), &call.reply);
}

void RunNested(Worker& worker, ClientConnection* client, Session& session, const CommandEntry& entry,
               commands::Args args, std::function<void(std::string reply)> done) {
  const ReplyTicket ticket{[&worker, done = std::move(done)](std::string reply) {
    worker.loop().Post([done, reply = std::move(reply)]() mutable { done(std::move(reply)); });
  }};
  if (entry.IsDisabled(session.face)) return ticket.Answer("-" + std::string(kClusterDisabled) + "\r\n");
  std::string bytes;
  resp::ReplyWriter writer(&bytes, session.protocol);
  ServerCall call{client, session, worker, entry, args, writer};
  call.nested_ticket = &ticket;
  // Only the HELP subcommands of data commands have no handler.
  entry.handler != nullptr ? entry.handler(call) : Help(call);
  if (!call.deferred) ticket.Answer(std::move(bytes));
}

}  // namespace orrery::server
