#include "replication/coordinator/blocked_requests.h"

#include <algorithm>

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
  for (size_t i = Request::kBlockedKeys; i < request.args.size(); ++i) {
    const auto [key, part] = executor.AwaitedBy(request, i);
    QueueName name{storage::KeyOrder(key), std::string(part), request.db, std::string(request.args[i])};
    const auto queue = slot.queues.try_emplace(std::move(name)).first;
    if (queue->second.insert(request.place).second) blocked.queues.push_back(queue);
  }
  slot.changes.places.insert(request.place);
  slot.new_entries.places.insert(request.place);
}

void BlockedRequests::SetDeadline(Blocked* blocked, uint64_t until_us) {
  deadlines_.erase(std::exchange(blocked->deadline, deadlines_.emplace(until_us, blocked)));
}

PendingPtr BlockedRequests::Erase(Slot* slot, std::map<std::string, Blocked, std::less<>>::iterator it) {
  for (const auto queue : it->second.queues) {
    Places& places = queue->second;
    const bool was_first = *places.begin() == it->first;
    places.erase(it->first);
    if (places.empty()) {
      slot->queues.erase(queue);
    } else if (was_first && !ORRERY_MUTATION("next-in-line-not-checked")) {
      slot->changes.places.insert(*places.begin());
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
  return FirstInLine(slot->second, std::exchange(slot->second.changes, {}));
}

std::vector<const Request*> BlockedRequests::CandidatesForNewEntries(SlotId id) {
  const auto slot = slots_.find(id);
  if (slot == slots_.end()) return {};
  return FirstInLine(slot->second, std::exchange(slot->second.new_entries, {}));
}

std::vector<const Request*> BlockedRequests::FirstInLine(const Slot& slot, const Unchecked& unchecked) {
  std::set<std::string_view> places(unchecked.places.begin(), unchecked.places.end());
  if (unchecked.has_all) {
    for (const auto& [name, queue] : slot.queues) places.insert(*queue.begin());
  }
  for (const uint64_t order : unchecked.orders) {
    auto queue = slot.queues.lower_bound({.order = order});
    for (; queue != slot.queues.end() && queue->first.order == order; ++queue)
      places.insert(*queue->second.begin());
  }
  for (const auto& [order, part] : unchecked.parts) {
    auto queue = slot.queues.lower_bound({order, part});
    for (; queue != slot.queues.end() && queue->first.order == order && queue->first.part == part; ++queue)
      places.insert(*queue->second.begin());
  }
  std::vector<const Request*> requests;
  for (const std::string_view place : places) {
    const auto blocked = slot.by_place.find(place);
    const auto is_first_in = [place](Queues::iterator queue) { return *queue->second.begin() == place; };
    if (blocked != slot.by_place.end() && blocked->second.pending &&
        std::ranges::any_of(blocked->second.queues, is_first_in))
      requests.push_back(&blocked->second.request);
  }
  return requests;
}

PendingPtr BlockedRequests::Wake(SlotId id, std::string_view place, uint64_t now_us) {
  Blocked& blocked = slots_.at(id).by_place.find(place)->second;
  if (blocked.deadline->first != kLost) SetDeadline(&blocked, now_us + kPatienceUs);
  return std::exchange(blocked.pending, nullptr);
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

bool BlockedRequests::IsReserved(const Request& request, std::string_view key) const {
  const auto slot = slots_.find(request.slot);
  if (slot == slots_.end()) return false;
  const auto queue = slot->second.queues.find({storage::KeyOrder(key), {}, request.db, std::string(key)});
  return queue != slot->second.queues.end() && *queue->second.begin() < request.place;
}

}  // namespace orrery::replication
