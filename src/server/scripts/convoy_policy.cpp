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

// Two DPUTs in one transaction would not become siblings.
bool FitsConvoy(const commands::CommandSpec& spec, commands::Args args) {
  return replication::Grouping::IsSmall(args.size(), TotalBytes(args)) &&
         (spec.flags & commands::kBlocking) == 0 && spec.quorum_options_arg == 0 && NamesAllItsKeys(spec) &&
         commands::TakesOneRound(spec, args);
}

size_t ConvoyPolicy::LengthFor(const std::deque<PipelineMember>& queue, size_t scripts_of_loop) const {
  constexpr size_t kSlotsMax = 256;
  constexpr size_t kStepsMin = 4;  // a convoy takes two or three
  // A script takes three times the work in a convoy. That is no gain if the loop has others to run meanwhile.
  constexpr size_t kScriptsOfLoopMax = 3;
  if (rest_ > 0 || ORRERY_MUTATION("no-convoys")) return 0;
  size_t length = 0, steps = 0, slots = 0, bytes = 0;
  const PipelineMember *previous = nullptr, *last_batch = nullptr;
  for (const PipelineMember& member : queue) {
    slots += member.slots.size();
    bytes += member.bytes;
    if (length == PipelineMember::kSharedMembersMax || slots > kSlotsMax ||
        bytes > PipelineMember::kSharedBytesMax)
      break;
    if (!member.may_join_convoy || !member.may_share() || !member.answer.empty()) break;
    if (member.kind == PipelineMember::Kind::kScript && scripts_of_loop > kScriptsOfLoopMax) break;
    // A batch with scripts may end after any statement, which would split an EXEC.
    if (member.is_batch() && last_batch != nullptr && last_batch->kind != member.kind) break;
    if (member.is_batch()) last_batch = &member;
    steps += StepsOf(member, previous);
    previous = &member;
    ++length;
  }
  return steps >= kStepsMin ? length : 0;
}

}  // namespace orrery::server
