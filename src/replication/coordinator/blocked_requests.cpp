#include "replication/coordinator/blocked_requests.h"

#include "orrery/base/check.h"

namespace orrery::replication {

void BlockedRequests::Block(PendingPtr pending, uint64_t until_us) {
  Request request = std::move(pending->request);
  Slot& slot = slots_[request.slot];
  for (size_t i = Request::kBlockedKeys; i < request.args.size(); ++i) {
    slot.places[{request.db, std::string(request.args[i])}].insert(request.place);
  }
  slot.touched = slot.may_have_new_entries = true;
  std::string place = request.place;
  const bool is_new =
      slot.by_place.try_emplace(std::move(place), Blocked{std::move(request), std::move(pending), until_us})
          .second;
  ORRERY_CHECK(is_new);
}

PendingPtr BlockedRequests::Erase(Slot* slot, std::map<std::string, Blocked, std::less<>>::iterator it) {
  const Request& request = it->second.request;
  for (size_t i = Request::kBlockedKeys; i < request.args.size(); ++i) {
    const auto key = slot->places.find({request.db, std::string(request.args[i])});
    if (key == slot->places.end()) continue;  // the same key, named twice
    key->second.erase(request.place);
    if (key->second.empty()) slot->places.erase(key);
  }
  PendingPtr pending = std::move(it->second.pending);
  slot->by_place.erase(it);
  slot->touched = true;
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
    if (blocked.pending) left.push_back(std::move(blocked.pending));
  }
  slots_.erase(slot);
  return left;
}

void BlockedRequests::Touch(SlotId id, bool may_add_entries) {
  const auto slot = slots_.find(id);
  if (slot == slots_.end()) return;
  slot->second.touched = true;
  slot->second.may_have_new_entries |= may_add_entries;
}

bool BlockedRequests::MayHaveNewEntries(SlotId id) const {
  const auto slot = slots_.find(id);
  return slot != slots_.end() && slot->second.may_have_new_entries;
}

bool BlockedRequests::IsTouched(SlotId id) const {
  const auto slot = slots_.find(id);
  return slot != slots_.end() && slot->second.touched;
}

std::vector<const Request*> BlockedRequests::Candidates(SlotId id) {
  std::vector<const Request*> candidates;
  const auto slot = slots_.find(id);
  if (slot == slots_.end()) return candidates;
  slot->second.touched = slot->second.may_have_new_entries = false;
  std::set<std::string_view> firsts;
  for (const auto& [key, places] : slot->second.places) firsts.insert(*places.begin());
  for (std::string_view place : firsts) {
    const Blocked& blocked = slot->second.by_place.find(place)->second;
    if (blocked.pending) candidates.push_back(&blocked.request);
  }
  return candidates;
}

PendingPtr BlockedRequests::Wake(SlotId id, std::string_view place, uint64_t now_us) {
  Blocked& blocked = slots_.at(id).by_place.find(place)->second;
  blocked.until_us = now_us + kPatienceUs;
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

std::vector<PendingPtr> BlockedRequests::TakeLate(uint64_t now_us,
                                                  const std::function<bool(NodeId)>& is_lost) {
  std::vector<PendingPtr> late;
  for (auto slot = slots_.begin(); slot != slots_.end();) {
    auto& by_place = slot->second.by_place;
    for (auto it = by_place.begin(); it != by_place.end();) {
      const auto blocked = it++;
      const NodeId entry = blocked->second.request.entry;
      if (blocked->second.until_us > now_us && !(entry && is_lost(entry))) continue;
      if (PendingPtr pending = Erase(&slot->second, blocked)) late.push_back(std::move(pending));
    }
    slot = by_place.empty() ? slots_.erase(slot) : std::next(slot);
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
  const auto places = slot->second.places.find({request.db, std::string(key)});
  return places != slot->second.places.end() && *places->second.begin() < request.place;
}

}  // namespace orrery::replication
