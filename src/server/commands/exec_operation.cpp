#include "server/commands/exec_operation.h"

#include <algorithm>

#include "orrery/base/text.h"
#include "orrery/commands/databases.h"
#include "orrery/commands/dispatcher.h"
#include "server/clients/command_record.h"
#include "server/clients/monitor_feed.h"
#include "server/clients/refusal_record.h"
#include "server/commands/handler_tools.h"
#include "server/worker/pipeline_entry.h"

namespace orrery::server {
namespace {

constexpr size_t kCommandsPerTurn = 4096;
constexpr size_t kOkBytes = std::string_view("+OK\r\n").size();
constexpr size_t kQueuedBytes = std::string_view("+QUEUED\r\n").size();

bool IsNodeCommand(const CommandEntry& entry, Face face) {
  if (entry.IsDisabled(face)) return true;  // the node answers with the error
  return entry.spec->routing == commands::RoutingPolicy::kServer && entry.script == ScriptKind::kNone;
}

/// SELECT and HELLO run after the batch, but they affect the statements that follow them.
void AnticipateOptions(const CommandEntry& entry, commands::Args args, uint32_t databases,
                       commands::SessionOptions* options) {
  if (entry.Is(commands::Role::kSelect)) {
    if (const auto db = commands::ParseDatabase(args[1], databases); db.ok()) options->db = *db;
  }
  const int64_t number = args.size() < 2 ? -1 : resp::ParseInteger(args[1]).value_or(-1);
  if (entry.Is(commands::Role::kHello) && (number == 2 || number == 3))
    options->resp = static_cast<uint8_t>(number);
}

}  // namespace

ExecOperation::ExecOperation(Worker* worker, ClientConnection* client, CommandQueue queue, ReplyTicket ticket)
    : worker_(*worker),
      client_(*client),
      queue_(std::move(queue)),
      ticket_(std::move(ticket)),
      options_(client->session().options()),
      restriction_(client->session().restriction()),
      scripts_(&worker->scripts(), worker->following().RefusesWrites(), worker->node().IsOutOfRoom()),
      started_us_(client->started_us()) {
  batch_.statements.reserve(queue_.size());
}

void ExecOperation::Start(WatchList watched) {
  watched_ = std::move(watched);
  if (std::max(queue_.size(), watched_.size()) > kCommandsPerTurn) scripts_.KeepCode(worker_.loop().WallMs());
  PrepareBatch();
}

void ExecOperation::PrepareBatch() {
  watched_.MoveSome(kCommandsPerTurn, &batch_.watched);
  for (const size_t end = std::min(next_prepared_ + kCommandsPerTurn, queue_.size()); next_prepared_ < end;)
    AddStatement(next_prepared_++);
  if (watched_.size() > 0 || next_prepared_ < queue_.size())
    return worker_.loop().Post([self = shared_from_this()] { self->PrepareBatch(); });
  if (batch_.statements.empty() && batch_.watched.empty()) return OnBatchReply("*0\r\n");
  batch_.is_exec = true;
  batch_.written = &client_.session().written.All();
  batch_.messages = &messages_;
  HoldOutput();
  worker_.runner().RunBatch(
      std::move(batch_), client_.session().caller(),
      [self = shared_from_this()](std::string reply) { self->OnBatchReply(std::move(reply)); });
}

void ExecOperation::StartInPipeline() {
  pipeline_ = &PipelineOf(&worker_, &client_);
  for (size_t i = 0; i < queue_.size(); ++i) AddStatement(i);
  if (batch_.statements.empty()) return OnBatchReply("*0\r\n");
  if (pipeline_->empty()) HoldOutput();
  AddExec(&worker_, &client_, std::move(batch_.statements),
          [self = shared_from_this()](std::string reply) { self->OnBatchReply(std::move(reply)); });
}

// If the client has sent the whole transaction at once, it gets all replies in one packet. Replies to
// earlier commands never wait.
void ExecOperation::HoldOutput() {
  client_.HoldOutput(kOkBytes + kQueuedBytes * queue_.size());
}

void ExecOperation::AddStatement(size_t index) {
  const CommandEntry& entry = queue_.entry(index);
  const commands::Args args = queue_.Arguments(index);
  if (RefuseWithoutRights(index, args)) return;
  if (client_.session().tracking.is_on)
    worker_.tracking().BeforeStatement({client_, entry, args, 0, {}, queue_.shared(index)});
  if (IsNodeCommand(entry, client_.session().face)) {
    AnticipateOptions(entry, args, worker_.config().databases, &options_);
    scripts_.Anticipate(entry, args, worker_.loop().WallMs());
  } else if (entry.script == ScriptKind::kNone) {
    batch_.statements.push_back(
        {entry.spec, options_.db, options_.resp, replication::Arguments(args, queue_.shared(index))});
  } else if (auto statement = scripts_.Resolve(entry, args, options_, queue_.shared(index)); statement.ok()) {
    statement->script->RunFor(client_.id(), restriction_);
    batch_.statements.push_back(std::move(*statement));
  } else {
    resp::ReplyWriter(&errors_[index]).Error(statement.status().message());
  }
}

// The user may have changed since the command was queued.
bool ExecOperation::RefuseWithoutRights(size_t index, commands::Args args) {
  if (restriction_ == nullptr) return false;
  const auto refusal =
      commands::CheckRights(restriction_->rights, *queue_.entry(index).spec, args, options_.db);
  if (!refusal) return false;
  RecordRefusal(worker_, &client_, "multi", *restriction_, *refusal);
  resp::ReplyWriter(&errors_[index]).Error(refusal->ErrorInExec());
  return true;
}

void ExecOperation::OnBatchReply(std::string reply) {
  client_.ReleaseOutput();
  batch_reply_ = std::move(reply);
  statement_replies_.emplace(batch_reply_, resp::kNoReplyLimits);
  has_only_batch_reply_ = !statement_replies_->is_aggregate() || statement_replies_->count() == queue_.size();
  if (!statement_replies_->is_aggregate()) return Answer();
  const uint64_t batch_us = worker_.loop().MonotonicUs() - started_us_;
  statement_us_ = batch_us / std::max<uint64_t>(statement_replies_->count(), 1);
  if (!has_only_batch_reply_ && !client_.session().replies_off) {
    constexpr size_t kUsualNodeReplyBytes = 256;
    reply_.reserve(batch_reply_.size() +
                   kUsualNodeReplyBytes * (queue_.size() - statement_replies_->count()));
    resp::ReplyWriter(&reply_).Array(queue_.size());
  }
  Continue();
}

void ExecOperation::Continue() {
  const size_t last_of_turn = next_ + kCommandsPerTurn;
  size_t bytes = 0;  // copied or scanned in this turn
  while (next_ < queue_.size() || !uncopied_.empty()) {
    if (next_ == last_of_turn || bytes >= commands::kReplyBytesPerTurn) return ContinueInNextTurn();
    if (!uncopied_.empty()) {
      const std::string_view piece = TakeFront(&uncopied_, commands::kReplyBytesPerTurn);
      resp::ReplyWriter(&reply_).Raw(piece);
      bytes += piece.size();
    } else if (const auto error = errors_.find(next_); error != errors_.end()) {
      AddReply(error->second, 0);
    } else if (!time_reply_.empty() && queue_.entry(next_).Is(commands::Role::kTime)) {
      AddReply(time_reply_, 0);
    } else if (IsNodeCommand(queue_.entry(next_), client_.session().face)) {
      return RunOnNode();
    } else if (!statement_replies_->ScanAhead(commands::kReplyBytesPerTurn)) {
      bytes += commands::kReplyBytesPerTurn;
    } else {
      PublishMessagesOf(next_statement_++);
      const auto reply = statement_replies_->Next().value_or(commands::kMalformedStatementReply);
      AddReply(reply, statement_us_);
      bytes += reply.size();
    }
  }
  if (!std::exchange(has_flushed_, false)) return Answer();
  worker_.bus().DropAllCachesThen([self = shared_from_this()] { self->Continue(); });
}

// The client's later commands must not overtake us.
void ExecOperation::ContinueInNextTurn() {
  if (pipeline_ != nullptr) {
    pipeline_->Delay();
    delayed_pipeline_ = pipeline_->shared_from_this();
  }
  worker_.loop().Post([self = shared_from_this()] { self->Continue(); });
}

void ExecOperation::PublishMessagesOf(size_t statement) {
  for (auto [message, end] = messages_.equal_range(statement); message != end; ++message)
    worker_.runner().script_host().publish(commands::ViewsOf(message->second));
}

void ExecOperation::RunOnNode() {
  started_us_ = worker_.loop().MonotonicUs();
  RunNested(worker_, &client_, client_.session(), queue_.entry(next_), queue_.Arguments(next_),
            [this, self = shared_from_this()](std::string reply) {
              if (queue_.entry(next_).Is(commands::Role::kTime)) time_reply_ = reply;
              node_reply_ = WithinLimit(std::move(reply));
              AddReply(node_reply_, worker_.loop().MonotonicUs() - started_us_);
              Continue();
            });
}

// The command has run, so only its own reply can become the error.
std::string ExecOperation::WithinLimit(std::string node_reply) {
  node_reply_bytes_ += node_reply.size();
  if (batch_reply_.size() + node_reply_bytes_ <= replication::kReplyBytesMax) return node_reply;
  std::string error = replication::ReplyTooLarge(replication::kReplyBytesMax).reply;
  return node_reply.size() <= error.size() ? node_reply : error;
}

void ExecOperation::AddReply(std::string_view reply, uint64_t duration_us) {
  ++worker_.metrics().commands;
  if (IsMonitored(worker_))
    FeedMonitors(worker_, client_.session().db, client_.address(), queue_.entry(next_),
                 queue_.Arguments(next_));
  const commands::Args args = queue_.Arguments(next_);
  RecordCommand(worker_, client_, {queue_.entry(next_), reply, duration_us, nullptr, args, TotalBytes(args)});
  if (HotKeys& hot_keys = worker_.state().hot_keys; hot_keys.is_on())
    hot_keys.Record(worker_.index(), KeyedCallOf(queue_.entry(next_), args), duration_us, reply.size());
  if (queue_.entry(next_).Has(commands::kDropsClientCaches)) has_flushed_ = true;
  if (!has_only_batch_reply_ && !client_.session().replies_off) uncopied_ = reply;
  ++next_;
}

void ExecOperation::Answer() {
  const auto answer = [this] {
    ticket_.Answer(
        std::move(has_only_batch_reply_ && !client_.session().replies_off ? batch_reply_ : reply_));
  };
  delayed_pipeline_ != nullptr ? delayed_pipeline_->EndDelay(answer) : answer();
}

}  // namespace orrery::server
