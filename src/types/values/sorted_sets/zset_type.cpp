#include "orrery/types/zset_type.h"

#include <algorithm>
#include <cmath>

#include "orrery/types/row_order.h"
#include "orrery/types/zset_score.h"

namespace orrery::types {

using causality::Row;

std::optional<double> ZsetKey::Score(std::string_view member) const {
  const Row* row = Find(member);
  if (row == nullptr) return std::nullopt;
  return ShowScore(*row);
}

bool ZsetKey::Set(std::string_view member, double score) {
  return Put(member, ScorePayload(score));
}

double ZsetKey::Increment(std::string_view member, double delta) {
  const std::optional<double> shown = Score(member);
  const double base = shown.value_or(0);
  const double wanted = shown ? base + delta : delta;
  if (std::isfinite(base) && std::isfinite(wanted)) {
    Add(member, [&](std::string_view old_sum) { return GrownScoreSum(old_sum, base, wanted); });
    if (Score(member) == wanted) return wanted;
  }
  // Increments cannot move a score to or from infinity, and a sum of very different magnitudes may be off in
  // the last bit.
  Set(member, wanted);
  return wanted;
}

// The index reflects the state before the command, so it is wrong for rows that this command changed or
// attached.
std::optional<std::vector<std::string>> ZsetKey::OwnOrder() const {
  bool same = !transaction().IsRemoved(elements_prefix());
  transaction().VisitOwn(elements_prefix(), [&](std::string_view row_key, bool, const Row& now) {
    same = same && now == transaction().GetBefore(row_key);
  });
  if (same) return std::nullopt;
  std::vector<std::string> order;
  order.reserve(Count());
  Visit({}, [&](std::string_view member, const Row& row) {
    order.push_back(MemberOrder(ShowScore(row), member));
    return true;
  });
  size_t calls = 0;
  std::sort(order.begin(), order.end(), WithBreaks(transaction(), &calls, std::less()));
  return order;
}

std::optional<uint64_t> ZsetKey::Rank(std::string_view member) const {
  const std::optional<double> score = Score(member);
  if (!score) return std::nullopt;
  return ZsetOrder(*this).RankOf(member, *score);
}

std::vector<ScoredMember> ZsetKey::Slice(const RankRange& range, bool reverse) const {
  std::vector<ScoredMember> members;
  members.reserve(std::min(range.size(), Count()));
  VisitRange(range, reverse, [&](std::string_view member, double score) {
    members.push_back({std::string(member), score});
    return true;
  });
  return members;
}

void ZsetKey::EraseAll(const std::vector<ScoredMember>& members) {
  if (members.size() == Count()) return Remove();
  const auto erase = [this](const ScoredMember& each) { Erase(each.member); };
  VisitInRowOrder(transaction(), members, &ScoredMember::member, erase);
}

void ZsetKey::EraseRange(const RankRange& range) {
  if (range.size() == Count()) return Remove();
  if (IsDeepTrim(Count() - range.size())) {
    std::vector<std::string> kept;
    for (const RankRange& side : {RankRange{0, range.begin}, RankRange{range.end, Count()}}) {
      for (ScoredMember& one : Slice(side, false)) kept.push_back(std::move(one.member));
    }
    if (TryKeepOnly(std::move(kept))) return;
  }
  EraseAll(Slice(range, false));
}

std::vector<ScoredMember> ZsetKey::Pop(End end, uint64_t count) {
  const uint64_t size = Count();
  count = std::min(count, size);
  if (count == 0) return {};
  const bool last = end == End::kMax;
  std::vector<ScoredMember> popped = Slice(last ? RankRange{size - count, size} : RankRange{0, count}, last);
  EraseAll(popped);
  return popped;
}

}  // namespace orrery::types
