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
  operation(call.Defer())->Start(std::move(multi.watched));
}

/// Asks for the versions of the keys, a few at a time, so that other clients need not wait for all of them.
/// It asks no more after an error, because EXEC then fails anyway, or after the client has been closed.
class WatchOperation : public std::enable_shared_from_this<WatchOperation> {
 public:
  explicit WatchOperation(ServerCall* call)
      : runner_(call->worker.runner()),
        client_(call->client()),
        session_(call->session()),
        ticket_(call->Defer()),
        args_(call->args, call->shared_args()) {}

  void Continue() {
    constexpr size_t kKeysAtOnce = 256;
    if (!error_.empty() || client_.closed()) next_ = args_.size();
    for (; next_ < args_.size() && in_flight_ < kKeysAtOnce; ++next_, ++in_flight_) {
      runner_.Watch(args_[next_], session_.caller(),
                    [self = shared_from_this(), key = next_](const std::string& version) {
                      self->OnVersion(key, version);
                    });
    }
    if (in_flight_ == 0) ticket_.Answer(error_.empty() ? "+OK\r\n" : std::move(error_));
  }

 private:
  void OnVersion(size_t key, const std::string& version) {
    --in_flight_;
    if (version.starts_with('-')) {
      session_.multi.watch_failed = true;
      error_ = version;
    } else {
      session_.multi.watched.Add(session_.db, std::string(args_[key]), version);
    }
    Continue();
  }

  CommandRunner& runner_;
  const ClientConnection& client_;
  Session& session_;
  const ReplyTicket ticket_;
  const replication::Arguments args_;
  size_t next_ = 1;
  size_t in_flight_ = 0;
  std::string error_;
};

void Watch(ServerCall& call) {
  Session& session = call.session();
  if (session.multi.is_open) return call.reply.Error("ERR WATCH inside MULTI is not allowed");
  if (!call.client().FitsTransaction(call.command->request_bytes)) {
    session.multi.watch_failed = true;
    return call.reply.Error(kTransactionTooLarge);
  }
  std::make_shared<WatchOperation>(&call)->Continue();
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
