#include "server/clients/server_call.h"

#include "server/commands/handler_tools.h"

namespace orrery::server {

ReplyTicket ServerCall::Defer() {
  deferred = true;
  if (is_nested()) return *nested_ticket;
  const uint64_t number = connection->AddPlace(entry, args, request_bytes, started_us, silent);
  if (entry.alone) connection->alone_ = number;
  return {[to = connection, number](std::string bytes) { to->Answer(number, std::move(bytes)); }};
}

const std::shared_ptr<commands::BlockedCall>& ServerCall::Unblockable() {
  return connection->MakeBlockedCall();
}

void RunNested(Worker& worker, ClientConnection* client, Session& session, const CommandEntry& entry,
               commands::Args args, std::function<void(std::string reply)> done) {
  const ReplyTicket ticket{[&worker, done = std::move(done)](std::string reply) {
    worker.loop().Post([done, reply = std::move(reply)]() mutable { done(std::move(reply)); });
  }};
  if (IsDisabled(session.face, *entry.spec))
    return ticket.Answer("-" + std::string(kClusterDisabled) + "\r\n");
  std::string bytes;
  resp::ReplyWriter writer(&bytes, session.protocol);
  ServerCall call{client, session, worker, entry, args, writer};
  call.nested_ticket = &ticket;
  // Only the HELP subcommands of data commands have no handler.
  entry.handler != nullptr ? entry.handler(call) : Help(call);
  if (!call.deferred) ticket.Answer(std::move(bytes));
}

}  // namespace orrery::server
