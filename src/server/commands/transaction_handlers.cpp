#include <memory>
#include <utility>

#include "server/commands/exec_operation.h"
#include "server/commands/handler_tools.h"
#include "server/commands/replica_handlers.h"

namespace orrery::server {
namespace {

void Multi(ServerCall& call) {
  if (std::exchange(call.session().multi.is_open, true))
    return call.reply.Error("ERR MULTI calls can not be nested");
  call.reply.Ok();
}

void Discard(ServerCall& call) {
  if (!call.session().multi.is_open) return call.reply.Error("ERR DISCARD without MULTI");
  call.session().TakeMulti();
  call.reply.Ok();
}

bool HasWrites(CommandQueue& queue) {
  for (size_t i = 0; i < queue.size(); ++i) {
    if ((queue.entry(i).spec->flags & commands::kWrite) != 0) return true;
  }
  return false;
}

void Exec(ServerCall& call) {
  if (!call.session().multi.is_open) return call.reply.Error("ERR EXEC without MULTI");
  MultiState multi = call.session().TakeMulti();
  if (multi.has_errors)
    return call.reply.Error("EXECABORT Transaction discarded because of previous errors.");
  if (call.worker.following().RefusesWrites() && HasWrites(multi.queue))
    return call.reply.Error(ExecAbortBecauseOf(kReadOnlyReplica));
  if (const std::string why = RefuseSentinel(call.worker, multi.queue); !why.empty())
    return call.reply.Error(ExecAbortBecauseOf("ERR " + why));
  if (multi.watch_failed) return call.reply.NullArray();
  // A queued CLIENT REPLY ON may turn replies back on, so the operation decides which ones to send.
  if (call.session().replies_off) call.AnswerAnyway();
  const auto operation = [&](ReplyTicket ticket) {
    return std::make_shared<ExecOperation>(&call.worker, &call.client(), std::move(multi.queue),
                                           std::move(ticket));
  };
  if (multi.IsPlain()) return operation(call.DeferToPipeline())->StartInPipeline();
  operation(call.Defer())->Start(multi.watched);
}

/// A WATCH that waits for the versions of its keys.
struct PendingWatch {
  ReplyTicket ticket;
  Session* session;
  size_t missing;
  std::string reply = "+OK\r\n";

  void OnVersion(const std::string& key, const std::string& version) {
    if (version.starts_with('-')) {
      session->multi.watch_failed = true;
      reply = version;
    } else {
      session->multi.watched.Add(session->db, key, version);
    }
    if (--missing == 0) ticket.Answer(std::move(reply));
  }
};

void Watch(ServerCall& call) {
  Session& session = call.session();
  if (session.multi.is_open) return call.reply.Error("ERR WATCH inside MULTI is not allowed");
  if (!call.client().FitsTransaction(call.command->request_bytes)) {
    session.multi.watch_failed = true;
    return call.reply.Error(kTransactionTooLarge);
  }
  const auto pending = std::make_shared<PendingWatch>(PendingWatch{call.Defer(), &session, call.argc() - 1});
  for (const std::string_view key : call.args.subspan(1)) {
    call.worker.runner().Watch(key, session.caller(),
                               [pending, name = std::string(key)](const std::string& version) {
                                 pending->OnVersion(name, version);
                               });
  }
}

void Unwatch(ServerCall& call) {
  call.session().TakeMulti();
  call.reply.Ok();
}

}  // namespace

std::span<const ServerCommand> TransactionHandlers() {
  static constexpr ServerCommand kCommands[] = {
      {"multi", Multi},       {"discard", Discard}, {"exec", Exec, true},
      {"watch", Watch, true}, {"unwatch", Unwatch},
  };
  return kCommands;
}

}  // namespace orrery::server
