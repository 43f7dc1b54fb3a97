#include "replication/coordinator/blocked_requests.h"

#include <algorithm>
#include <ranges>

#include "orrery/base/check.h"
#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {

void BlockedRequests::Block(PendingPtr pending, uint64_t until_us, const CommandExecutor& executor) {
  Slot& slot = slots_[pending->request.slot];
  const auto [entry, is_new] = slot.by_place.try_emplace(pending->request.place);
  ORRERY_CHECK(is_new);
  Blocked& blocked = entry->second;
  blocked.request = std::move(pending->request);
  blocked.pending = std::move(pending);
  blocked.deadline = deadlines_.emplace(until_us, &blocked);
  const Request& request = blocked.request;
  blocked.demand = QueuePlace::DemandIn(request.place);
  for (size_t i = Request::kBlockedKeys; i < request.args.size(); ++i) {
    const auto [key, part] = executor.AwaitedBy(request, i);
    QueueName name{storage::KeyOrder(key), std::string(part), request.db, std::string(request.args[i])};
    const auto queue = slot.queues.try_emplace(std::move(name)).first;
    if (!queue->second.by_place.emplace(entry->first, &blocked).second) continue;
    queue->second.demand += blocked.demand;
    blocked.queues.push_back(queue);
  }
  slot.changes.places.insert(request.place);
  slot.new_entries.places.insert(request.place);
}

const BlockedRequests::Blocked* BlockedRequests::Queue::NextToWake() const {
  for (const auto& [place, blocked] : by_place | std::views::take(kWokenMax)) {
    if (blocked->pending != nullptr) return blocked;
    if (blocked->demand == QueuePlace::kWholeKey) break;
  }
  return nullptr;
}

void BlockedRequests::CheckNextOf(const Queue& queue, Slot* slot) {
  if (const Blocked* const next = queue.NextToWake()) slot->changes.places.insert(next->request.place);
}

void BlockedRequests::SetDeadline(Blocked* blocked, uint64_t until_us) {
  deadlines_.erase(std::exchange(blocked->deadline, deadlines_.emplace(until_us, blocked)));
}

PendingPtr BlockedRequests::Erase(Slot* slot, std::map<std::string, Blocked, std::less<>>::iterator it) {
  for (const auto queue : it->second.queues) {
    auto& [by_place, demand] = queue->second;
    const bool was_in_the_way = by_place.begin()->second == &it->second || it->second.pending == nullptr;
    by_place.erase(it->first);
    demand -= it->second.demand;
    if (by_place.empty()) {
      slot->queues.erase(queue);
    } else if (was_in_the_way && !ORRERY_MUTATION("next-in-line-not-checked")) {
      CheckNextOf(queue->second, slot);
    }
  }
  PendingPtr pending = std::move(it->second.pending);
  deadlines_.erase(it->second.deadline);
  slot->by_place.erase(it);
  return pending;
}

PendingPtr BlockedRequests::Leave(SlotId id, std::string_view place) {
  const auto slot = slots_.find(id);
  if (slot == slots_.end()) return nullptr;
  const auto it = slot->second.by_place.find(place);
  if (it == slot->second.by_place.end()) return nullptr;
  PendingPtr pending = Erase(&slot->second, it);
  if (slot->second.by_place.empty()) slots_.erase(slot);
  return pending;
}

std::vector<PendingPtr> BlockedRequests::LeaveAll(SlotId id) {
  std::vector<PendingPtr> left;
  const auto slot = slots_.find(id);
  if (slot == slots_.end()) return left;
  for (auto& [place, blocked] : slot->second.by_place) {
    deadlines_.erase(blocked.deadline);
    if (blocked.pending) left.push_back(std::move(blocked.pending));
  }
  slots_.erase(slot);
  return left;
}

void BlockedRequests::Touch(SlotId id) {
  const auto slot = slots_.find(id);
  if (slot != slots_.end()) slot->second.changes.has_all = slot->second.new_entries.has_all = true;
}

void BlockedRequests::Touch(const causality::Event& event, const storage::RowObserver* observer) {
  const auto found = slots_.find(event.slot);
  if (found == slots_.end()) return;
  Slot& slot = found->second;
  for (const causality::ScopeRemoval& scope : event.scopes) {
    if (ORRERY_MUTATION("removals-wake-no-one")) break;
    if (storage::KeyPrefixSize(scope.prefix) == 0) {
      slot.changes.has_all = true;
    } else {
      slot.changes.orders.insert(storage::OrderOfRow(scope.prefix));
    }
  }
  for (const causality::RowChange& change : event.changes) {
    const uint64_t order = storage::OrderOfRow(change.row_key);
    const auto queue = slot.queues.lower_bound({.order = order});
    if (queue == slot.queues.end() || queue->first.order != order) continue;
    const bool knows = observer != nullptr && !ORRERY_MUTATION("all-readers-of-a-stream-checked");
    const auto [kind, part] = knows ? observer->AudienceOf(change.row_key) : storage::Audience();
    using enum storage::Audience::Kind;
    if (kind == kPart && !ORRERY_MUTATION("changed-groups-wake-no-one"))
      slot.changes.parts.emplace(order, part);
    if (kind == kKey || kind == kAtOnce) slot.changes.orders.insert(order);
    if (kind == kAtOnce && !change.added.empty()) slot.new_entries.orders.insert(order);
  }
}

