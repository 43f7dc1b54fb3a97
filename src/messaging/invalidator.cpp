#include "orrery/messaging/invalidator.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::messaging {
namespace {

constexpr uint64_t kTicksPerCheck = 2;

}  // namespace

// ---- at the loop that has the key ----

void Invalidator::AddReader(SlotId slot, std::string_view key, Endpoint reader) {
  slots_.resize(kSlotCount);
  auto entry = slots_[slot].find(key);
  if (entry == slots_[slot].end()) {
    if (keys_max_ != 0 && keys_ >= keys_max_) Evict();
    entry = slots_[slot].try_emplace(std::string(key)).first;
    ++keys_;
  }
  if (!std::ranges::contains(entry->second, reader)) entry->second.push_back(reader);
}

// Takes several keys at once, because the search for a slot with readers may be long.
void Invalidator::Evict() {
  constexpr int kKeysAtOnce = 64;
  do {
    next_victim_ = static_cast<SlotId>((next_victim_ + 1) % kSlotCount);
  } while (slots_[next_victim_].empty());
  Readers& readers = slots_[next_victim_];
  for (int i = 0; i < kKeysAtOnce && !readers.empty(); ++i) Invalidate(&readers, readers.begin(), {});
}

void Invalidator::Invalidate(Readers* readers, Readers::iterator entry, const Tracker& writer) {
  receivers_.assign(entry->second.begin(), entry->second.end());
  bus_.SendKeyChange(&receivers_, entry->first, writer, /*by_prefix=*/false);
  readers->erase(entry);
  --keys_;
}

void Invalidator::InvalidateReaders(SlotId slot, std::string_view key, const Tracker& writer) {
  if (!HasReaders(slot)) return;
  const auto entry = slots_[slot].find(key);
  if (entry == slots_[slot].end()) return;
  // A transaction may have read the key after writing it. With NOLOOP, its client keeps that value.
  const bool keeps_writer = writer.caches && std::ranges::contains(entry->second, writer.endpoint());
  Invalidate(&slots_[slot], entry, writer);
  if (keeps_writer) AddReader(slot, key, writer.endpoint());
}

void Invalidator::InvalidateSlot(SlotId slot) {
  while (HasReaders(slot)) Invalidate(&slots_[slot], slots_[slot].begin(), {});
}

void Invalidator::InvalidatePrefixes(std::string_view key, const Tracker& writer) {
  for (const auto& [prefix, interests] : bus_.interests().topics(TopicKind::kKeyPrefix)) {
    if (!key.starts_with(prefix)) continue;
    for (const Interest& interest : interests) receivers_.push_back(interest.endpoint);
  }
  bus_.SendKeyChange(&receivers_, key, writer, /*by_prefix=*/true);
}

// ---- failures ----

void Invalidator::Tick() {
  const bool is_due = ++ticks_ % kTicksPerCheck == 0;
  // A node that we cannot reach may change keys that we have served, or serve our clients through a third
  // node.
  if (is_due && bus_.peers().are_disputed && !ORRERY_MUTATION("caches-outlive-a-dispute")) {
    for (const Interest& cache : bus_.interests().Find(TopicKind::kCaches, {}))
      bus_.DropCachesAt(cache.endpoint);
  }
  if (bus_.HasTrackingClients()) {
    CheckLinks(is_due);
  } else {
    settled_disruptions_ = bus_.disruptions();
  }
}

// After a disruption, no cache can be trusted until all loops have our interests again.
void Invalidator::CheckLinks(bool is_due) {
  const uint64_t disruptions = bus_.disruptions();
  const bool is_disrupted = disruptions != settled_disruptions_;
  if (is_checking_ || !(is_due || is_disrupted)) return;
  is_checking_ = true;
  bus_.Sync([this, disruptions, is_disrupted](bool confirmed) {
    is_checking_ = false;
    if (ORRERY_MUTATION("caches-outlive-a-silent-peer")) confirmed = true;
    if (confirmed) settled_disruptions_ = disruptions;
    if (!confirmed || is_disrupted || bus_.disruptions() != disruptions) bus_.DropCachesAt(bus_.self());
  });
}

}  // namespace orrery::messaging
