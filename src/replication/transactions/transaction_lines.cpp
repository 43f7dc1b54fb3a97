#include "replication/transactions/transaction_lines.h"

#include <algorithm>
#include <iterator>

#include "orrery/base/marks.h"
#include "orrery/base/sort_unique.h"

namespace orrery::replication {
namespace {

// A group is usually full before it has used more.
constexpr size_t kGroupSlotsMax = 256;

// The steps that commit a group have the options of its first member.
bool CommitAlike(const SessionOptions& a, const SessionOptions& b) {
  return a.read_quorum == b.read_quorum && a.write_quorum == b.write_quorum && a.timeout_ms == b.timeout_ms;
}

std::vector<WaitingTransaction> TakeGroup(TransactionGroup::Queue* waiting) {
  std::vector<WaitingTransaction> members;
  for (; !waiting->empty() && members.size() < TransactionGroup::kMembersMax; waiting->pop_front())
    members.push_back(std::move(waiting->front()));
  return members;
}

Grouping JointGrouping(const std::vector<WaitingTransaction>& members) {
  Grouping joint;
  for (const WaitingTransaction& member : members) {
    if (joint.slots.size() >= kGroupSlotsMax) break;
    joint.slots.insert(joint.slots.end(), member.grouping.slots.begin(), member.grouping.slots.end());
  }
  SortUnique(&joint.slots);
  joint.on_withdrawn = members.front().grouping.on_withdrawn;  // a larger group dissolves instead
  return joint;
}

}  // namespace

TransactionLines::Claim TransactionLines::ClaimOf(const Grouping& grouping, SlotId slot) const {
  const Claim is_wide = grouping.slots.size() >= context_.options.wide_slots_min ? 1 : 0;
  return (2 * static_cast<Claim>(grouping.kind) + is_wide) * kSlotCount + slot;
}

void TransactionLines::Add(WaitingTransaction transaction) {
  const Grouping& grouping = transaction.grouping;
  if (grouping.kind == Grouping::Kind::kAlone || grouping.slots.empty()) return lead_(std::move(transaction));
  // What runs will probably change the watched key, and a member that aborts dissolves its group.
  const auto is_claimed = [&](SlotId slot) { return claims_.contains(ClaimOf(grouping, slot)); };
  if (std::ranges::any_of(grouping.watched, is_claimed)) return lead_(std::move(transaction));
  if (Line* const line = FindLineFor(transaction)) return line->waiting.push_back(std::move(transaction));
  std::vector<WaitingTransaction> members;
  members.push_back(std::move(transaction));
  StartLine(std::move(members), {});
}

TransactionLines::Line* TransactionLines::FindLineFor(const WaitingTransaction& transaction) {
  for (const SlotId slot : transaction.grouping.slots) {
    const auto claim = claims_.find(ClaimOf(transaction.grouping, slot));
    if (claim != claims_.end() && CommitAlike(claim->second->session, transaction.session))
      return claim->second;
  }
  return nullptr;
}

void TransactionLines::StartLine(std::vector<WaitingTransaction> members, Queue waiting) {
  const uint64_t id = next_id_++;
  Line& line = lines_[id];
  line.session = members.front().session;
  line.waiting = std::move(waiting);
  for (const WaitingTransaction& member : members) {
    for (const SlotId slot : member.grouping.slots) {
      const Claim claim = ClaimOf(member.grouping, slot);
      if (claims_.try_emplace(claim, &line).second) line.claims.push_back(claim);
    }
  }
  const causality::HybridTime begun = members.front().begun;
  const auto member_width =
      members.size() > 1 ? std::optional(members.front().grouping.slots.size()) : std::nullopt;
  Grouping joint = JointGrouping(members);
  const auto group = line.group =
      std::make_shared<TransactionGroup>(std::move(members), &line.waiting, context_.clock);
  const auto on_stuck = [this, id, group] {
    OnStuck(id);
    return group->is_dissolved();
  };
  lead_({line.session, std::bind_front(&TransactionGroup::MakeBody, group),
         [this, id, group](Response response) { OnGroupEnded(id, group->Conclude(std::move(response))); },
         begun, std::move(joint), on_stuck, member_width});
}

// Returns those that wait in it.
TransactionLines::Queue TransactionLines::EndLine(uint64_t id) {
  auto line = lines_.extract(id);
  if (line.empty()) return {};
  for (const Claim claim : line.mapped().claims) claims_.erase(claim);
  return std::move(line.mapped().waiting);
}

void TransactionLines::GoOnWith(Queue waiting) {
  if (waiting.empty()) return;
  std::vector<WaitingTransaction> members = TakeGroup(&waiting);
  StartLine(std::move(members), std::move(waiting));
}

// After a failure, each member gets its own chance, and so its own error.
void TransactionLines::OnGroupEnded(uint64_t id, TransactionGroup::Ending ending) {
  context_.stats.transactions_grouped += ending.committed;
  Queue waiting = EndLine(id);
  if (ending.has_failed) {
    for (WaitingTransaction& member : ending.unanswered) lead_(std::move(member));
  } else {
    waiting.insert(waiting.begin(), std::move_iterator(ending.unanswered.begin()),
                   std::move_iterator(ending.unanswered.end()));
  }
  GoOnWith(std::move(waiting));
}

// What runs may wait for a slot that the rest of its line or group does not need.
void TransactionLines::OnStuck(uint64_t id) {
  const auto line = lines_.find(id);
  if (line == lines_.end() || ORRERY_MUTATION("lines-wait-for-a-stuck-transaction")) return;
  const std::shared_ptr<TransactionGroup> group = line->second.group;
  Queue waiting = EndLine(id);
  group->Dissolve();
  while (!waiting.empty()) StartLine(TakeGroup(&waiting), {});
}

void TransactionLines::Clear() {
  claims_.clear();
  lines_.clear();
}

}  // namespace orrery::replication
