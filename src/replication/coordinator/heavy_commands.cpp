#include "replication/coordinator/heavy_commands.h"

#include <algorithm>

#include "orrery/base/marks.h"
#include "orrery/replication/internal_request.h"

namespace orrery::replication {
namespace {

constexpr size_t kSlicesPerTurn = 2;
// A script or MULTI carries all its commands in one argument.
constexpr size_t kUsualBatchSteps = 64 * kStepsPerChange;

}  // namespace

void HeavyCommands::OnEvent(const Execution& execution, const Request* request) {
  const causality::Event& event = execution.event;
  // A DEL or EXPIRE has a short event, but its row also holds the value.
  EventWork work{event.changes.size(), storage::PayloadBytesOf(execution.rows)};
  for (const causality::ScopeRemoval& scope : event.scopes) work.erased_rows += scope.steps();
  if (!event.scopes.empty())
    work.erased_rows += context_.slots->At(event.slot).StepsToErase(event, context_.options.slices);
  const size_t steps = work.steps();
  const auto exceeds = [&](size_t shown) { return share_.IsHeavy(steps - std::min(steps, shown)); };
  bool is_heavy = exceeds(execution.shown_steps);
  if (is_heavy &&
      (request == nullptr || request->step || IsInternalRequest(InternalRequest::kBatch, *request)))
    is_heavy = exceeds(execution.shown_steps + kUsualBatchSteps);
  share_.OnApplied(steps, is_heavy);
  if (is_heavy && request != nullptr) NoteName(*request, work.bytes / EventWork::kBytesPerStep > steps / 2);
}

void HeavyCommands::OnPaused(const Request& request) {
  share_.OnApplied(context_.options.rows_between_breaks, /*is_heavy=*/true);
  NoteName(request, /*has_large_value=*/false);
}

void HeavyCommands::NoteName(const Request& request, bool has_large_value) {
  if (request.step) return;
  auto known = std::ranges::find(heavy_, request.args[0], &Heavy::name);
  if (known == heavy_.end()) known = heavy_.insert(known, {std::string(request.args[0])});
  known->has_large_value = known->has_large_value || has_large_value;
}

// A step is not put off, because its transaction holds other slots meanwhile.
bool HeavyCommands::IsLikeAHeavyOne(const Request& request) const {
  if (request.step || ORRERY_MUTATION("commands-never-put-off")) return false;
  const auto known = std::ranges::find(heavy_, request.args[0], &Heavy::name);
  if (known == heavy_.end()) return false;
  constexpr size_t kDumpBytesMin = 512;  // RESTORE brings its elements in one argument
  return known->has_large_value || share_.HasManyElements(request.slot) ||
         RequestBytes(request) >= kDumpBytesMin;
}

void HeavyCommands::BeginTurn() {
  if (share_.Renew(kSlicesPerTurn, has_put_off())) heavy_.clear();
}

std::optional<SlotId> HeavyCommands::TakeNext() {
  if (!has_put_off() || share_.is_used_up()) return std::nullopt;
  is_own_turn_ = forwarded_.empty() || (!is_own_turn_ && !own_.empty());
  SlotRota& rota = is_own_turn_ ? own_ : forwarded_;
  const SlotId slot = rota.Next();
  rota.Erase(slot);
  return slot;
}

}  // namespace orrery::replication
