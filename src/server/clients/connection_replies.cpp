#include <algorithm>
#include <utility>

#include "server/clients/client_list.h"
#include "server/clients/command_record.h"
#include "server/clients/connection.h"
#include "server/clients/monitor_feed.h"

namespace orrery::server {
namespace {

/// Keeping a longer request would cost more than its preview.
constexpr size_t kBorrowedBytesMax = 4096;
/// The replies to a pipeline wait for each other for this many turns.
constexpr int kPipelineTurns = 16;

}  // namespace

// A read, a pop or a move that has found little may find much next time. A command that adds data usually
// gets a status, a number or an ID.
bool ClientConnection::GetsTinyReplies(const CommandEntry& entry) const {
  constexpr size_t kTinyBytes = 32;
  if (entry.pipeline_role == PipelineRole::kNone || entry.spec->moves != commands::MoveKind::kNone)
    return false;
  const size_t bytes = reply_guess_.BytesFor(entry.id);
  return bytes > 0 && bytes <= kTinyBytes;
}

uint64_t ClientConnection::AddPlace(const ClientCommand& command, bool silent) {
  const CommandEntry& entry = command.entry;
  const uint64_t number = replies_.Push();
  ReplyQueue::Place& place = replies_.At(number);
  place.command = &entry;
  place.started_us = batch_us_;
  place.request = {command.request_bytes, command.args.size()};
  place.load = load_;
  place.silent = silent;
  // A server command may turn a log on.
  if (LogsCommands(context_.config()) || entry.handler != nullptr) {
    const bool may_borrow = !command.request.empty() && command.request.size() <= kBorrowedBytesMax &&
                            entry.hide_secrets == nullptr;
    may_borrow ? place.preview.Borrow(command.request) : Preview(entry, command.args, &place.preview);
  }
  if (context_.server().hot_keys.is_on())
    place.keyed = std::make_unique<KeyedCall>(KeyedCallOf(entry, command.args));
  window_.OnStart(place.request);
  if (!window_.is_widest() && GetsTinyReplies(entry)) window_.Widen();
  own_weight_ += place.load.weight;
  list_.window_.OnStart(place.load, place.started_us);
  ++context_.metrics().pending_replies;
  return number;
}

/// Replies to the most recently read command.
void ClientConnection::ReplyNow(std::string_view reply, bool silent) {
  if (silent || closed_) return;
  if (replies_.empty()) return Send(std::string(reply));
  ReplyQueue::Place& place = replies_.At(replies_.Push());
  place.reply.assign(reply);
  place.done = true;
  held_bytes_ += reply.size();
}

void ClientConnection::Answer(uint64_t number, std::string&& reply) {
  EndCommand(number, std::move(reply));
  if (!followers_.empty()) RunFollowers();
}

void ClientConnection::AfterEarlierCommands(std::function<void()> run) {
  replies_.Back().is_follower = true;
  followers_.push_back({replies_.last_number(), std::move(run)});
}

void ClientConnection::RunFollowers() {
  if (std::exchange(runs_followers_, true)) return;
  for (; !followers_.empty() && replies_.AreDoneBefore(followers_.front().number); followers_.pop_front())
    followers_.front().run();
  runs_followers_ = false;
}

void ClientConnection::EndCommand(uint64_t number, std::string&& reply) {
  ReplyQueue::Place& place = replies_.At(number);
  ORRERY_CHECK(!place.done);
  place.done = true;
  window_.OnEnd(place.request);
  own_weight_ -= place.load.weight;
  reply_guess_.OnReply(place.command->id, reply.size());  // a client that has left may soon try again
  // A script or a server command may have done its work since the last reply.
  runtime::EventLoop& loop = context_.loop();
  last_active_us_ =
      place.command->handler != nullptr ? loop.MonotonicUs() : std::max(loop.RecentUs(), batch_us_);
  list_.OnCommandEnded(place.load, place.started_us, last_active_us_);
  --context_.metrics().pending_replies;
  if (alone_ == number) alone_.reset();
  if (place.is_awaited) {
    order_.OnStoreEnded(number);
    if (order_.has_delayed()) StartDelayed();
  }
  const std::unique_ptr<KeyedCall> keyed = std::move(place.keyed);
  const auto blocked = std::exchange(blocked_, nullptr);
  if (blocked != nullptr) {
    blocked->Observe(nullptr);
    blocked->OnAnswered();
    blocked_command_ = {};
    NoteBlocked();
  }
  if (closed_) return list_.OnAnswerForClosed(*this);
  if (blocked != nullptr && blocked->was_stopped()) {
    place.silent = true;
    CloseAfterReplies();
  }
  // Time spent waiting does not count toward the command's duration.
  if (place.is_follower || (blocked != nullptr && blocked->has_waited())) place.started_us = last_active_us_;
  Account(*place.command, reply, place.started_us, &place.preview, {}, place.request.bytes);
  if (keyed != nullptr)
    context_.server().hot_keys.Record(context_.index(), *keyed, last_active_us_ - place.started_us,
                                      reply.size());
  // Applications recover from a lost connection, but some exit on an error that Redis does not have.
  if (context_.config().disconnect_on_unknown && reply.starts_with("-UNKNOWN ")) {
    stream_->Flush();  // earlier replies may be waiting for this one
    return Close();
  }
  window_.AdaptTo(reply.size());
  if (!place.silent && replies_.IsFront(number)) {
    Send(std::move(reply));
  } else if (!place.silent) {
    place.reply = std::move(reply);
    held_bytes_ += place.reply.size();
  }
  SendReady();
  if (closed_) return;
  // Resume only when half the window is free, so that the next batch is worthwhile.
  if (stalled_ && window_.IsHalfFree(replies_.size()) && list_.window_.IsHalfFree(own_weight_)) Process();
}

void ClientConnection::SendReady() {
  while (!closed_ && !replies_.empty() && replies_.Front().done) {
    ReplyQueue::Place& place = replies_.Front();
    held_bytes_ -= place.reply.size();
    if (!place.reply.empty()) Send(std::move(place.reply));
    if (!place.pushes.empty()) SendPushes(place);
    if (closed_) return;
    replies_.PopFront();
  }
  if (processing_ || closed_) return;
  if (replies_.empty()) AwaitMoreReplies();
  FinishIfDone();
}

// Scripts of a pipeline end in different turns, and so do commands for different nodes. Redis would send all
// their replies at once.
void ClientConnection::AwaitMoreReplies() {
  stream_->LetOutputWait(replies_.empty() || blocked_ != nullptr ? 0 : kPipelineTurns);
}

void ClientConnection::Send(std::string&& reply) {
  LoopMetrics& metrics = context_.metrics();
  metrics.net_output_bytes += reply.size();
  ++metrics.writes;
  stream_->Write(std::move(reply));
  const OutputLimit& limit = context_.config().output_limit(session_.client_class());
  if (limit.hard_bytes != 0 || limit.soft_bytes != 0 || !may_run_commands())
    CheckOutputLimit(context_.loop().MonotonicUs());
}

void ClientConnection::SendPart(std::string bytes) {
  if (closed_) return;
  context_.metrics().net_output_bytes += bytes.size();
  stream_->Write(std::move(bytes));
  stream_->Flush();
}

void ClientConnection::Account(const CommandEntry& entry, std::string_view reply, uint64_t started_us,
                               const ArgumentPreview* preview, commands::Args args, size_t request_bytes) {
  if (entry.Has(commands::kMonitoredAtItsEnd) && IsMonitored(context_))
    FeedMonitors(context_, session_.db, address_, entry, {&entry.spec->name, 1});
  RecordCommand(context_, *this, {entry, reply, last_active_us_ - started_us, preview, args, request_bytes});
}

}  // namespace orrery::server
