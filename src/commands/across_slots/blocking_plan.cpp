#include "commands/across_slots/blocking_plan.h"

#include "commands/handlers/blocking_timeout.h"
#include "orrery/commands/command_keys.h"

namespace orrery::commands {

BlockingPlan PlanOf(const CommandSpec& spec, Args args) {
  BlockingPlan plan;
  const BlockingTimeout timeout =
      ParseBlockingTimeout(args[spec.timeout_arg != 0 ? spec.timeout_arg : args.size() - 1]);
  plan.may_wait = timeout.error.empty();
  plan.timeout_ms = timeout.ms;
  plan.type = spec.awaited_type;
  plan.count_at = spec.key_count_arg;
  const KeyRange range = RangeOfCall(spec, args);
  plan.moves = spec.moves != MoveKind::kNone;
  const auto first = static_cast<size_t>(range.first);
  const size_t end = first + (plan.moves ? 1 : KeyWalk(range, args.size()).count());
  for (size_t i = 0; i < args.size(); ++i) {
    (i < first ? plan.before : i < end ? plan.keys : plan.after).emplace_back(args[i]);
  }
  return plan;
}

std::vector<std::string> BlockingPlan::ArgumentsFor(const std::vector<std::string>& some) const {
  std::vector<std::string> args = before;
  if (count_at != 0 && some.size() != keys.size()) args[count_at] = std::to_string(some.size());
  args.insert(args.end(), some.begin(), some.end());
  args.insert(args.end(), after.begin(), after.end());
  return args;
}

}  // namespace orrery::commands
