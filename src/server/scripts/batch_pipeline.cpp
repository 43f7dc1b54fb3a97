#include "server/scripts/batch_pipeline.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "orrery/base/sort_unique.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::server {
namespace {

constexpr size_t kGroupBytesMax = size_t{256} << 10;
// Bounds the search for busy slots.
constexpr size_t kConfinedSlotsMax = 16;

SlotList DeclaredSlots(const std::vector<commands::Statement>& statements) {
  SlotList slots;
  for (const commands::Statement& statement : statements) {
    const auto args = commands::ViewsOf(statement.args);
    statement.script ? AddSlotsOfKeys(commands::KeysOfScript(args), &slots)
                     : AddSlotsOfKeys(*statement.spec, args, &slots);
  }
  SortUnique(&slots);
  return slots;
}

}  // namespace

bool BatchPipeline::Member::MayWrite() const {
  return std::ranges::any_of(statements, [](const commands::Statement& statement) {
    return statement.script ? statement.MayWrite() : statement.spec->counts_as_write();
  });
}

// A batch in one slot needs no holds, so it joins only others of that slot.
bool BatchPipeline::Member::BelongsWith(const Member& other) const {
  if (!may_share || !other.may_share || is_exec != other.is_exec) return false;
  return (slots.size() == 1) == (other.slots.size() == 1) && std::ranges::any_of(slots, [&](SlotId slot) {
           return std::ranges::binary_search(other.slots, slot);
         });
}

void BatchPipeline::AddScript(commands::Statement statement, Confined confined, const Caller& caller,
                              CommandRunner::Done done) {
  Member script{{}, std::move(done)};
  script.statements.push_back(std::move(statement));
  Enqueue(std::move(script), confined, caller);
}

void BatchPipeline::AddTransaction(std::vector<commands::Statement> statements, Confined confined,
                                   const Caller& caller, CommandRunner::Done done) {
  const auto names_all = [](const commands::Statement& one) { return NamesAllItsKeys(*one.spec); };
  if (confined != Confined::kNever && !std::ranges::all_of(statements, names_all))
    confined = Confined::kNever;
  Enqueue({std::move(statements), std::move(done), /*is_exec=*/true}, confined, caller);
}

void BatchPipeline::Enqueue(Member member, Confined confined, const Caller& caller) {
  if (unanswered_++ == 0) caller_ = caller;
  member.number = ++arrivals_;
  member.bytes = commands::ArgumentBytes(member.statements);
  member.may_share = member.bytes <= kGroupBytesMax;
  if (member.may_share) member.slots = DeclaredSlots(member.statements);
  member.is_confined = confined != Confined::kNever && !member.slots.empty() &&
                       member.slots.size() <= (confined == Confined::kIfOneSlot ? 1 : kConfinedSlotsMax);
  queue_.push_back(std::move(member));
  Advance();
}

// An answer may make the connection add the next member, or end it.
void BatchPipeline::Advance() {
  if (std::exchange(is_advancing_, true)) return;
  while (!is_delayed_ && (AnswerNext() || RefuseFirst() || StartNext())) {
  }
  is_advancing_ = false;
}

// While others run, it is not known yet whether one of them overtakes the first.
bool BatchPipeline::RefuseFirst() {
  if (queue_.empty() || running_ > 0 || (queue_.front().error.empty() && !IsUnwanted(queue_.front())))
    return false;
  Member first = std::move(queue_.front());
  queue_.pop_front();
  Answer(std::move(first.done), std::move(first.error));
  return true;
}

bool BatchPipeline::StartNext() {
  if (queue_.empty() || is_exclusive_ || is_paused_) return false;
  const Positions positions = ChooseGroup();
  if (positions.empty() || AwaitsPause(positions)) return false;
  const auto group = std::make_shared<Group>();
  group->members.reserve(positions.size());
  for (const size_t position : positions) {
    const auto member = queue_.begin() + static_cast<ptrdiff_t>(position - group->members.size());
    group->members.push_back(std::move(*member));
    queue_.erase(member);
  }
  Start(group);
  return true;
}

