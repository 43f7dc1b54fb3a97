#include "simulation/transactions/pipeline_check.h"

#include <algorithm>
#include <deque>
#include <format>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>

#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

using server::OrderedPipelines;

constexpr std::string_view kPlainCommands[] = {"RPUSH", "LPUSH", "GET", "MGET"};

struct Push {
  std::string key;
  std::string element;
  std::string reply = {};  ///< empty if there is none
};

/// A command, script or MULTI block of a pipeline.
struct PipelineStep {
  /// By default, neighbours overlap if they are both commands, or both scripts in one slot.
  enum class Kind : uint8_t { kCommand, kScriptInOneSlot, kAlone };

  const Call* call;
  Command command;  ///< of a block: EXEC
  std::string reply;
  Kind kind = Kind::kAlone;
  std::vector<Push> pushes = {};
};

PipelineStep StepOf(const Call& call, const std::vector<Command>& queued, const Command& command,
                    const std::string& reply) {
  PipelineStep step{&call, command, reply};
  for (const Command& push : queued) step.pushes.push_back({push[1], push[2]});
  if (command[0] == "EVAL") {
    const size_t keys = std::stoul(command[2]);
    for (size_t i = 3; i < 3 + keys; ++i) step.pushes.push_back({command[i], command[i + keys]});
    if (command[3] == command[2 + keys]) step.kind = PipelineStep::Kind::kScriptInOneSlot;
  } else if (std::ranges::contains(kPlainCommands, command[0])) {
    step.kind = PipelineStep::Kind::kCommand;
    if (command[0] == "RPUSH") step.pushes.push_back({command[1], command[2]});
  }
  const auto replies =
      reply.starts_with('*') ? ElementsOfReply(reply) : std::vector(step.pushes.size(), reply);
  for (size_t i = 0; i < step.pushes.size(); ++i) step.pushes[i].reply = replies.at(i);
  return step;
}

// The steps of one call are neighbours.
std::vector<PipelineStep> StepsOf(const std::vector<const Call*>& calls) {
  std::vector<PipelineStep> steps;
  for (const Call* call : calls) {
    if (call->args[0] != "PIPELINE") continue;
    const std::vector<Command> commands = StatementsOf(call->args);
    const auto replies =
        call->reply ? ElementsOfReply(*call->reply) : std::vector<std::string>(commands.size());
    for (size_t i = 0; i < commands.size(); ++i) {
      std::vector<Command> queued;
      if (commands[i][0] == "MULTI") {
        while (commands[++i][0] != "EXEC") queued.push_back(commands[i]);
      }
      steps.push_back(StepOf(*call, queued, commands[i], replies[i]));
    }
  }
  return steps;
}

std::string Describe(const PipelineStep& step, const Push& push) {
  return std::format("call {} pushed {} to {} with the reply \"{}\"", step.call->id, push.element, push.key,
                     push.reply.substr(0, push.reply.find('\r')));
}

int64_t Move(std::deque<int64_t>* from, std::deque<int64_t>* to) {
  if (from->empty()) return 0;
  to->push_front(from->back());
  from->pop_back();
  return to->front();
}

// Only its own pipeline writes the keys of an MSET, a RENAME or a move. A missing key counts as 0.
std::string ReadViolation(const std::vector<PipelineStep>& steps) {
  std::map<std::string, int64_t> values;
  std::map<std::string, std::deque<int64_t>> queues;
  for (const auto& [call, command, reply, kind, pushes] : steps) {
    if (command[0] == "RENAME" && (reply == "+OK\r\n") != (values[command[1]] != 0) && !reply.empty())
      return std::format("call {} renamed {} with the reply {}", call->id, command[1], reply);
    if (reply.empty() || reply.starts_with('-')) continue;
    if (command[0] == "MSET") values[command[1]] = values[command[3]] = std::stoi(command[2]);
    if (command[0] == "RENAME") values[command[2]] = std::exchange(values[command[1]], 0);
    if (command[0] == "LPUSH") queues[command[1]].push_front(std::stoi(command[2]));
    if (command[0] == "RPOPLPUSH" && NumberInReply(reply) != Move(&queues[command[1]], &queues[command[2]]))
      return std::format("call {} moved {} from {}", call->id, NumberInReply(reply), command[1]);
    if (command[0] != "GET" && command[0] != "MGET") continue;
    const auto seen = command[0] == "GET" ? std::vector{reply} : ElementsOfReply(reply);
    for (const auto& [key, value] : std::views::zip(command | std::views::drop(1), seen)) {
      if (NumberInReply(value) != values[key])
        return std::format("call {} read {} in {} after {}", call->id, NumberInReply(value), key,
                           values[key]);
    }
  }
  return {};
}

