#include "commands/batches/slot_batch.h"

#include <algorithm>

#include "commands/batches/batch_requests.h"
#include "commands/batches/script_session.h"
#include "commands/table/error_texts.h"
#include "orrery/acl/user.h"
#include "orrery/base/marks.h"
#include "orrery/types/key_view.h"

namespace orrery::commands {
namespace {

// A script cannot be killed while it runs here, so it has a time limit. If it can take breaks, it may run
// until it counts as busy: only then would SCRIPT KILL end it.
constexpr uint64_t kScriptMsWithoutBreaks = 100;
constexpr uint64_t kScriptMsMax = 5000;
constexpr uint64_t kUsBetweenBreaks = 1000;
// Most scripts end before the clock is read at all.
constexpr uint64_t kCallsPerClockRead = 8;
constexpr size_t kChangedBytesMax = size_t{1} << 30;
// Replies that could travel one by one must not become too large for that together.
constexpr size_t kPipelineReplyBytesMax = size_t{16} << 20;
constexpr size_t kKnownRestrictionsMax = 256;

std::shared_ptr<const Restriction> RestrictionOf(std::string_view description, const ScriptHost& host) {
  if (const auto known = host.restrictions.find(description); known != host.restrictions.end())
    return known->second;
  if (host.restrictions.size() >= kKnownRestrictionsMax) host.restrictions.clear();
  return host.restrictions[std::string(description)] =
             std::make_shared<const Restriction>(acl::UserOfDescription(description, AclVocabulary()).rights);
}

std::string VersionOfKey(storage::Transaction* transaction, uint8_t db, std::string_view key) {
  const types::KeyView view(transaction, db, key);
  if (ORRERY_MUTATION("watch-compares-a-local-counter"))
    return std::to_string(transaction->context().dot.counter);
  return std::to_string(view.Version());
}

// One batch in one slot's transaction.
class SlotBatch {
 public:
  explicit SlotBatch(const CommandContext& context)
      : commands_(*context.executor),
        host_(*context.scripts),
        transaction_(context.transaction),
        shared_{{&host_, transaction_.wall_ms()}} {
    command_.slot = transaction_.context().slot;
    command_.tracker = context.request.tracker;
    command_.no_touch = context.request.no_touch;
    command_.databases = shared_.databases = context.databases;
  }

  // Returns false if the batch cannot run here.
  bool Run(std::string_view bytes, resp::ReplyWriter& writer) {
    Decoder in(bytes);
    const uint8_t flags = in.GetU8();
    for (uint64_t left = in.GetCount(); left > 0; --left) {
      const WatchedKey watched = DecodeWatchedKey(&in);
      if (VersionOfKey(&transaction_, watched.db, watched.key) == watched.version) continue;
      writer.NullArray();
      return in.ok();
    }
    const uint64_t count = in.GetCount();
    if ((flags & kBatchIsPipeline) != 0) return RunPipeline(&in, count, &writer);
    if ((flags & kBatchIsExec) != 0) writer.Array(count);
    for (uint64_t i = 0; i < count; ++i) {
      if (!RunStatement(&in, &writer)) return false;
      if (writer.has_overflowed()) return true;  // the executor drops the changes
    }
    return in.done();
  }
  /// What tells the entry node why.
  std::string_view refusal() const { return refusal_; }

 private:
  bool RunPipeline(Decoder* in, uint64_t count, resp::ReplyWriter* writer) {
    const size_t start = writer->Position();
    const uint64_t until_us = host_.wall_us() + kPipelineMsMax * 1000;
    uint64_t done = 0;
    while (done < count) {
      if (!RunStatement(in, writer)) return false;
      ++done;
      shared_.clock.Reset();
      if (writer->Position() > kPipelineReplyBytesMax) return false;
      if (host_.wall_us() > until_us) break;
    }
    writer->InsertArray(start, done);
    return true;
  }

  bool RunStatement(Decoder* in, resp::ReplyWriter* writer) {
    DecodeStatement(in, &statement_);
    if (!in->ok() || HasChangedTooMuch()) return false;
    if (!statement_.program.sha.empty()) return RunScript(statement_, writer);
    writer->Raw(RunCommand(statement_.db, statement_.resp, statement_.args));
    return true;
  }