// The first member that need not wait, and those that can go with it.
BatchPipeline::Positions BatchPipeline::ChooseGroup() {
  const size_t slots_of_running = busy_.size();
  Positions chosen;
  size_t bytes = 0;
  bool is_confined = true, overtakes = running_ > 0;
  for (size_t i = 0; i < queue_.size() && chosen.size() < kGroupMax && !IsUnwanted(queue_[i]); ++i) {
    const Member& member = queue_[i];
    const bool is_free = member.is_confined
                             ? std::ranges::find_first_of(member.slots, busy_) == member.slots.end()
                             : !overtakes;
    if (is_free && member.error.empty() &&
        (chosen.empty() ||
         (bytes + member.bytes <= kGroupBytesMax && member.BelongsWith(queue_[chosen[0]])))) {
      chosen.push_back(i);
      bytes += member.bytes;
      is_confined = is_confined && member.is_confined;
      continue;
    }
    if (!is_confined || !member.is_confined) break;
    overtakes = true;
    busy_.append_range(member.slots);  // for the rest of this search
  }
  busy_.resize(slots_of_running);
  return chosen;
}

// The connection has checked each member when it arrived, but a pause may have begun since.
bool BatchPipeline::AwaitsPause(const Positions& positions) {
  const bool may_write = std::ranges::any_of(positions, [this](size_t i) { return queue_[i].MayWrite(); });
  // A client with a waiting member stays in its list, and so does its pipeline.
  return is_paused_ = await_pause_(may_write, [this] { shared_from_this()->ResumeAfterPause(); });
}

void BatchPipeline::ResumeAfterPause() {
  is_paused_ = false;
  for (Member& member : queue_) {
    if (!is_abandoned_ && member.error.empty()) member.error = recheck_(&member.statements, member.is_exec);
  }
  Advance();
}

void BatchPipeline::Start(const GroupPtr& group) {
  ++running_;
  for (const Member& member : group->members) {
    if (member.is_confined) busy_.append_range(member.slots);
    is_exclusive_ = is_exclusive_ || !member.is_confined;
  }
  Member& first = group->members.front();
  const size_t count = group->members.size();
  commands::Batch batch;
  batch.is_exec = count > 1 || first.is_exec;
  batch.is_pipeline = count > 1 && !first.is_exec;  // which may end after any statement
  batch.written = written_;
  batch.failure = &group->failure;
  if (count == 1) {
    batch.statements = std::move(first.statements);
  } else {
    batch.statements.reserve(count * first.statements.size());
    for (const Member& member : group->members) batch.statements.append_range(member.statements);
  }
  runner_.RunBatch(std::move(batch), caller_, [self = shared_from_this(), group](std::string reply) {
    self->OnReply(group, std::move(reply));
  });
}

void BatchPipeline::OnReply(const GroupPtr& group, std::string reply) {
  --running_;
  is_exclusive_ = false;
  auto& members = group->members;
  for (const Member& member : members) {
    if (!member.is_confined) continue;
    for (const SlotId slot : member.slots) std::erase(busy_, slot);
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

// How many of the first members the reply is for. The others must start again.
size_t BatchPipeline::CountEnded(Group* group) {
  auto& members = group->members;
  if (members.size() == 1) return 1;
  if (group->elements.emplace(group->reply, resp::kNoReplyLimits).is_aggregate())
    return std::min<uint64_t>(members.size(), group->elements->count());
  group->elements.reset();
  if (group->failure.may_be_applied && std::ranges::any_of(members, &Member::MayWrite)) return members.size();
  // Nothing was applied, so each member gets its own chance, and its own error.
  for (Member& member : members) member.may_share = false;
  if (group->failure.killed) members[*group->failure.killed].error = group->reply;
  return 0;
}

bool BatchPipeline::AnswerNext() {
  if (ended_.empty()) return false;
  const GroupPtr group = ended_.front();
  Member& member = group->members[group->answered++];
  const bool is_last = group->answered == group->members.size();
  if (is_last) ended_.erase(ended_.begin());
  std::string reply;
  if (group->elements) {
    if (member.is_exec) resp::ReplyWriter(&reply).Array(member.statements.size());
    for (size_t i = 0; i < member.statements.size(); ++i)
      reply += group->elements->Next().value_or("-ERR the command's reply is malformed\r\n");
  } else {
    reply = is_last ? std::move(group->reply) : group->reply;
  }
  Answer(std::move(member.done), std::move(reply));
  return true;
}

void BatchPipeline::Answer(CommandRunner::Done done, std::string reply) {
  --unanswered_;
  done(std::move(reply));
}

void BatchPipeline::EndDelay(const std::function<void()>& answer) {
  is_delayed_ = false;
  answer();
  Advance();
}

}  // namespace orrery::server
