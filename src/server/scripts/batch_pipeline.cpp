#include "server/scripts/batch_pipeline.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "orrery/base/sort_unique.h"
#include "orrery/commands/command_keys.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::server {
namespace {

constexpr size_t kGroupBytesMax = size_t{256} << 10;

using Slots = absl::InlinedVector<SlotId, 16>;

/// Sorted, and without repetitions.
Slots DeclaredSlots(const std::vector<commands::Statement>& statements) {
  Slots slots;
  for (const commands::Statement& statement : statements) {
    const auto args = commands::ViewsOf(statement.args);
    if (statement.script) {
      for (const std::string_view key : commands::KeysOfScript(args)) slots.push_back(SlotOf(key));
      continue;
    }
    for (commands::CallKeyWalk walk(*statement.spec, args); walk.valid(); walk.Next())
      slots.push_back(SlotOf(args[walk.position()]));
  }
  SortUnique(&slots);
  return slots;
}

// A batch in one slot needs no holds, so it joins only others of that slot.
bool BelongTogether(const Slots& a, const Slots& b) {
  return (a.size() == 1) == (b.size() == 1) && std::ranges::find_first_of(a, b) != a.end();
}

bool CountsAsWrite(const commands::Statement& statement) {
  return statement.script ? statement.MayWrite() : statement.spec->counts_as_write();
}

}  // namespace

void BatchPipeline::AddScript(commands::Statement statement, bool may_overlap, const Caller& caller,
                              CommandRunner::Done done) {
  Member script{{}, std::move(done)};
  script.statements.push_back(std::move(statement));
  if (may_overlap && commands::ArgumentBytes(script.statements) <= kGroupBytesMax) {
    const Slots slots = DeclaredSlots(script.statements);
    if (slots.size() == 1) script.confined_to = slots[0];
  }
  Enqueue(std::move(script), caller);
}

void BatchPipeline::AddTransaction(std::vector<commands::Statement> statements, const Caller& caller,
                                   CommandRunner::Done done) {
  Enqueue({std::move(statements), std::move(done), /*is_exec=*/true}, caller);
}

void BatchPipeline::Enqueue(Member member, const Caller& caller) {
  if (queue_.empty()) caller_ = caller;
  member.number = ++arrivals_;
  queue_.push_back(std::move(member));
  if (!is_running_) RunNext();
}

// The scripts at the front of the queue whose order matters only within each slot.
size_t BatchPipeline::CountConfined() const {
  if (singles_ > 0 || is_abandoned_) return 0;
  const auto must_wait = [](const Member& member) { return !member.confined_to || !member.error.empty(); };
  return static_cast<size_t>(std::ranges::find_if(queue_, must_wait) - queue_.begin());
}

// A round trip serves either many scripts of one slot, or one script of each slot.
bool BatchPipeline::IsBatchBetter(size_t confined) const {
  const auto of_first_slot = static_cast<size_t>(std::ranges::count(
      queue_ | std::views::take(confined), queue_.front().confined_to, &Member::confined_to));
  return of_first_slot * of_first_slot > confined + side_by_side_.size();
}

// The first confined script whose slot is free, or the end of the queue if none should start.
std::deque<BatchPipeline::Member>::iterator BatchPipeline::FindNextBesideOthers() {
  const size_t confined = CountConfined();
  if (confined == 0 || IsBatchBetter(confined)) return queue_.end();
  const auto end = queue_.begin() + static_cast<ptrdiff_t>(confined);
  const auto next = std::find_if(queue_.begin(), end, [this](const Member& script) {
    return !std::ranges::contains(side_by_side_, script.confined_to);
  });
  return next != end ? next : queue_.end();
}

void BatchPipeline::GatherSlotOfFirst() {
  std::ranges::stable_partition(
      queue_ | std::views::take(CountConfined()),
      [slot = queue_.front().confined_to](const Member& script) { return script.confined_to == slot; });
}

// The member with this number starts, while those from first_waiting on stay in the queue.
void BatchPipeline::NoteOvertaken(uint64_t number, size_t first_waiting) {
  for (const Member& waiting : queue_ | std::views::drop(first_waiting)) {
    if (waiting.number < number) last_overtaken_ = std::max(last_overtaken_, waiting.number);
  }
}

void BatchPipeline::RunBesideOthers(const std::deque<Member>::iterator& next) {
  Member script = std::move(*next);
  queue_.erase(next);
  NoteOvertaken(script.number, 0);
  const SlotId slot = *script.confined_to;
  side_by_side_.push_back(slot);
  commands::Batch batch;
  batch.written = written_;
  batch.statements = std::move(script.statements);
  runner_.RunBatch(std::move(batch), caller_,
                   [self = shared_from_this(), slot, done = std::move(script.done)](std::string reply) {
                     std::erase(self->side_by_side_, slot);
                     done(std::move(reply));
                     if (!self->is_running_) self->RunNext();
                   });
}

