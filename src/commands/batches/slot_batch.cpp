#include "commands/batches/slot_batch.h"

#include "commands/batches/batch_requests.h"
#include "commands/batches/key_version.h"
#include "commands/batches/script_budget.h"
#include "commands/batches/script_session.h"
#include "commands/handlers/handler_support.h"
#include "commands/handlers/internal_commands.h"
#include "commands/table/error_texts.h"
#include "orrery/acl/user.h"
#include "orrery/base/marks.h"
#include "orrery/base/text.h"

namespace orrery::commands {
namespace {

constexpr size_t kChangedBytesMax = size_t{1} << 30;
// Replies that could travel one by one must not become too large for that together.
constexpr size_t kPipelineReplyBytesMax = size_t{16} << 20;
constexpr size_t kTravellingMessageBytesMax = size_t{64} << 20;
constexpr size_t kKnownRestrictionsMax = 256;

std::shared_ptr<const Restriction> RestrictionOf(std::string_view description, const ScriptHost& host) {
  if (const auto known = host.restrictions.find(description); known != host.restrictions.end())
    return known->second;
  if (host.restrictions.size() >= kKnownRestrictionsMax) host.restrictions.clear();
  return host.restrictions[std::string(description)] =
             std::make_shared<const Restriction>(acl::UserOfDescription(description, AclVocabulary()).rights);
}

// One batch in one slot's transaction.
class SlotBatch {
 public:
  explicit SlotBatch(const CommandContext& context)
      : request_(context.request),
        commands_(*context.executor),
        host_(*context.scripts),
        transaction_(context.transaction),
        after_piece_(BreaksInPieces(context)),
        shared_{{&host_, transaction_.wall_ms()}} {
    command_.slot = transaction_.context().slot;
    command_.tracker = context.request.tracker;
    command_.no_touch = context.request.no_touch;
    command_.databases = shared_.databases = context.databases;
  }

  // Returns false if the batch cannot run here.
  bool Run(std::string_view bytes, resp::ReplyWriter& writer) {
    Decoder in(bytes);
    header_ = DecodeBatchHeader(&in);
    if (header_.busy_threshold_ms) budget_.AllowLongScripts(*header_.busy_threshold_ms);
    for (uint64_t left = in.GetCount(); left > 0; --left) {
      const WatchedKey watched = DecodeWatchedKey(&in);
      if (!HasChangedSince(&transaction_, watched.db, watched.key, watched.version)) continue;
      writer.NullArray();
      return in.ok();
    }
    const uint64_t count = in.GetCount();
    if (header_.is_pipeline) return RunPipeline(&in, count, &writer);
    if (header_.is_exec) writer.Array(count);
    for (; statements_run_ < count; ++statements_run_) {
      if (!RunStatement(&in, &writer)) return false;
      if (writer.has_overflowed()) return true;  // the executor drops the changes
    }
    return in.done();
  }
  /// What tells the entry node why.
  std::string_view refusal() const { return budget_.was_recalled() ? kOutOfTime : refusal_; }
  const ScriptMessages& messages() const { return messages_; }

 private:
  bool RunPipeline(Decoder* in, uint64_t count, resp::ReplyWriter* writer) {
    const size_t start = writer->Position();
    const uint64_t until_us = host_.wall_us() + kPipelineMsMax * 1000;
    while (statements_run_ < count) {
      if (!RunStatement(in, writer)) return false;
      ++statements_run_;
      shared_.clock.Reset();
      if (writer->Position() > kPipelineReplyBytesMax) return false;
      if (host_.wall_us() > until_us) break;
    }
    writer->InsertArray(start, statements_run_);
    return true;
  }

  bool RunStatement(Decoder* in, resp::ReplyWriter* writer) {
    DecodeStatement(in, &statement_);
    if (!in->ok() || HasChangedTooMuch()) return false;
    if (!statement_.program.sha.empty()) return RunScript(statement_, writer);
    AddReply(RunCommand(statement_.db, statement_.resp, statement_.args), writer);
    return true;
  }

