#include "replication/coordinator/held_replies.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

void HeldReplies::Add(SlotId slot, uint64_t request_id, NodeId coordinator, const causality::Dot& after,
                      Response response) {
  arrived_.emplace_back(slot, Held{request_id, coordinator, after, std::move(response)});
}

std::optional<ReceiptMessage> HeldReplies::AsReceipt(SlotId slot, uint64_t request_id) const {
  const auto find = [&](auto first, auto end) -> const Held* {
    const auto at =
        std::find_if(first, end, [&](const auto& one) { return one.second.request_id == request_id; });
    return at == end ? nullptr : &at->second;
  };
  const Held* held = find(arrived_.begin(), arrived_.end());
  if (held == nullptr) held = find(late_.lower_bound(slot), late_.upper_bound(slot));
  if (held == nullptr) return std::nullopt;
  return ReceiptMessage{slot, context_.self.node, request_id, held->after, held->response.reply};
}

// The same condition under which a home acknowledges an event.
bool HeldReplies::IsHere(SlotId slot, const causality::Dot& dot) const {
  if (ORRERY_MUTATION("held-replies-shown-at-once")) return true;
  const SlotReplica* replica = context_.slots->Find(slot);
  return replica != nullptr && context_.IsHome(slot) && replica->clock().Get(dot.actor) >= dot.counter;
}

template <typename MayRelease>
void HeldReplies::ReleaseLate(SlotId slot, const MayRelease& may_release, const Release& release) {
  for (auto [at, end] = late_.equal_range(slot); at != end;) {
    const auto held = at++;
    if (!may_release(held->second.after)) continue;
    release(held->second.request_id, std::move(held->second.response));
    late_.erase(held);
  }
}

// An event is sent before its reply, so it is nearly always here already.
void HeldReplies::AfterCommit(const std::vector<SlotId>& changed, const Release& release) {
  const auto count_if_here = [this](SlotId slot, const causality::Dot& after) {
    const bool is_here = IsHere(slot, after);
    context_.stats.replies_held += is_here ? 1 : 0;
    return is_here;
  };
  if (!late_.empty()) {
    for (const SlotId slot : changed) {
      ReleaseLate(slot, [&](const causality::Dot& after) { return count_if_here(slot, after); }, release);
    }
  }
  for (auto& [slot, held] : arrived_) {
    if (count_if_here(slot, held.after)) {
      release(held.request_id, std::move(held.response));
    } else {
      ORRERY_MARK("reply came before the event that it is bound to");
      late_.emplace(slot, std::move(held));
    }
  }
  arrived_.clear();
}

void HeldReplies::OnCommitTell(const CommitTellMessage& tell, const Release& release) {
  const auto is_told = [&](const causality::Dot& after) {
    if (after.actor != tell.upto.actor || after.counter > tell.upto.counter) return false;
    ORRERY_MARK("reply shown on its coordinator's word that enough others have the event");
    return true;
  };
  ReleaseLate(tell.slot, is_told, release);
}

// Sends one question to each coordinator, for all its replies in the slot.
void HeldReplies::AskFor(SlotId slot) {
  std::map<NodeId, causality::Dot> newest;
  for (auto [at, end] = late_.equal_range(slot); at != end; ++at) {
    Held& held = at->second;
    if (!std::exchange(held.has_ticked, true) || !context_.InReach(held.coordinator)) continue;
    causality::Dot& dot = newest[held.coordinator];
    if (dot.counter <= held.after.counter) dot = held.after;
  }
  for (const auto& [coordinator, dot] : newest)
    context_.outbox->Send(coordinator, CommitAskMessage{slot, dot});
}

void HeldReplies::OnTick(const std::function<bool(uint64_t request_id)>& is_wanted) {
  if (late_.empty()) return;
  std::erase_if(late_, [&](const auto& entry) { return !is_wanted(entry.second.request_id); });
  for (auto first = late_.begin(); first != late_.end(); first = late_.upper_bound(first->first)) {
    AskFor(first->first);
  }
}

}  // namespace orrery::replication
