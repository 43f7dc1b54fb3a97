#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/commands/dispatcher.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::commands {

/// A survey of the session's database, with the session's quorums.
inline SurveyQuery SurveyOf(const SessionOptions& session) {
  return {session.db, session.read_quorum, session.write_quorum};
}

/// The same, but it skips the slots that the session does not see.
inline SurveyQuery VisibleSurveyOf(const SessionOptions& session, ClusterAccess& cluster) {
  SurveyQuery query = SurveyOf(session);
  if (session.own_slots_only) query.skipped = cluster.ForeignSlots();
  return query;
}

/// A command with its arguments. It owns them only if they are shared.
struct CommandCall {
  const CommandSpec* spec = nullptr;
  Args args;
  SharedStringsPtr shared = {};  ///< see Dispatcher::Dispatch
  /// If set, it has the arguments, and lasts until the operation finishes.
  const replication::Arguments* saved = nullptr;
};

/// A command that takes more than one request. The callbacks of its requests keep it alive. It finishes
/// exactly once and ignores any later responses.
class Operation : public std::enable_shared_from_this<Operation> {
 public:
  Operation(DispatchEnvironment* environment, const SessionOptions& session, Dispatcher::Done done)
      : environment_(*environment), session_(session), done_(std::move(done)) {}
  virtual ~Operation() = default;
  Operation(const Operation&) = delete;
  Operation& operator=(const Operation&) = delete;

 protected:
  /// Submits a request; the handler is called unless the operation has finished meanwhile.
  template <typename Handler>
  void Submit(replication::Request&& request, Handler handler) {
    environment_.router.Submit(std::move(request), [self = shared_from_this(), this,
                                                    handler](replication::Response&& response) mutable {
      if (done_) handler(std::move(response));
    });
  }

  /// For work that is too long for one turn.
  template <typename Task>
  void InNextTurn(Task task) {
    environment_.cluster.Post([self = shared_from_this(), task] {
      if (!self->finished()) task();
    });
  }

  /// REQUIRES: not finished.
  void Finish(std::string reply) { std::exchange(done_, nullptr)(std::move(reply)); }
  void FinishWithError(std::string_view text) {
    std::string reply;
    resp::ReplyWriter(&reply).Error(text);
    Finish(std::move(reply));
  }
  bool finished() const { return !done_; }

  DispatchEnvironment& environment() { return environment_; }
  const SessionOptions& session() const { return session_; }
  resp::Protocol protocol() const { return static_cast<resp::Protocol>(session_.resp); }
  /// A request with this session's options. The caller fills in the traits and arguments.
  replication::Request NewRequest(SlotId slot) const { return {session_, slot}; }

 private:
  DispatchEnvironment& environment_;
  SessionOptions session_;
  Dispatcher::Done done_;
};

/// Converts a response to RESP. A failed outcome becomes an error reply.
inline std::string TakeReply(replication::Response&& response) {
  if (response.outcome == replication::Outcome::kReply) return std::move(response.reply);
  return replication::ErrorText(response);
}
inline bool IsError(std::string_view reply) {
  return reply.empty() || reply[0] == '-' || reply[0] == '!';
}
inline bool IsNull(std::string_view reply) {
  return reply == "*-1\r\n" || reply == "$-1\r\n" || reply == "_\r\n";
}

}  // namespace orrery::commands