/// Which steps must come before which.
class StepOrder {
 public:
  explicit StepOrder(size_t steps) : later_(steps), earlier_count_(steps) {}

  void Add(size_t earlier, size_t later) {
    if (earlier != later && later_[earlier].insert(later).second) ++earlier_count_[later];
  }
  /// The first step that is in a cycle or after one; the number of steps if there is none.
  size_t TakeFirstStuck() {
    std::vector<size_t> free;
    for (size_t step = 0; step < later_.size(); ++step) {
      if (earlier_count_[step] == 0) free.push_back(step);
    }
    for (size_t i = 0; i < free.size(); ++i) {
      for (const size_t later : later_[free[i]]) {
        if (--earlier_count_[later] == 0) free.push_back(later);
      }
    }
    return std::ranges::find_if(earlier_count_, std::identity()) - earlier_count_.begin();
  }

 private:
  std::vector<std::set<size_t>> later_;
  std::vector<size_t> earlier_count_;
};

bool KeepTheirOrder(const PipelineStep& earlier, const PipelineStep& later, OrderedPipelines setting) {
  const auto is_used_later = [&](const Push& push) {
    return std::ranges::contains(later.pushes, push.key, &Push::key);
  };
  if (std::ranges::any_of(earlier.pushes, is_used_later)) return true;
  if (setting != OrderedPipelines::kAdditions) return server::OrdersAllWrites(setting);
  return earlier.kind != later.kind || earlier.kind == PipelineStep::Kind::kAlone;
}

}  // namespace

std::multiset<std::string> ElementsOf(const Lists& lists) {
  return {std::from_range, lists | std::views::values | std::views::join};
}

std::string PushViolation(const std::vector<const Call*>& calls, const Lists& lists,
                          const std::function<bool(const Call&)>& is_loss_excused) {
  const std::multiset<std::string> present = ElementsOf(lists);
  for (const PipelineStep& step : StepsOf(calls)) {
    for (const Push& push : step.pushes) {
      const size_t times = present.count(push.element);
      const bool is_missed = times == 0 && push.reply.starts_with(':') && !is_loss_excused(*step.call);
      if (is_missed || times > (IsRefusal(push.reply) ? 0 : 1))
        return std::format("{}, and it exists {} times", Describe(step, push), times);
    }
  }
  return {};
}

std::string PipelineOrderViolation(const std::vector<const Call*>& calls, const Lists& lists,
                                   OrderedPipelines setting) {
  const std::vector<PipelineStep> steps = StepsOf(calls);
  StepOrder order(steps.size());
  std::map<std::string, size_t> step_of_element;
  for (size_t i = 0; i < steps.size(); ++i) {
    for (size_t later = i + 1; later < steps.size() && steps[later].call == steps[i].call; ++later) {
      if (KeepTheirOrder(steps[i], steps[later], setting)) order.Add(i, later);
    }
    for (const Push& push : steps[i].pushes) {
      step_of_element[push.element] = i;
      if (!push.reply.starts_with(':')) continue;
      const std::vector<std::string>& list = lists.at(push.key);
      const auto place = std::ranges::find(list, push.element) - list.begin() + 1;
      if (place != NumberInReply(push.reply))
        return std::format("{}, but it is number {}", Describe(steps[i], push), place);
    }
  }
  for (const auto& [key, elements] : lists) {
    for (const auto& [earlier, later] : elements | std::views::pairwise)
      order.Add(step_of_element.at(earlier), step_of_element.at(later));
  }
  if (const size_t stuck = order.TakeFirstStuck(); stuck < steps.size())
    return std::format("no order of the steps explains the lists, from call {} on", steps[stuck].call->id);
  return ReadViolation(steps);
}

}  // namespace orrery::simulation