size_t BatchPipeline::GroupSize() const {
  if (singles_ > 0 || is_abandoned_ || queue_.size() == 1) return 1;
  size_t bytes = commands::ArgumentBytes(queue_[0].statements);
  if (bytes > kGroupBytesMax) return 1;
  const Slots first = DeclaredSlots(queue_[0].statements);
  size_t count = 1;
  for (; count < std::min(queue_.size(), kGroupMax); ++count) {
    const Member& next = queue_[count];
    if (!next.error.empty()) break;
    bytes += commands::ArgumentBytes(next.statements);
    if (next.is_exec != queue_[0].is_exec || bytes > kGroupBytesMax ||
        !BelongTogether(first, DeclaredSlots(next.statements)))
      break;
  }
  return count;
}

bool BatchPipeline::GroupMayWrite(size_t count) const {
  return std::any_of(queue_.begin(), queue_.begin() + static_cast<ptrdiff_t>(count),
                     [](const Member& one) { return std::ranges::any_of(one.statements, CountsAsWrite); });
}

void BatchPipeline::ResumeAfterPause() {
  for (Member& member : queue_) {
    if (!is_abandoned_ && member.error.empty()) member.error = recheck_(&member.statements, member.is_exec);
  }
  RunNext();
}

// An answer may make the connection add the next member, or end it.
void BatchPipeline::RunNext() {
  is_running_ = true;
  while (shared_ && !is_delayed_) AnswerFromSharedReply();
  if (is_delayed_) return;
  while (!queue_.empty()) {
    if ((is_abandoned_ && queue_.front().number > last_overtaken_) || !queue_.front().error.empty()) {
      AnswerFirst(std::move(queue_.front().error));
      continue;
    }
    const auto next = FindNextBesideOthers();
    if (next == queue_.end()) break;
    if (AwaitsPause(std::ranges::any_of(next->statements, CountsAsWrite))) return;
    RunBesideOthers(next);
  }
  is_running_ = !queue_.empty() && side_by_side_.empty();
  if (is_running_) RunGroup();
}

// The connection has checked each member when it arrived, but a pause may have begun since. A client with
// unanswered commands stays in its list, and so does its pipeline.
bool BatchPipeline::AwaitsPause(bool may_write) {
  return await_pause_(may_write, [this] { ResumeAfterPause(); });
}

void BatchPipeline::RunGroup() {
  GatherSlotOfFirst();
  const size_t count = GroupSize();
  if (AwaitsPause(GroupMayWrite(count))) return;
  NoteOvertaken(queue_[count - 1].number, count);
  commands::Batch batch;
  batch.is_exec = count > 1 || queue_.front().is_exec;
  batch.is_pipeline = count > 1 && !queue_.front().is_exec;  // which may end after any statement
  batch.written = written_;
  batch.failure = &failure_;
  if (count == 1) {
    batch.statements = std::move(queue_.front().statements);
  } else {
    batch.statements.reserve(count * queue_.front().statements.size());
    for (size_t i = 0; i < count; ++i)
      std::ranges::copy(queue_[i].statements, std::back_inserter(batch.statements));
  }
  failure_ = {};
  runner_.RunBatch(std::move(batch), caller_, [self = shared_from_this(), count](std::string reply) {
    self->OnReply(count, std::move(reply));
  });
}

void BatchPipeline::OnReply(size_t count, std::string reply) {
  if (count == 1) {
    AnswerFirst(std::move(reply));
  } else if (shared_.emplace(std::move(reply)).elements.is_aggregate()) {
    shared_->members = std::min<uint64_t>(count, shared_->elements.count());
  } else {
    OnGroupFailed(count, shared_->bytes);
  }
  RunNext();
}

void BatchPipeline::EndDelay(const std::function<void()>& answer) {
  is_delayed_ = false;
  answer();
  RunNext();
}

void BatchPipeline::AnswerFromSharedReply() {
  if (shared_->members == 0) return shared_.reset();
  --shared_->members;
  const Member& member = queue_.front();
  std::string reply;
  if (member.is_exec) resp::ReplyWriter(&reply).Array(member.statements.size());
  for (size_t i = 0; i < member.statements.size(); ++i)
    reply += shared_->elements.Next().value_or("-ERR the command's reply is malformed\r\n");
  AnswerFirst(std::move(reply));
}

// If nothing was applied, each member gets its own chance, and so its own error.
void BatchPipeline::OnGroupFailed(size_t count, const std::string& error) {
  if (failure_.may_be_applied && GroupMayWrite(count)) {
    for (size_t i = 0; i < count; ++i) AnswerFirst(error);
    return;
  }
  singles_ = count;
  if (failure_.killed) queue_[*failure_.killed].error = error;
}

void BatchPipeline::AnswerFirst(std::string reply) {
  const CommandRunner::Done done = std::move(queue_.front().done);
  queue_.pop_front();
  singles_ -= std::min<size_t>(singles_, 1);
  done(std::move(reply));
}

}  // namespace orrery::server
