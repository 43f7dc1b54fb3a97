#include "commands/across_slots/set_all_operation.h"

#include <algorithm>
#include <iterator>

#include "commands/across_slots/malformed.h"
#include "commands/across_slots/partial_write.h"
#include "commands/across_slots/request_builder.h"
#include "commands/across_slots/split_operation.h"

namespace orrery::commands {
namespace {

/// Owns the words of one slot's write.
struct CountAndCall {
  std::string count;
  SharedStringsPtr call;
};

bool IsKeyCondition(std::string_view option) {
  return EqualsIgnoringCase(option, "nx") || EqualsIgnoringCase(option, "xx");
}

}  // namespace

void SetAllOperation::BeginParts() {
  range_ = RangeOfCall(*call().spec, call().args);
  has_outdated_nodes_ = environment().transactions != nullptr && !environment().HasTransactions();
  // A node that lacks MSETEX fails the check, before any slot has written.
  const bool checks = std::ranges::any_of(Options(), IsKeyCondition) || has_outdated_nodes_;
  BeginPhase(checks ? Phase::kCheck : Phase::kWrite);
}

void SetAllOperation::BeginPhase(Phase phase) {
  phase_ = phase;
  replies_.resize(parts().size());
  sent_ = answered_ = 0;
  SubmitParts(/*all=*/false);
}

// After an error, the rest leaves at once, so that the client does not wait for one time-out after the other.
void SetAllOperation::SubmitParts(bool all) {
  while (sent_ < parts().size() && (all || has_room_for_a_part())) {
    const size_t index = sent_++;
    const SlotPart& part = parts()[index];
    SubmitPart(part, phase_ == Phase::kCheck ? CheckOf(part) : WriteOf(part),
               [this, index](std::string reply) {
                 replies_[index] = std::move(reply);
                 if (++answered_ < parts().size()) return SubmitParts(/*all=*/IsError(replies_[index]));
                 phase_ == Phase::kCheck ? OnChecked() : OnWritten();
               });
  }
}

void SetAllOperation::OnChecked() {
  if (const std::string* error = FirstError(replies_)) return Finish(*error);
  const std::string_view passed = checks_by_exists() ? ":0\r\n" : ":1\r\n";
  for (const std::string& reply : replies_) {
    if (reply != passed) return Finish(std::string(IntegerOfReply(reply) ? ":0\r\n" : kMalformedReply));
  }
  BeginPhase(Phase::kWrite);
}

void SetAllOperation::OnWritten() {
  const std::string* error = FirstError(replies_);
  Finish(error != nullptr ? ReplyOfWrites(*error, replies_) : std::string(":1\r\n"));
}

// ---- requests ----

Args SetAllOperation::Options() const {
  static constexpr std::string_view kOfMSetNx[] = {"NX"};
  return is_msetnx() ? Args(kOfMSetNx) : call().args.subspan(static_cast<size_t>(range_.last) + 2);
}

replication::Request SetAllOperation::CheckOf(const SlotPart& part) const {
  if (checks_by_exists()) {
    std::vector<std::string_view> words = {"EXISTS"};
    for (const size_t key : part.keys) words.push_back(call().args[PositionOf(key)]);
    return ClientCommand(part.slot, words);
  }
  replication::Request check = NewRequest(part.slot);
  BeginInternalRequest(InternalRequest::kMaySet, &check);
  check.args.Append(std::to_string(part.keys.size()));
  for (const size_t key : part.keys) {
    check.args.Append(call().args[PositionOf(key)]);
    check.args.Append("");
  }
  for (const std::string_view option : Options()) check.args.Append(option);
  return check;
}

replication::Request SetAllOperation::WriteOf(const SlotPart& part) const {
  const auto owner =
      std::make_shared<const CountAndCall>(CountAndCall{std::to_string(part.keys.size()), call().shared});
  std::vector<std::string_view> words = {is_msetnx() ? "MSET" : "MSETEX"};
  if (!is_msetnx()) words.push_back(owner->count);
  for (const size_t key : part.keys)
    std::ranges::copy(call().args.subspan(PositionOf(key), 2), std::back_inserter(words));
  std::ranges::remove_copy_if(Options(), std::back_inserter(words), IsKeyCondition);
  const bool borrows = call().shared != nullptr && HasLongWord(words);
  return ClientCommand(part.slot, words, borrows ? ShareStrings(words, owner) : nullptr);
}

replication::Request SetAllOperation::ClientCommand(SlotId slot, Args args,
                                                    const SharedStringsPtr& shared) const {
  return WholeRequest(*CommandTable::Get().Find(args[0]), session(), slot, args, shared);
}

}  // namespace orrery::commands
