#include "commands/across_slots/set_all_operation.h"

#include <algorithm>
#include <iterator>

#include "commands/across_slots/malformed.h"
#include "commands/across_slots/partial_write.h"
#include "commands/across_slots/request_builder.h"
#include "commands/across_slots/split_operation.h"

namespace orrery::commands {
namespace {

bool IsKeyCondition(std::string_view option) {
  return EqualsIgnoringCase(option, "nx") || EqualsIgnoringCase(option, "xx");
}

}  // namespace

void SetAllOperation::Start(const CommandSpec& spec, Args args, const std::vector<SlotPart>& parts) {
  const KeyRange range = RangeOfCall(spec, args);
  for (const SlotPart& part : parts) {
    std::vector<std::string_view> pairs;
    for (const size_t key : part.keys) {
      const size_t position = static_cast<size_t>(range.first) + 2 * key;
      pairs.insert(pairs.end(), {args[position], args[position + 1]});
    }
    if (spec.key_count_arg == 0) {
      PlanMSetNx(part.slot, pairs);
    } else {
      PlanMSetEx(part.slot, pairs, args.subspan(static_cast<size_t>(range.last) + 2));
    }
  }
  checks_.empty() ? OnChecked() : RunRound(std::move(checks_), &SetAllOperation::OnChecked);
}

void SetAllOperation::PlanMSetNx(SlotId slot, Args pairs) {
  std::vector<std::string_view> words = {"MSET"};
  std::ranges::copy(pairs, std::back_inserter(words));
  writes_.push_back(ClientCommand(slot, words));
  constexpr std::string_view kOptions[] = {"NX"};
  if (!HasOutdatedNodes()) return PlanCheck(slot, pairs, kOptions);
  // Older nodes lack orrery.mayset. EXISTS works too, but counts and reports its misses.
  words = {"EXISTS"};
  for (size_t i = 0; i < pairs.size(); i += 2) words.push_back(pairs[i]);
  checks_.push_back(ClientCommand(slot, words));
  passed_ = ":0\r\n";
}

void SetAllOperation::PlanMSetEx(SlotId slot, Args pairs, Args options) {
  const std::string count = std::to_string(pairs.size() / 2);
  std::vector<std::string_view> words = {"MSETEX", count};
  std::ranges::copy(pairs, std::back_inserter(words));
  std::ranges::remove_copy_if(options, std::back_inserter(words), IsKeyCondition);
  writes_.push_back(ClientCommand(slot, words));
  // A node that lacks MSETEX fails the check, before any slot has written.
  if (std::ranges::any_of(options, IsKeyCondition) || HasOutdatedNodes()) PlanCheck(slot, pairs, options);
}

void SetAllOperation::PlanCheck(SlotId slot, Args pairs, Args options) {
  replication::Request check = NewRequest(slot);
  BeginInternalRequest(InternalRequest::kMaySet, &check);
  check.args.Append(std::to_string(pairs.size() / 2));
  for (size_t i = 0; i < pairs.size(); ++i) check.args.Append(i % 2 == 0 ? pairs[i] : "");
  for (const std::string_view option : options) check.args.Append(option);
  checks_.push_back(std::move(check));
}

replication::Request SetAllOperation::ClientCommand(SlotId slot, Args args) const {
  return WholeRequest(*CommandTable::Get().Find(args[0]), session(), slot, args);
}

bool SetAllOperation::HasOutdatedNodes() {
  return environment().transactions != nullptr && !environment().HasTransactions();
}

void SetAllOperation::RunRound(Requests requests, void (SetAllOperation::*next)()) {
  missing_ = requests.size();
  replies_.resize(requests.size());
  for (size_t i = 0; i < requests.size(); ++i) {
    Submit(std::move(requests[i]), [this, i, next](replication::Response response) {
      replies_[i] = TakeReply(std::move(response));
      if (--missing_ == 0) (this->*next)();
    });
  }
}

void SetAllOperation::OnChecked() {
  if (const std::string* error = FirstError(replies_)) return Finish(*error);
  for (const std::string& reply : replies_) {
    if (reply != passed_) return Finish(std::string(IntegerOfReply(reply) ? ":0\r\n" : kMalformedReply));
  }
  RunRound(std::move(writes_), &SetAllOperation::OnWritten);
}

void SetAllOperation::OnWritten() {
  const std::string* error = FirstError(replies_);
  Finish(error != nullptr ? ReplyOfWrites(*error, replies_) : std::string(":1\r\n"));
}

}  // namespace orrery::commands
