#include "commands/batches/script_budget.h"

#include <algorithm>

#include "commands/batches/script_session.h"
#include "orrery/base/marks.h"

namespace orrery::commands {
namespace {

constexpr uint64_t kBudgetMsMin = 100;
constexpr uint64_t kBudgetMsMax = 5000;
constexpr uint64_t kUsBetweenBreaks = 1000;
// Most scripts end before the clock is read at all.
constexpr uint64_t kStepsPerClockRead = 8;

}  // namespace

void ScriptBudget::AllowLongScripts(uint64_t busy_threshold_ms) {
  busy_threshold_ms_ = busy_threshold_ms;
  may_take_long_ = transaction_.can_take_break();
}

void ScriptBudget::BeginScript(std::string_view busy_error) {
  busy_error_ = busy_error;
  used_before_script_ms_ = used_ms_;
}

// Making the event may take long, too. Others wait for that without an error.
void ScriptBudget::EndScript() {
  if (!overstays_) return;
  ORRERY_MARK("script has ended after its budget");
  if (!ORRERY_MUTATION("ended-scripts-stay-busy")) transaction_.context().breaks->Overstay({});
}

bool ScriptBudget::MayGoOn() {
  if (++steps_ % kStepsPerClockRead == 0) ReadClock();
  if (used_ms_ < BudgetMs()) return true;
  if (!may_take_long_) return false;
  storage::Breaks& breaks = *transaction_.context().breaks;
  overstays_ = true;
  breaks.Overstay(IsBusy() ? busy_error_ : std::string_view());
  was_recalled_ = breaks.IsRecalled() || ORRERY_MUTATION("busy-scripts-start-again");
  return !was_recalled_;
}

// The engine pauses a script after at most a millisecond, so pauses count as milliseconds, too.
void ScriptBudget::OnPaused() {
  used_ms_ = std::max(used_ms_, ++pauses_);
  TakeBreak();
}

uint64_t ScriptBudget::BudgetMs() const {
  if (!may_take_long_) return kBudgetMsMin;
  if (busy_threshold_ms_ == 0) return kBudgetMsMax;
  return std::clamp(busy_threshold_ms_, kBudgetMsMin, kBudgetMsMax);
}

bool ScriptBudget::IsBusy() const {
  return busy_threshold_ms_ != 0 && used_ms_ - used_before_script_ms_ >= busy_threshold_ms_;
}

void ScriptBudget::ReadClock() {
  const uint64_t now_us = host_.wall_us();
  if (steps_ == kStepsPerClockRead) begun_us_ = last_break_us_ = now_us;
  if (now_us > begun_us_) used_ms_ = std::max(used_ms_, (now_us - begun_us_) / 1000);
  if (now_us - last_break_us_ >= kUsBetweenBreaks) TakeBreak();
}

void ScriptBudget::TakeBreak() {
  transaction_.NextCommand();
  const uint64_t paused_us = host_.wall_us();
  transaction_.TakeBreak();
  if (!transaction_.can_take_break()) may_take_long_ = false;  // the slot's long work must end at once
  last_break_us_ = host_.wall_us();
  if (last_break_us_ > paused_us && !ORRERY_MUTATION("breaks-count-as-script-time"))
    begun_us_ += ExcusedPartOf(last_break_us_ - paused_us);
}

}  // namespace orrery::commands
