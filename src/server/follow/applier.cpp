#include "server/follow/applier.h"

#include <algorithm>

namespace orrery::server::follow {
namespace {

using JobKind = commands::ReplayJob::Kind;

constexpr size_t kRunningJobsMax = 256;
constexpr size_t kRunningChecksMax = 64;
constexpr size_t kRunningBytesMax = size_t{2} << 20;
constexpr size_t kJobTasksMax = 256;
constexpr size_t kJobBytesMax = size_t{256} << 10;
// A word often becomes a row, so it costs far more work than its bytes suggest.
constexpr size_t kBytesPerWord = 64;
// The parts of a committed transaction arrive within seconds. A slot that stays behind has lost a write.
constexpr int kTimesBehindMax = 300;
// A job that is too large for the disk runs in full before it is refused, and holds up its loop.
constexpr int kTicksWithoutRoom = 100;

}  // namespace

void Applier::Add(Task task) {
  Entry& entry = entries_.emplace_back(Entry{std::move(task), sizeof(Entry)});
  for (const commands::Statement& statement : entry.unit.statements)
    entry.bytes += sizeof(statement) + statement.args.bytes() + statement.args.size() * kBytesPerWord;
  entry.is_done = entry.kind == Task::Kind::kMessage || entry.kind == Task::Kind::kPoint;
  bytes_ += entry.bytes;
}

void Applier::Continue() {
  if (failure_) return;
  Retire();
  Admit();
  while (!candidates_.empty() && running_jobs_ < kRunningJobsMax && running_bytes_ < kRunningBytesMax) {
    StartJob(candidates_.front());
    candidates_.pop_front();
  }
}

void Applier::Retire() {
  for (; !entries_.empty() && entries_.front().is_done; entries_.pop_front()) {
    const Entry& entry = entries_.front();
    if (entry.kind == Task::Kind::kPoint) applied_ = entry.point;
    if (entry.kind == Task::Kind::kMessage)
      environment_.RunOnNode(entry.unit.statements.front().args, [](const commands::ReplayResult&) {});
    bytes_ -= entry.bytes;
    if (admitted_ > 0) --admitted_;
  }
}

void Applier::Admit() {
  for (; admitted_ < entries_.size(); ++admitted_) {
    Entry& entry = entries_[admitted_];
    if (admitted_ > 0 && (entry.runs_alone() || entries_.front().runs_alone())) return;
    for (const SlotId slot : entry.unit.slots) {
      Lane& lane = lanes_[slot];
      if (lane.waiting.empty() && lane.job == nullptr) candidates_.push_back(slot);
      lane.waiting.push_back(&entry);
    }
  }
}

// If the first task must wait for another lane, that lane starts it later.
void Applier::StartJob(SlotId slot) {
  const auto job = std::make_shared<Job>();
  job->sync = sync_;
  if (!TakeNext(slot, job.get())) return;
  const Task::Kind kind = job->entries.front()->kind;
  if (kind == Task::Kind::kReset) job->kind = spares_own_writes_ ? JobKind::kCarefulReset : JobKind::kReset;
  for (bool has_grown = kind == Task::Kind::kKeys; has_grown;) {
    has_grown = false;
    for (size_t i = 0; i < job->slots.size(); ++i) {
      while (TakeNext(job->slots[i].id, job.get())) has_grown = true;
    }
  }
  ++running_jobs_;
  running_bytes_ += job->bytes;
  Run(job);
}

// Moves the lane's first task to the job, if it is first in all its lanes and no other job runs there.
bool Applier::TakeNext(SlotId slot, Job* job) {
  const std::list<Entry*>& waiting = lanes_[slot].waiting;
  if (waiting.empty() || job->entries.size() >= kJobTasksMax) return false;
  Entry* const entry = waiting.front();
  const bool fits =
      job->bytes + entry->bytes <= kJobBytesMax && (job->needs_holds() || !entry->unit.needs_holds);
  const auto is_next = [&](SlotId id) {
    const Lane& lane = lanes_[id];
    return lane.waiting.front() == entry && (lane.job == nullptr || lane.job == job);
  };
  if ((!job->entries.empty() && !fits) || !std::ranges::all_of(entry->unit.slots, is_next)) return false;
  for (const SlotId id : entry->unit.slots) {
    Lane& lane = lanes_[id];
    lane.waiting.pop_front();
    if (std::exchange(lane.job, job) == nullptr) {
      lane.index_in_job = job->slots.size();
      job->slots.push_back({id, lane.reached});
    }
    job->slots[lane.index_in_job].last = entry->unit.position;
  }
  job->entries.push_back(entry);
  job->bytes += entry->bytes;
  if (entry->kind != Task::Kind::kNode) job->units.push_back(std::move(entry->unit));
  return true;
}

// A command without keys moves a bookmark first, so that it never runs after a cut-over.
void Applier::Run(const JobPtr& job) {
  environment_.Replay(job, guard_([this, job](const commands::ReplayResult& result) {
                        const Entry& first = *job->entries.front();
                        if (first.kind != Task::Kind::kNode || result.verdict != Verdict::kDone)
                          return OnResult(job, result);
                        environment_.RunOnNode(first.unit.statements.front().args,
                                               guard_(std::bind_front(&Applier::OnResult, this, job)));
                      }));
}

void Applier::OnResult(const JobPtr& job, const commands::ReplayResult& result) {
  if (result.verdict == Verdict::kDone) {
    Finish(*job);
  } else if (MayRepeat(result, &job->times_behind)) {
    if (!std::exchange(job->is_repeated, true)) ++repeated_jobs_;
    delay_ = result.detail;
    job->ticks_to_wait = result.is_too_large ? kTicksWithoutRoom : 0;
    to_repeat_.push_back(job);
  }
  std::function<void()>{on_progress_}();  // a copy, which outlives this object
}

void Applier::Finish(const Job& job) {
  for (Entry* entry : job.entries) entry->is_done = true;
  for (const commands::ReplayJob::Slot& slot : job.slots) {
    Lane& lane = lanes_[slot.id];
    lane.job = nullptr;
    lane.reached = slot.last;
    if (job.is_repeated) doubted_.insert(slot.id);
    if (!lane.waiting.empty()) candidates_.push_back(slot.id);
  }
  --running_jobs_;
  running_bytes_ -= job.bytes;
  if (job.is_repeated) --repeated_jobs_;
}

// Sets failure_ if it returns false.
bool Applier::MayRepeat(const commands::ReplayResult& result, int* times_behind) {
  if (result.verdict == Verdict::kRetry) return true;
  if (result.verdict == Verdict::kBehind && ++*times_behind < kTimesBehindMax) return true;
  if (!failure_) failure_ = result;
  return false;
}

void Applier::Tick() {
  if (failure_) return;
  for (const JobPtr& job : std::exchange(to_repeat_, {}))
    job->ticks_to_wait-- > 0 ? to_repeat_.push_back(job) : Run(job);
  may_check_ = applied_ && environment_.AllMembersAreUp();
  if (!may_check_) return Doubt();
  if (is_verified()) checks_behind_ = 0;
  if (std::exchange(doubts_all_, false)) {
    for (const SlotId slot : ListSlots(ranges_)) doubted_.insert(slot);
  }
  Verify();
}

void Applier::Verify() {
  for (; may_check_ && !doubted_.empty() && running_checks_ < kRunningChecksMax; ++running_checks_) {
    const SlotId slot = *doubted_.begin();
    doubted_.erase(slot);
    commands::ReplayJob check{JobKind::kCheck, sync_, {{slot, lanes_[slot].reached}}};
    environment_.Replay(std::make_shared<commands::ReplayJob>(std::move(check)),
                        guard_(std::bind_front(&Applier::OnChecked, this, slot)));
  }
}

void Applier::OnChecked(SlotId slot, const commands::ReplayResult& result) {
  --running_checks_;
  if (result.verdict == Verdict::kDone) return Verify();
  doubted_.insert(slot);
  // At most one failure per tick counts toward the limit.
  if (std::exchange(may_check_, false) || result.verdict != Verdict::kBehind)
    MayRepeat(result, &checks_behind_);
}

}  // namespace orrery::server::follow
