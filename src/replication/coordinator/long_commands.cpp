#include "replication/coordinator/long_commands.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

void LongCommands::DropAll() {
  for (const auto& [slot, job] : std::exchange(paused_, {})) {
    Enter(job.get(), Until::kEnd);
    context_.paused.Erase(slot);
  }
}

// Returns null if the process cannot afford another stack.
std::unique_ptr<LongCommands::Job> LongCommands::NewJob() {
  auto job = std::make_unique<Job>();
  job->owner = this;
  const auto run = [](void* argument) {
    Job& running = *static_cast<Job*>(argument);
    running.owner->body_(running.execution.get(), &*running.transaction);
    running.transaction->Discard();  // unlike the destructor, this takes breaks
  };
  job->fiber = Fiber::Create(run, job.get());
  return job->fiber != nullptr ? std::move(job) : nullptr;
}

bool LongCommands::Start(ExecutionPtr* execution, const storage::Transaction::Context& next) {
  const size_t step_bytes = (*execution)->step_bytes;
  const SlotId slot = (*execution)->slot->id;
  if (spare_ == nullptr) spare_ = NewJob();
  if (spare_ == nullptr) {
    storage::Transaction transaction(*context_.store, next);
    context_.work.RunStep(step_bytes, [&] { body_(execution->get(), &transaction); });
    return true;
  }
  spare_->execution = std::move(*execution);
  spare_->bytes = 0;
  spare_->script = {};
  spare_->transaction.emplace(*context_.store, next);
  if (context_.work.ResultOf(step_bytes, [&] { return Enter(spare_.get(), Until::kNextBreak); })) {
    *execution = std::move(spare_->execution);
    return true;
  }
  ORRERY_MARK("command paused");
  *execution = std::make_unique<Execution>();
  paused_[slot] = std::move(spare_);
  context_.paused.Insert(slot);
  return false;
}

// Commands take turns. But large ones that grow side by side would need all their memory at once, so the
// largest gets their turns. A script that may never end neither gives nor gets any.
SlotId LongCommands::NextPaused() {
  const SlotId next = context_.paused.Next();
  const size_t share = context_.options.paused_bytes_max / paused_.size();
  const auto bytes_of = [](const auto& paused) {
    return paused.second->script.pending == nullptr ? paused.second->bytes : 0;
  };
  if (bytes_of(*paused_.find(next)) <= share || ORRERY_MUTATION("large-commands-grow-side-by-side"))
    return next;
  return std::ranges::max_element(paused_, {}, bytes_of)->first;
}

// Each step counts as long, because the command may copy or free much data in one go.
ExecutionPtr LongCommands::Resume(SlotId slot, Until until) {
  Job& job = *paused_.at(slot);
  const size_t step_bytes = std::max(job.execution->step_bytes, WorkMeter::kLongStepBytes);
  if (!context_.work.ResultOf(step_bytes, [&] { return Enter(&job, until); })) return nullptr;
  ExecutionPtr ended = std::move(job.execution);
  paused_.erase(slot);
  context_.paused.Erase(slot);
  return ended;
}

void LongCommands::Overstay(std::string_view waiter_error) {
  OverstayingScript& script = running_->script;
  if (script.pending == nullptr) script.since_us = context_.clock->MonotonicUs();
  script.pending = running_->execution->pending.get();
  script.waiter_error = waiter_error;
}

void LongCommands::RecallScriptsOf(NodeId entry) {
  for (const auto& [slot, job] : paused_) {
    if (job->execution->pending->request.entry == entry) job->script.is_recalled = true;
  }
}

void LongCommands::VisitOverstaying(const std::function<void(OverstayingScript* script)>& visit) {
  for (const auto& [slot, job] : paused_) {
    if (job->script.pending != nullptr) visit(&job->script);
  }
}

// Returns whether the body has ended.
bool LongCommands::Enter(Job* job, Until until) {
  running_ = job;
  rows_left_ = until == Until::kEnd ? kNever : context_.options.rows_between_breaks;
  bytes_ = job->bytes;
  job->fiber->Enter();
  job->bytes = bytes_;
  rows_left_ = kNever;
  running_ = nullptr;
  if (job->fiber->in_body()) return false;
  job->transaction.reset();
  return true;
}

}  // namespace orrery::replication
