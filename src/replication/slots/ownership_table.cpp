#include "replication/slots/ownership_table.h"

#include <algorithm>
#include <string>

#include "orrery/base/hash.h"
#include "orrery/base/prefetch.h"

namespace orrery::replication {
namespace {

uint64_t HashOf(const PlacementRecord& record) {
  std::string bytes;
  Encoder out(&bytes);
  EncodePlacementRecord(record, &out);
  const uint64_t hash = Hash64(bytes);
  return hash == 0 ? 1 : hash;
}

bool Contains(std::span<const NodeId> nodes, NodeId node) {
  return std::ranges::contains(nodes, node);
}

}  // namespace

void EncodePlacementRecord(const PlacementRecord& record, Encoder* out) {
  out->PutU16(record.slot);
  out->PutU8(record.index);
  out->PutVarint(record.placement.version);
  out->PutU64(record.placement.owner.value);
  out->PutU64(record.placement.source.value);
  out->PutU8(record.placement.in_service ? 1 : 0);
}

PlacementRecord DecodePlacementRecord(Decoder* in) {
  PlacementRecord record;
  record.slot = in->GetU16();
  record.index = in->GetU8();
  record.placement.version = in->GetVarint();
  record.placement.owner.value = in->GetU64();
  record.placement.source.value = in->GetU64();
  const uint8_t in_service = in->GetU8();
  record.placement.in_service = in_service == 1;
  const bool fits = record.slot < kSlotCount && record.index < OwnershipTable::kPlacementsMax &&
                    record.placement.version > 0 && record.placement.owner && in_service <= 1;
  if (!fits) in->Fail();
  return in->ok() ? record : PlacementRecord();
}

bool Supersedes(const Placement& placement, const Placement& known) {
  if (placement.version != known.version) return placement.version > known.version;
  if (placement.owner != known.owner) return placement.owner > known.owner;
  if (placement.in_service != known.in_service) return placement.in_service;
  return placement.source > known.source;
}

OwnershipTable::OwnershipTable() : slots_(kSlotCount) {}

void OwnershipTable::SetFounders(std::shared_ptr<const ring::Ring> founders) {
  if (founders == founders_) return;
  ++changes_;
  founders_ = std::move(founders);
  if (empty()) return;
  for (SlotId slot = 0; slot < kSlotCount; ++slot) {
    if (HasRecords(slot)) Refresh(slot);
  }
}

std::bitset<kSlotCount> OwnershipTable::ChangedSince(uint64_t changes) const {
  std::bitset<kSlotCount> changed;
  for (size_t slot = 0; slot < kSlotCount && changes != changes_; ++slot)
    changed[slot] = slots_[slot].last_change > changes;
  return changed;
}

bool OwnershipTable::Merge(const PlacementRecord& record) {
  auto& records = slots_[record.slot].records;
  auto at = std::find_if(records.begin(), records.end(),
                         [&](const PlacementRecord& known) { return known.index >= record.index; });
  uint64_t& digest = digests_[record.slot / kChunkSlots];
  if (at == records.end() || at->index != record.index) {
    records.insert(at, record);
  } else {
    if (!Supersedes(record.placement, at->placement)) return false;
    digest -= HashOf(*at);
    hash_ -= HashOf(*at);
    *at = record;
  }
  slots_[record.slot].last_change = ++changes_;
  recorded_.set(record.slot);
  digest += HashOf(record);
  hash_ += HashOf(record);
  Refresh(record.slot);
  return true;
}

void OwnershipTable::Refresh(SlotId id) {
  Slot& slot = slots_[id];
  slot.owners.clear();
  slot.in_service.clear();
  size_t unread = 0;
  for (uint8_t index = 0; index < PlacementsEnd(id); ++index) {
    const Placement placement = PlacementAt(id, index);
    if (!placement.owner) continue;
    const bool never_in_service =
        !placement.in_service && placement.version == 1 && index >= Founders(id).size();
    unread += never_in_service ? 1 : 0;
    const auto known = std::find(slot.owners.begin(), slot.owners.end(), placement.owner);
    if (known == slot.owners.end()) {
      slot.owners.push_back(placement.owner);
      slot.in_service.push_back(placement.in_service);
    } else if (placement.in_service) {
      slot.in_service[static_cast<size_t>(known - slot.owners.begin())] = true;
    }
  }
  slot.read_placements = slot.owners.size() - std::min(unread, slot.owners.size());
}

std::span<const NodeId> OwnershipTable::Founders(SlotId slot) const {
  return founders_ ? founders_->Homes(slot) : std::span<const NodeId>();
}

std::span<const NodeId> OwnershipTable::Owners(SlotId slot) const {
  return HasRecords(slot) ? std::span<const NodeId>(slots_[slot].owners) : Founders(slot);
}

void OwnershipTable::PrefetchOwners(SlotId slot) const {
  if (HasRecords(slot)) return PrefetchBytes(&slots_[slot], sizeof(Slot));
  if (founders_ != nullptr) founders_->PrefetchHomes(slot);
}

bool OwnershipTable::IsOwner(SlotId slot, NodeId node) const {
  return Contains(Owners(slot), node);
}

bool OwnershipTable::InService(SlotId slot, NodeId node) const {
  const auto owners = Owners(slot);
  const auto at = std::find(owners.begin(), owners.end(), node);
  if (at == owners.end()) return false;
  return !HasRecords(slot) || slots_[slot].in_service[static_cast<size_t>(at - owners.begin())];
}

size_t OwnershipTable::InServiceCount(SlotId slot) const {
  if (!HasRecords(slot)) return Founders(slot).size();
  const auto& in_service = slots_[slot].in_service;
  return static_cast<size_t>(std::count(in_service.begin(), in_service.end(), true));
}

std::optional<uint8_t> OwnershipTable::PendingIndexOf(SlotId slot, NodeId node) const {
  for (const PlacementRecord& record : slots_[slot].records) {
    if (record.placement.owner == node && !record.placement.in_service) return record.index;
  }
  return std::nullopt;
}

uint8_t OwnershipTable::PlacementsEnd(SlotId slot) const {
  const auto& records = slots_[slot].records;
  const size_t recorded = records.empty() ? 0 : records.back().index + size_t{1};
  return static_cast<uint8_t>(std::max(recorded, std::min<size_t>(Founders(slot).size(), kPlacementsMax)));
}

Placement OwnershipTable::PlacementAt(SlotId slot, uint8_t index) const {
  for (const PlacementRecord& record : slots_[slot].records) {
    if (record.index == index) return record.placement;
  }
  const auto founders = Founders(slot);
  Placement placement;
  if (index < founders.size()) placement.owner = founders[index];
  return placement;
}

std::vector<PlacementRecord> OwnershipTable::RecordsOf(SlotId slot) const {
  return slots_[slot].records;
}

std::vector<PlacementRecord> OwnershipTable::RecordsOfChunk(size_t chunk) const {
  std::vector<PlacementRecord> records;
  for (size_t slot = chunk * kChunkSlots; slot < (chunk + 1) * kChunkSlots; ++slot) {
    const auto& of_slot = slots_[slot].records;
    records.append_range(of_slot);
  }
  return records;
}

std::vector<PlannedTransfer> PlanTransfers(const OwnershipTable& placements, SlotId slot,
                                           std::span<const NodeId> wanted) {
  std::vector<PlannedTransfer> handovers;
  std::vector<NodeId> takers;
  for (const NodeId node : wanted) {
    if (!placements.IsOwner(slot, node)) takers.push_back(node);
  }
  if (takers.empty()) return handovers;
  auto target = takers.begin();
  std::vector<NodeId> placed;
  const uint8_t end = placements.PlacementsEnd(slot);
  for (uint8_t index = 0; index < end && target != takers.end(); ++index) {
    const Placement placement = placements.PlacementAt(slot, index);
    const bool spare = !Contains(wanted, placement.owner) || Contains(placed, placement.owner);
    placed.push_back(placement.owner);
    if (spare && placement.owner)
      handovers.push_back({index, placement.version, placement.owner, *target++, false});
  }
  // New placements are added one at a time, so that quorums with and without the new one always overlap.
  if (target != takers.end() && end > 0 && end < wanted.size() && end < OwnershipTable::kPlacementsMax &&
      !placements.HasPending(slot)) {
    handovers.push_back({end, 0, placements.PlacementAt(slot, 0).owner, *target, true});
  }
  return handovers;
}

}  // namespace orrery::replication
