#include "server/scripts/batch_pipeline.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::server {

void BatchPipeline::Add(Member member, const Caller& caller) {
  if (unanswered_++ == 0) caller_ = caller;
  member.number = ++arrivals_;
  if (!member.is_plain()) convoys_.OnTransaction(member.may_join_convoy);
  queue_.push_back(std::move(member));
  Advance();
}

// An answer may make the connection add the next member, or end it.
void BatchPipeline::Advance() {
  if (std::exchange(is_advancing_, true)) return;
  while (!is_delayed_ && (AnswerNext() || AnswerFirstUnstarted() || StartNext())) {
  }
  is_advancing_ = false;
}

// While others run, it is not known yet whether one of them overtakes the first.
bool BatchPipeline::AnswerFirstUnstarted() {
  if (queue_.empty() || running_ > 0 || (queue_.front().answer.empty() && !IsUnwanted(queue_.front())))
    return false;
  Member first = std::move(queue_.front());
  queue_.pop_front();
  Answer(&first, std::move(first.answer));
  return true;
}

bool BatchPipeline::StartNext() {
  if (queue_.empty() || is_paused_) return false;
  Positions positions = ChooseConvoy();
  const bool is_convoy = !positions.empty();
  if (!is_convoy) positions = ChooseGroup();
  if (positions.empty() || AwaitsPause(positions)) return false;
  if (is_convoy) {
    ORRERY_MARK("convoy starts");
  } else if (running_ == 0) {
    convoys_.OnStep();
  }
  const auto group = std::make_shared<Group>();
  group->is_convoy = is_convoy;
  group->members.reserve(positions.size());
  for (const size_t position : positions) {
    const auto member = queue_.begin() + static_cast<ptrdiff_t>(position - group->members.size());
    group->members.push_back(std::move(*member));
    queue_.erase(member);
  }
  Start(group);
  return true;
}

BatchPipeline::Positions BatchPipeline::ChooseConvoy() const {
  if (running_ > 0 || is_abandoned_ || caller_.own_slots_only) return {};
  const auto first =
      std::views::iota(size_t{0}, convoys_.LengthFor(queue_, runner_.running_scripts().size()));
  return {first.begin(), first.end()};
}

// The first member that need not wait, and those that can go with it.
BatchPipeline::Positions BatchPipeline::ChooseGroup() const {
  const Member& first = queue_.front();
  if (first.kind == Member::Kind::kCommand && running_ == running_plain_ && first.answer.empty() &&
      !IsUnwanted(first))
    return {0};
  if (running_ > running_confined_) return {};
  SlotList passed;
  const auto is_taken = [&](SlotId slot) {
    return std::ranges::contains(busy_, slot) || std::ranges::contains(passed, slot);
  };
  Positions chosen;
  size_t bytes = 0;
  bool is_confined = true, overtakes = running_ > 0;
  for (size_t i = 0; i < queue_.size() && chosen.size() < kGroupMax && !IsUnwanted(queue_[i]); ++i) {
    const Member& member = queue_[i];
    const bool is_free = member.is_confined ? std::ranges::none_of(member.slots, is_taken) : !overtakes;
    if (is_free && member.answer.empty() &&
        (chosen.empty() ||
         (bytes + member.bytes <= Member::kSharedBytesMax && member.BelongsWith(queue_[chosen[0]])))) {
      chosen.push_back(i);
      bytes += member.bytes;
      is_confined = is_confined && member.is_confined;
      continue;
    }
    if (!is_confined || !member.is_confined) break;
    overtakes = true;
    passed.insert(passed.end(), member.slots.begin(), member.slots.end());
  }
  return chosen;
}

// The connection has checked each member when it arrived, but a pause may have begun since.
bool BatchPipeline::AwaitsPause(const Positions& positions) {
  const bool may_write = std::ranges::any_of(positions, [this](size_t i) { return queue_[i].MayWrite(); });
  return is_paused_ = await_pause_(may_write, [self = shared_from_this()] { self->ResumeAfterPause(); });
}

void BatchPipeline::ResumeAfterPause() {
  is_paused_ = false;
  for (Member& member : queue_) {
    if (!is_abandoned_ && member.answer.empty())
      member.answer = recheck_(&member.statements, member.kind == Member::Kind::kExec);
  }
  Advance();
}