bool BlockedRequests::MayHaveNewEntries(SlotId id) const {
  const auto slot = slots_.find(id);
  return slot != slots_.end() && !slot->second.new_entries.empty();
}

bool BlockedRequests::IsTouched(SlotId id) const {
  const auto slot = slots_.find(id);
  return slot != slots_.end() && !slot->second.changes.empty();
}

std::vector<const Request*> BlockedRequests::Candidates(SlotId id) {
  const auto slot = slots_.find(id);
  if (slot == slots_.end()) return {};
  slot->second.new_entries = {};
  return NextInLine(slot->second, std::exchange(slot->second.changes, {}));
}

std::vector<const Request*> BlockedRequests::CandidatesForNewEntries(SlotId id) {
  const auto slot = slots_.find(id);
  if (slot == slots_.end()) return {};
  return NextInLine(slot->second, std::exchange(slot->second.new_entries, {}));
}

std::vector<const Request*> BlockedRequests::NextInLine(const Slot& slot, const Unchecked& unchecked) {
  std::set<std::string_view> places(unchecked.places.begin(), unchecked.places.end());
  const auto add_next = [&](const Queue& queue) {
    if (const Blocked* const next = queue.NextToWake()) places.insert(next->request.place);
  };
  if (unchecked.has_all) {
    for (const auto& [name, queue] : slot.queues) add_next(queue);
  }
  for (const uint64_t order : unchecked.orders) {
    auto queue = slot.queues.lower_bound({.order = order});
    for (; queue != slot.queues.end() && queue->first.order == order; ++queue) add_next(queue->second);
  }
  for (const auto& [order, part] : unchecked.parts) {
    auto queue = slot.queues.lower_bound({order, part});
    for (; queue != slot.queues.end() && queue->first.order == order && queue->first.part == part; ++queue)
      add_next(queue->second);
  }
  std::vector<const Request*> requests;
  for (const std::string_view place : places) {
    const auto blocked = slot.by_place.find(place);
    const auto is_next_in = [&](Queues::iterator queue) {
      return queue->second.NextToWake() == &blocked->second;
    };
    if (blocked != slot.by_place.end() && std::ranges::any_of(blocked->second.queues, is_next_in))
      requests.push_back(&blocked->second.request);
  }
  return requests;
}

PendingPtr BlockedRequests::Wake(SlotId id, std::string_view place, uint64_t now_us) {
  Slot& slot = slots_.at(id);
  Blocked& blocked = slot.by_place.find(place)->second;
  if (blocked.deadline->first != kLost) SetDeadline(&blocked, now_us + kPatienceUs);
  PendingPtr pending = std::exchange(blocked.pending, nullptr);
  if (blocked.demand == QueuePlace::kWholeKey || ORRERY_MUTATION("one-client-woken-at-a-time"))
    return pending;
  for (const auto queue : blocked.queues) CheckNextOf(queue->second, &slot);
  return pending;
}

PendingPtr BlockedRequests::Unblock(SlotId id, std::string_view place) {
  Request request = slots_.at(id).by_place.find(place)->second.request;
  request.traits.blocks = false;
  request.entry_count = 0;  // it is out of date
  PendingPtr pending = Leave(id, request.place);
  pending->request = std::move(request);
  return pending;
}

void BlockedRequests::ExpireLost(const std::function<bool(NodeId)>& is_lost) {
  for (auto& [id, slot] : slots_) {
    for (auto& [place, blocked] : slot.by_place) {
      if (is_lost(blocked.request.entry)) SetDeadline(&blocked, kLost);
    }
  }
}

std::vector<PendingPtr> BlockedRequests::TakeLate(uint64_t now_us) {
  std::vector<PendingPtr> late;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now_us) {
    const Request& request = deadlines_.begin()->second->request;
    if (PendingPtr pending = Leave(request.slot, request.place)) late.push_back(std::move(pending));
  }
  return late;
}

std::vector<SlotId> BlockedRequests::slots() const {
  std::vector<SlotId> all;
  all.reserve(slots_.size());
  for (const auto& [id, slot] : slots_) all.push_back(id);
  return all;
}

bool BlockedRequests::IsReserved(const Request& request, std::string_view name, Awaited awaited,
                                 uint64_t elements) const {
  const auto slot = slots_.find(request.slot);
  if (slot == slots_.end()) return false;
  const auto found = slot->second.queues.find(
      {storage::KeyOrder(awaited.key), std::string(awaited.part), request.db, std::string(name)});
  if (found == slot->second.queues.end()) return false;
  const Queue& queue = found->second;
  uint64_t needed = QueuePlace::DemandIn(request.place) + spare_elements_;
  if (needed + queue.demand <= elements) return false;
  size_t ahead = 0;
  for (const auto& [place, blocked] : queue.by_place) {
    if (place >= request.place) break;
    if (!ORRERY_MUTATION("earlier-clients-need-no-elements")) needed += blocked->demand;
    if (needed > elements || ++ahead == kWokenMax) return true;
  }
  return false;
}

}  // namespace orrery::replication