  std::string_view RunCommand(uint8_t db, uint8_t protocol, Args args) {
    command_.db = db;
    command_.resp = protocol;
    command_.args.Assign(args);
    command_reply_.clear();
    transaction_.NextCommand();
    commands_.Execute(command_, &transaction_, &command_reply_);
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
    std::string_view reply;
    while (HasBudgetLeft()) {
      const ScriptSession::Step step = script.Resume(reply);
      if (was_refused) return false;
      switch (step) {
        case ScriptSession::Step::kDone:
          writer->Raw(script.reply());
          return true;
        case ScriptSession::Step::kPaused:
          reply = {};
          ++slices_;
          TakeBreak();
          break;
        case ScriptSession::Step::kCall:
          if (Dispatcher::SoleSlot(script.spec(), script.args()) != command_.slot) return false;
          reply = RunCommand(script.db(), script.resp(), script.args());
          if ((script.spec().flags & kReadonly) == 0 && HasChangedTooMuch()) return false;
          break;
      }
    }
    return false;
  }

  bool HasChangedTooMuch() const { return transaction_.ChangedBytes() > kChangedBytesMax; }
  bool MayTakeLong() const { return can_pause_ && transaction_.context().feature_level >= kWorkingLevel; }

  uint64_t BudgetMs() const {
    if (!MayTakeLong()) return kScriptMsWithoutBreaks;
    const uint64_t busy_ms = host_.busy_threshold_ms == 0 ? kScriptMsMax : host_.busy_threshold_ms;
    return std::clamp(busy_ms, kScriptMsWithoutBreaks, kScriptMsMax);
  }

  void TakeBreak() {
    transaction_.NextCommand();
    const uint64_t paused_us = host_.wall_us();
    transaction_.TakeBreak();
    can_pause_ = transaction_.can_take_break();  // a node that stops runs the script to its end
    last_break_us_ = host_.wall_us();
    if (last_break_us_ > paused_us && !ORRERY_MUTATION("breaks-count-as-script-time"))
      begun_us_ += ExcusedPartOf(last_break_us_ - paused_us);
  }

  bool HasBudgetLeft() {
    if (!transaction_.status().ok()) return false;  // the last reply may be incomplete
    if (HasTimeLeft()) return true;
    if (MayTakeLong()) refusal_ = kOutOfTime;
    return false;
  }

  // The engine pauses a script after at most a millisecond, so slices count as milliseconds, too.
  bool HasTimeLeft() {
    if (slices_ >= BudgetMs()) return false;
    if (++calls_ % kCallsPerClockRead != 0) return true;
    const uint64_t now_us = host_.wall_us();
    if (calls_ == kCallsPerClockRead) begun_us_ = last_break_us_ = now_us;
    if (now_us - last_break_us_ >= kUsBetweenBreaks) TakeBreak();
    return now_us < begun_us_ + BudgetMs() * 1000;
  }

  replication::CommandExecutor& commands_;
  const ScriptHost& host_;
  storage::Transaction& transaction_;
  ScriptSession::Shared shared_;
  DecodedStatement statement_;
  replication::Request command_;
  std::string command_reply_;
  std::string_view refusal_;
  bool can_pause_ = transaction_.can_take_break();
  uint64_t slices_ = 0;
  uint64_t calls_ = 0;
  uint64_t begun_us_ = 0;  // moves on with each break
  uint64_t last_break_us_ = 0;
};

}  // namespace

void WatchKey(CommandContext& context) {
  if (context.argc() != 2) return context.reply.Error(kUnknownRequest);
  context.reply.Raw(VersionOfKey(&context.transaction, context.db(), context.arg(1)));
}

void RunSlotBatch(CommandContext& context) {
  if (context.argc() != 2 || context.scripts == nullptr) return context.reply.Error(kUnknownRequest);
  const size_t start = context.reply.Position();
  SlotBatch batch(context);
  if (batch.Run(context.arg(1), context.reply)) return;
  ORRERY_MARK("batch does not fit one slot");
  context.transaction.Discard();
  context.reply.Rewind(start);
  context.reply.Raw(batch.refusal());
}

}  // namespace orrery::commands
