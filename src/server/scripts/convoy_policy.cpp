#include "server/scripts/convoy_policy.h"

#include "orrery/base/marks.h"
#include "orrery/commands/dispatcher.h"

namespace orrery::server {
namespace {

/// A step is what a command in one slot takes.
size_t StepsOf(const PipelineMember& member, const PipelineMember* previous) {
  if (previous != nullptr && ((member.kind == PipelineMember::Kind::kCommand && previous->is_plain()) ||
                              (member.is_confined && previous->is_confined) || member.BelongsWith(*previous)))
    return 0;
  return member.is_plain() || member.slots.size() == 1 ? 1 : 2;
}

}  // namespace

// Two DPUTs in one transaction would not become siblings. A read that takes rounds is cheaper without holds.
ConvoyFit FitForConvoy(const commands::CommandSpec& spec, commands::Args args) {
  using enum commands::RoutingPolicy;
  if (!replication::Grouping::IsSmall(args.size(), TotalBytes(args)) ||
      (spec.flags & commands::kBlocking) != 0 || spec.quorum_options_arg != 0 || !NamesAllItsKeys(spec))
    return ConvoyFit::kNever;
  if (commands::TakesOneRound(spec, args)) return ConvoyFit::kAlways;
  const bool fetches = spec.routing == kGather || spec.routing == kFirstOf || spec.routing == kAllOrNone;
  return fetches && (spec.flags & commands::kWrite) != 0 ? ConvoyFit::kWithGuesses : ConvoyFit::kNever;
}

size_t ConvoyPolicy::LengthFor(const std::deque<PipelineMember>& queue, size_t scripts_of_loop) const {
  constexpr size_t kSlotsMax = 256;
  constexpr size_t kStepsMin = 4;  // a convoy takes two or three
  // A script takes three times the work in a convoy. That is no gain if the loop has others to run meanwhile.
  constexpr size_t kScriptsOfLoopMax = 3;
  if (rest_ > 0 || ORRERY_MUTATION("no-convoys")) return 0;
  size_t length = 0, steps = 0, slots = 0, bytes = 0;
  bool has_exec = false, has_rounds = false;
  const PipelineMember* previous = nullptr;
  for (const PipelineMember& member : queue) {
    slots += member.slots.size();
    bytes += member.bytes;
    if (length == PipelineMember::kSharedMembersMax || slots > kSlotsMax ||
        bytes > PipelineMember::kSharedBytesMax)
      break;
    if (!member.may_join_convoy || !member.may_share() || !member.answer.empty()) break;
    if (member.kind == PipelineMember::Kind::kScript && scripts_of_loop > kScriptsOfLoopMax) break;
    if (member.source != queue.front().source && !ORRERY_MUTATION("convoys-move-from-several-slots")) break;
    // A batch that takes rounds may end after any statement, which would split an EXEC.
    has_exec = has_exec || member.kind == PipelineMember::Kind::kExec;
    has_rounds = has_rounds || member.takes_rounds;
    if (has_exec && has_rounds) break;
    steps += StepsOf(member, previous);
    previous = &member;
    ++length;
  }
  return steps >= kStepsMin ? length : 0;
}

}  // namespace orrery::server
