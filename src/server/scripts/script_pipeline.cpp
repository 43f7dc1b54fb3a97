#include "server/scripts/script_pipeline.h"

#include <algorithm>
#include <utility>

#include "orrery/resp/reply_scanner.h"

namespace orrery::server {
namespace {

constexpr size_t kGroupBytesMax = size_t{256} << 10;

using Slots = absl::InlinedVector<SlotId, 16>;

/// Sorted, and without repetitions.
Slots DeclaredSlots(const commands::Statement& script) {
  const auto args = commands::ViewsOf(script.args);
  Slots slots;
  for (const std::string_view key : commands::KeysOfScript(args)) slots.push_back(SlotOf(key));
  std::ranges::sort(slots);
  slots.erase(std::unique(slots.begin(), slots.end()), slots.end());
  return slots;
}

// A script in one slot needs no holds, so it joins only scripts of that slot.
bool BelongTogether(const Slots& a, const Slots& b) {
  return (a.size() == 1) == (b.size() == 1) && std::ranges::find_first_of(a, b) != a.end();
}

}  // namespace

void ScriptPipeline::Add(commands::Statement statement, bool is_confined, const Caller& caller,
                         CommandRunner::Done done) {
  if (empty()) caller_ = caller;
  if (is_confined && scripts_.empty()) {
    const Slots slots = DeclaredSlots(statement);
    if (slots.size() == 1 && std::ranges::count(side_by_side_, slots[0]) == 0)
      return RunBesideOthers(slots[0], std::move(statement), std::move(done));
  }
  scripts_.push_back({std::move(statement), std::move(done)});
  if (!is_running_) RunNext();
}

void ScriptPipeline::RunBesideOthers(SlotId slot, commands::Statement statement, CommandRunner::Done done) {
  side_by_side_.push_back(slot);
  commands::Batch batch;
  batch.written = written_;
  batch.statements.push_back(std::move(statement));
  runner_.RunBatch(std::move(batch), caller_,
                   [self = shared_from_this(), slot, done = std::move(done)](std::string reply) {
                     std::erase(self->side_by_side_, slot);
                     done(std::move(reply));
                     if (!self->is_running_) self->RunNext();
                   });
}

size_t ScriptPipeline::GroupSize() const {
  if (singles_ > 0 || scripts_.size() == 1) return 1;
  const Slots first = DeclaredSlots(scripts_[0].statement);
  size_t bytes = scripts_[0].statement.args.bytes();
  size_t count = 1;
  for (; count < std::min(scripts_.size(), kGroupMax); ++count) {
    const commands::Statement& next = scripts_[count].statement;
    bytes += next.args.bytes();
    if (bytes > kGroupBytesMax || !BelongTogether(first, DeclaredSlots(next))) break;
  }
  return count;
}

// The connection has checked each script when it arrived, but a pause may have begun since.
bool ScriptPipeline::WaitsForPause(size_t count) {
  const bool may_write = std::any_of(scripts_.begin(), scripts_.begin() + static_cast<ptrdiff_t>(count),
                                     [](const Script& one) { return !one.statement.script->read_only; });
  // A client with unanswered commands stays in its list, and so does its pipeline.
  return await_pause_(may_write, [this] { RunNext(); });
}

// An answer may make the connection add the next script, or end it.
void ScriptPipeline::RunNext() {
  is_running_ = true;
  while (!scripts_.empty() && (is_abandoned_ || !scripts_.front().error.empty()))
    AnswerFirst(std::move(scripts_.front().error));
  is_running_ = !scripts_.empty() && side_by_side_.empty();
  if (!is_running_) return;
  const size_t count = GroupSize();
  if (WaitsForPause(count)) return;
  commands::Batch batch;
  batch.is_exec = batch.is_pipeline = count > 1;
  batch.written = written_;
  batch.failure = &failure_;
  batch.statements.reserve(count);
  if (count == 1) batch.statements.push_back(std::move(scripts_.front().statement));
  for (size_t i = batch.statements.size(); i < count; ++i) batch.statements.push_back(scripts_[i].statement);
  failure_ = {};
  runner_.RunBatch(std::move(batch), caller_, [self = shared_from_this(), count](std::string reply) {
    self->OnReply(count, std::move(reply));
  });
}

void ScriptPipeline::OnReply(size_t count, std::string reply) {
  if (count == 1) {
    AnswerFirst(std::move(reply));
  } else if (resp::ElementWalker replies(reply, resp::kNoReplyLimits); replies.is_aggregate()) {
    for (size_t i = 0; i < std::min<uint64_t>(count, replies.count()); ++i)
      AnswerFirst(std::string(replies.Next().value_or("-ERR the command's reply is malformed\r\n")));
  } else {
    OnGroupFailed(count, reply);
  }
  RunNext();
}

// If nothing was applied, each script gets its own chance, and so its own error.
void ScriptPipeline::OnGroupFailed(size_t count, const std::string& error) {
  if (failure_.may_be_applied) {
    for (size_t i = 0; i < count; ++i) AnswerFirst(error);
    return;
  }
  singles_ = count;
  if (failure_.killed) scripts_[*failure_.killed].error = error;
}

void ScriptPipeline::AnswerFirst(std::string reply) {
  const CommandRunner::Done done = std::move(scripts_.front().done);
  scripts_.pop_front();
  singles_ -= std::min<size_t>(singles_, 1);
  done(std::move(reply));
}

}  // namespace orrery::server
