#include "commands/across_slots/parts_operation.h"

namespace orrery::commands {

void PartsOperation::Start(const CommandCall& call) {
  call_ = call;
  const KeyWalk walk(RangeOfCall(*call.spec, call.args), call.args.size());
  splitter_.emplace(walk.count());
  Split(walk);
  splitter_ || NeedsArgumentsLater() ? KeepArguments() : void(call_.args = {});
}

void PartsOperation::KeepArguments() {
  if (call_.saved == nullptr) kept_args_.Assign(call_.args, call_.shared);
  call_.args = kept_views_.emplace(call_.saved != nullptr ? *call_.saved : kept_args_);
}

void PartsOperation::Split(KeyWalk walk) {
  constexpr size_t kKeysPerTurn = 16 * kKeysAtOnce;
  for (size_t keys = 0; walk.valid(); walk.Next(), ++keys) {
    if (keys == kKeysPerTurn) return InNextTurn([this, walk] { Split(walk); });
    splitter_->Add(call_.args[walk.position()]);
  }
  parts_ = splitter_->TakeParts();
  splitter_.reset();
  BeginParts();
}

}  // namespace orrery::commands