void BatchPipeline::Start(const GroupPtr& group) {
  ++running_;
  group->is_confined = !group->is_convoy && std::ranges::all_of(group->members, &Member::is_confined);
  if (group->is_confined) {
    ++running_confined_;
    for (const Member& member : group->members) busy_.append_range(member.slots);
  }
  auto done = [self = shared_from_this(), group](std::string reply) {
    self->OnReply(group, std::move(reply));
  };
  const Member& first = group->members.front();
  if (group->is_convoy || first.is_batch())
    return runner_.RunBatch(BatchOf(group.get()), caller_, std::move(done));
  if (first.is_plain()) ++running_plain_;
  if (written_ != nullptr && first.MayWrite()) {
    for (const SlotId slot : first.slots) written_->set(slot);
  }
  Caller caller = caller_;
  caller.is_pipelined = first.is_plain();
  runner_.Run(*first.statements[0].spec, commands::ViewsOf(first.statements[0].args), caller,
              std::move(done));
}

commands::Batch BatchPipeline::BatchOf(Group* group) const {
  auto& members = group->members;
  commands::Batch batch;
  batch.is_exec = members.size() > 1 || members[0].kind == Member::Kind::kExec;
  batch.is_pipeline = members.size() > 1 && std::ranges::any_of(members, &Member::takes_rounds);
  batch.gives_way = group->is_convoy;
  batch.written = written_;
  batch.failure = &group->failure;
  if (members.size() == 1) {
    batch.statements = std::move(members[0].statements);
    return batch;
  }
  batch.statements.reserve(members.size() * members[0].statements.size());
  for (const Member& member : members) batch.statements.append_range(member.statements);
  return batch;
}

void BatchPipeline::OnReply(const GroupPtr& group, std::string reply) {
  auto& members = group->members;
  --running_;
  if (!group->is_convoy && members[0].is_plain()) --running_plain_;
  if (group->is_confined) {
    --running_confined_;
    for (const Member& member : members) {
      for (const SlotId slot : member.slots) std::erase(busy_, slot);
    }
  }
  group->reply = std::move(reply);
  for (const size_t ended = CountEnded(group.get()); members.size() > ended; members.pop_back()) {
    const auto place = std::ranges::upper_bound(queue_, members.back().number, {}, &Member::number);
    queue_.insert(place, std::move(members.back()));
  }
  if (!members.empty()) {
    last_effective_ = std::max(last_effective_, members.back().number);
    ended_.push_back(group);
  }
  Advance();
}

// How many of the first members the reply is for. The others go back into the queue.
size_t BatchPipeline::CountEnded(Group* group) {
  if (group->members.size() == 1) return 1;
  if (!group->elements.emplace(group->reply, resp::kNoReplyLimits).is_aggregate()) {
    OnFailed(group);
    return 0;
  }
  const size_t ended = std::min<uint64_t>(group->members.size(), group->elements->count());
  if (group->is_convoy) convoys_.OnCommitted(group->members.size(), ended);
  return ended;
}

// As far as that is safe, each member gets its own chance, and so its own error.
void BatchPipeline::OnFailed(Group* group) {
  auto& members = group->members;
  const bool may_be_applied = group->failure.may_be_applied;
  if (group->is_convoy) convoys_.OnFailure();
  if (group->failure.killed) members[*group->failure.killed].answer = group->reply;
  for (Member& member : members) {
    member.must_run_alone = !group->is_convoy || may_be_applied;
    if (group->failure.was_stuck && !ORRERY_MUTATION("stuck-convoys-form-again"))
      member.may_join_convoy = false;
  }
  if (!may_be_applied) return;
  last_effective_ = std::max(last_effective_, members.back().number);
  DecideInDoubt(members, group->reply, group->failure.reply_if_applied);
}

bool BatchPipeline::AnswerNext() {
  if (ended_.empty()) return false;
  const GroupPtr group = ended_.front();
  Member& member = group->members[group->answered++];
  if (group->answered == group->members.size()) ended_.erase(ended_.begin());
  Answer(&member, group->elements ? member.TakeReply(&*group->elements) : std::move(group->reply));
  return true;
}

void BatchPipeline::Answer(Member* member, std::string reply) {
  if (!member->doubt.empty() && reply.starts_with('-')) reply = std::move(member->doubt);
  --unanswered_;
  std::exchange(member->done, nullptr)(std::move(reply));
}

void BatchPipeline::EndDelay(const std::function<void()>& answer) {
  is_delayed_ = false;
  answer();
  Advance();
}

}  // namespace orrery::server