  // Leaves room for the next replies, which would otherwise move a long one.
  void AddReply(std::string_view reply, resp::ReplyWriter* writer) const {
    constexpr size_t kPieceBytes = size_t{256} << 10;
    if (!writer->MakeRoomInPieces(reply.size(), reply.size() > kPieceBytes ? kPieceBytes : 0, after_piece_))
      return;
    for (; reply.size() > kPieceBytes; after_piece_(kPieceBytes)) writer->Raw(TakeFront(&reply, kPieceBytes));
    writer->Raw(reply);
  }

  std::string_view RunCommand(uint8_t db, uint8_t protocol, Args args,
                              const SharedStringsPtr& shared = nullptr) {
    command_.db = db;
    command_.resp = protocol;
    command_.args.Assign(args, shared);
    command_reply_.clear();
    RunInnerCommand(&commands_, command_, &transaction_, &command_reply_);
    return command_reply_;
  }

  bool RunScript(const DecodedStatement& statement, resp::ReplyWriter* writer) {
    if (!statement.has_source && !host_.engine->IsCached(statement.program))
      return refusal_ = kSourceNeeded, false;
    ScriptSession script(host_, &shared_, statement.program, statement.read_only, statement.args,
                         statement.db, statement.resp);
    // After a refusal, the script runs again at its entry node, which knows the client and keeps ACL LOG.
    bool was_refused = false;
    if (!statement.rights.empty())
      script.Restrict(RestrictionOf(statement.rights, host_), [&](const Refusal&) { was_refused = true; });
    command_reply_.clear();
    budget_.BeginScript(BusyError(!statement.program.function.empty()));
    // After a failed read, the last reply may be incomplete.
    while (transaction_.status().ok() && budget_.MayGoOn()) {
      const ScriptSession::Step step = script.Resume(std::exchange(command_reply_, {}));
      if (was_refused) return false;
      switch (step) {
        case ScriptSession::Step::kDone:
          budget_.EndScript();
          AddReply(script.reply(), writer);
          return true;
        case ScriptSession::Step::kPaused:
          budget_.OnPaused();
          break;
        case ScriptSession::Step::kCall:
          if (!RunCall(script)) return false;
          break;
      }
    }
    return false;
  }

  bool RunCall(const ScriptSession& script) {
    if (Dispatcher::SoleSlot(script.spec(), script.args()) != command_.slot) return TryPublish(script);
    RunCommand(script.db(), script.resp(), script.args(), script.shared_args());
    const bool may_have_grown = (script.spec().flags & kReadonly) == 0 || !transaction_.key_events().empty();
    return !may_have_grown || !HasChangedTooMuch();
  }

  bool HasChangedTooMuch() const { return transaction_.ChangedBytes() > kChangedBytesMax; }

  // The entry node publishes the message after the commit.
  bool TryPublish(const ScriptSession& script) {
    if (!Publishes(script.spec()) || !header_.takes_messages()) return false;
    const bool is_forwarded = request_.sent_ms != 0;
    if (is_forwarded && header_.counts_own_node) return false;
    message_bytes_ += BytesOfMessage(messages_.emplace(statements_run_, script.args())->second);
    command_reply_.clear();
    resp::ReplyWriter(&command_reply_)
        .Integer(static_cast<int64_t>(host_.count_receivers(request_, script.args())));
    return message_bytes_ <= kTravellingMessageBytesMax;
  }

  const replication::Request& request_;
  replication::CommandExecutor& commands_;
  const ScriptHost& host_;
  storage::Transaction& transaction_;
  const AfterPiece after_piece_;
  ScriptSession::Shared shared_;
  DecodedStatement statement_;
  replication::Request command_;
  std::string command_reply_;
  std::string_view refusal_;
  ScriptBudget budget_{host_, &transaction_};
  BatchHeader header_;
  size_t statements_run_ = 0;
  ScriptMessages messages_;
  size_t message_bytes_ = 0;
};

}  // namespace

void RunSlotBatch(CommandContext& context) {
  if (context.argc() != 2 || context.scripts == nullptr) return context.reply.Error(kUnknownRequest);
  const size_t start = context.reply.Position();
  SlotBatch batch(context);
  if (batch.Run(context.arg(1), context.reply))
    return PrependMessages(batch.messages(), start, &context.reply);
  ORRERY_MARK("batch does not fit one slot");
  context.transaction.Discard();
  context.reply.Rewind(start);
  context.reply.Raw(batch.refusal());
}

}  // namespace orrery::commands
