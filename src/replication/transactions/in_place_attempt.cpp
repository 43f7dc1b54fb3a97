#include "replication/transactions/in_place_attempt.h"

#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

constexpr size_t kBytesPerRequest = 512;  // besides its arguments
constexpr size_t kUsualCommands = 16;

}  // namespace

bool InPlaceAttempt::Run(const SessionOptions& session, const Transactions::MakeBody& make_body,
                         Callback* done) {
  bool has_committed = false;
  if (RunBody(make_body(this).get()) && coordinator_.PrepareInPlace()) {
    PendingPtr reply = MakePending({session, 0}, std::move(*done));
    reply->response.reply = std::move(*reply_);
    coordinator_.CommitInPlace(std::move(reply));
    has_committed = true;
  }
  coordinator_.EndInPlace();
  return has_committed;
}

// Returns whether the body has come to its end.
bool InPlaceAttempt::RunBody(TransactionBody* body) {
  if (!body->MayRunInPlace()) return false;
  submitted_.reserve(kUsualCommands);
  body->Start();
  while (!reply_) {
    std::vector<PendingPtr> round = std::exchange(submitted_, {});
    if (round.empty() || !coordinator_.RunInPlace(round, instant_ms_, &room_)) {
      ORRERY_MARK("transaction could not run in place");
      return false;
    }
    for (PendingPtr& command : round) {
      if (!reply_) Deliver(std::move(command));
    }
  }
  return true;
}

void InPlaceAttempt::Route(PendingPtr command) {
  room_ -= static_cast<int64_t>(kBytesPerRequest + RequestBytes(command->request));
  submitted_.push_back(std::move(command));
}

void InPlaceAttempt::Abort(std::string reply) {
  if (!ORRERY_MUTATION("aborted-changes-committed-in-place")) coordinator_.UndoInPlace();
  reply_ = std::move(reply);
}

}  // namespace orrery::replication
