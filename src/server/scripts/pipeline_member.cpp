#include "server/scripts/pipeline_member.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/base/sort_unique.h"
#include "orrery/commands/dispatcher.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::server {

PipelineMember::PipelineMember(Kind its_kind, std::vector<commands::Statement> its_statements,
                               Confined confined, bool convoys, CommandRunner::Done its_done)
    : kind(its_kind),
      statements(std::move(its_statements)),
      done(std::move(its_done)),
      bytes(commands::ArgumentBytes(statements)),
      may_join_convoy(convoys) {
  constexpr size_t kFewSlots = 16;  // bounds the search for busy slots
  takes_rounds = kind == Kind::kScript;
  if (kind == Kind::kTransaction) {
    const commands::CommandSpec& spec = *statements[0].spec;
    const auto args = commands::ViewsOf(statements[0].args);
    takes_rounds = !commands::TakesOneRound(spec, args);
    if (spec.moves != commands::MoveKind::kNone && spec.moves != commands::MoveKind::kKey)
      source = SlotOf(args[1]);
  }
  if (is_large()) return;
  for (const commands::Statement& statement : statements) {
    const auto args = commands::ViewsOf(statement.args);
    statement.script ? AddSlotsOfKeys(commands::KeysOfScript(args), &slots)
                     : AddSlotsOfKeys(*statement.spec, args, &slots);
    if (!statement.script && !NamesAllItsKeys(*statement.spec)) confined = Confined::kNever;
  }
  SortUnique(&slots);
  is_confined = confined != Confined::kNever && !slots.empty() &&
                slots.size() <= (confined == Confined::kIfOneSlot ? 1 : kFewSlots);
}

bool PipelineMember::MayWrite() const {
  return std::ranges::any_of(statements, [](const commands::Statement& statement) {
    return statement.script ? statement.MayWrite() : statement.spec->counts_as_write();
  });
}

bool PipelineMember::SharesASlotWith(const PipelineMember& other) const {
  return std::ranges::any_of(slots,
                             [&](SlotId slot) { return std::ranges::binary_search(other.slots, slot); });
}

// A batch in one slot needs no holds, so it joins only others of that slot.
bool PipelineMember::BelongsWith(const PipelineMember& other) const {
  return may_share() && other.may_share() && is_batch() && kind == other.kind &&
         (slots.size() == 1) == (other.slots.size() == 1) && SharesASlotWith(other);
}

bool PipelineMember::IsWrittenBy(std::span<const PipelineMember> others) const {
  return std::ranges::any_of(
      others, [this](const PipelineMember& other) { return other.MayWrite() && SharesASlotWith(other); });
}

// Outside a batch, a read, a SET and an MSET survive the loss of a coordinator, too.
bool PipelineMember::MayRepeatBefore(std::span<const PipelineMember> later) const {
  if (!MayWrite()) return !IsWrittenBy(later);
  if (is_batch()) return false;
  const replication::Traits traits = TraitsOf(*statements[0].spec, statements[0].args);
  return (traits.blind && traits.idempotent) || ORRERY_MUTATION("convoys-repeat-all-commands");
}

std::string PipelineMember::TakeReply(resp::ElementWalker* elements) const {
  std::string reply;
  if (kind == Kind::kExec) resp::ReplyWriter(&reply).Array(statements.size());
  for (size_t i = 0; i < statements.size(); ++i)
    reply += elements->Next().value_or(commands::kMalformedStatementReply);
  return reply;
}

void DecideInDoubt(std::span<PipelineMember> members, const std::string& error,
                   std::string_view reply_if_applied) {
  resp::ElementWalker elements(reply_if_applied, resp::kNoReplyLimits);
  const bool had_holds = elements.is_aggregate();
  if (had_holds)
    members = members.first(std::min<uint64_t>(members.size(), elements.count()));  // that have run
  // One that runs again comes after the later ones, so they must all run again, too. Without holds, the first
  // run may still be on its way, and undo the client's next write.
  size_t ended = members.size();
  for (; ended > 0; --ended) {
    PipelineMember& member = members[ended - 1];
    if ((member.MayWrite() && !had_holds) || !member.MayRepeatBefore(members.subspan(ended))) break;
    if (member.MayWrite()) member.doubt = error;
  }
  // What a reader has seen is true either way, unless an earlier member has written it.
  for (size_t i = 0; i < ended; ++i) {
    PipelineMember& member = members[i];
    if (had_holds) member.answer = member.TakeReply(&elements);
    if (!had_holds || member.MayWrite() || member.IsWrittenBy(members.first(i))) member.answer = error;
  }
}

}  // namespace orrery::server
