#include "orrery/commands/key_usage.h"

#include <algorithm>
#include <span>
#include <utility>

#include "orrery/storage/row_key.h"

namespace orrery::commands {
namespace {

constexpr uint64_t kUseMsMax = (uint64_t{1} << 56) - 1;
// A slot's table doubles at once, which must not take long.
constexpr size_t kEntriesOfSlotMax = size_t{1} << 21;

// Keys with the same 48 bits of hash in one slot and database share their entry.
uint64_t UsageId(std::string_view key_prefix) {
  const uint64_t db = static_cast<uint8_t>(key_prefix.front());
  return (db + 1) << 48 | storage::OrderOfRow(key_prefix);
}

}  // namespace

void KeyUsage::Configure(const replication::EvictionSettings& settings) {
  settings_ = settings;
  if (settings.policy.evicts()) return slots_.resize(kSlotCount);
  slots_ = std::vector<Slot>();
  entries_ = 0;
}

void KeyUsage::SetCoordinated(SlotId slot, bool is_ours, uint64_t since_ms) {
  slots_[slot].ours_since_ms = since_ms;
  if (!is_ours) entries_ -= std::exchange(slots_[slot].entries, {}).size();
}

// ---- the table ----

size_t KeyUsage::SetOf(const Slot& slot, uint64_t id) {
  return (id + (id >> 48)) * kWays & (slot.entries.size() - 1);
}

std::optional<size_t> KeyUsage::IndexOf(const Slot& slot, uint64_t id) {
  if (slot.entries.empty()) return std::nullopt;
  const size_t first = SetOf(slot, id);
  for (size_t i = first; i < first + kWays; ++i) {
    if (slot.entries[i].id == id) return i;
  }
  return std::nullopt;
}

// Entries of keys that have expired or were flushed stay until they are replaced. So the table grows only
// while it is small for the slot's keys.
KeyUsage::Entry& KeyUsage::MakeRoom(SlotId slot_id, uint64_t id, uint64_t now_ms) {
  Slot& slot = slots_[slot_id];
  if (slot.entries.empty()) Grow(&slot);
  while (true) {
    const std::span set = std::span(slot.entries).subspan(SetOf(slot, id), kWays);
    if (const auto free = std::ranges::find(set, uint64_t{0}, &Entry::id); free != set.end()) return *free;
    const size_t size = slot.entries.size();
    const bool may_grow = size < std::min<uint64_t>(3 * census_.InSlot(slot_id).keys, kEntriesOfSlotMax) &&
                          (entries_ + size) * sizeof(Entry) <= bytes_max_;
    if (!may_grow) {
      return *std::ranges::min_element(set, {}, [&](const Entry& entry) {
        return Worth(Decayed({entry.ms, static_cast<uint8_t>(entry.frequency)}, now_ms));
      });
    }
    Grow(&slot);
  }
}

// Each set splits in two, so every entry finds room.
void KeyUsage::Grow(Slot* slot) {
  const std::vector<Entry> before =
      std::exchange(slot->entries, std::vector<Entry>(std::max(kWays, 2 * slot->entries.size())));
  entries_ += slot->entries.size() - before.size();
  for (const Entry& entry : before) {
    if (entry.id == 0) continue;
    size_t i = SetOf(*slot, entry.id);
    while (slot->entries[i].id != 0) ++i;
    slot->entries[i] = entry;
  }
}

void KeyUsage::Set(SlotId slot, std::string_view key_prefix, const Use& use) {
  const uint64_t id = UsageId(key_prefix);
  const std::optional<size_t> index = IndexOf(slots_[slot], id);
  Entry& entry = index ? slots_[slot].entries[*index] : MakeRoom(slot, id, use.ms);
  entry = {id, use.ms & kUseMsMax, use.frequency};
}

void KeyUsage::Forget(SlotId slot, std::string_view key_prefix) {
  if (const auto index = IndexOf(slots_[slot], UsageId(key_prefix))) slots_[slot].entries[*index] = {};
}

std::optional<KeyUsage::Use> KeyUsage::Find(SlotId slot, std::string_view key_prefix, uint64_t now_ms) const {
  const std::optional<size_t> index = IndexOf(slots_[slot], UsageId(key_prefix));
  if (!index) return std::nullopt;
  const Entry& entry = slots_[slot].entries[*index];
  return Decayed({entry.ms, static_cast<uint8_t>(entry.frequency)}, now_ms);
}

// ---- recency and frequency (https://redis.io/docs/latest/develop/reference/eviction/) ----

KeyUsage::Use KeyUsage::Decayed(Use use, uint64_t now_ms) const {
  constexpr uint64_t kMinuteMs = 60'000;
  if (!counts_frequency() || settings_.lfu_decay_minutes == 0 || now_ms <= use.ms) return use;
  const uint64_t periods = (now_ms / kMinuteMs - use.ms / kMinuteMs) / settings_.lfu_decay_minutes;
  use.frequency = static_cast<uint8_t>(use.frequency - std::min<uint64_t>(use.frequency, periods));
  return use;
}

void KeyUsage::Touch(SlotId slot, std::string_view key_prefix, uint64_t now_ms, bool is_write) {
  if (!is_write && settings_.policy.order == replication::EvictionPolicy::Order::kLrm) return;
  if (!counts_frequency()) return Set(slot, key_prefix, {now_ms, kFirstFrequency});
  const std::optional<Use> known = Find(slot, key_prefix, now_ms);
  uint8_t frequency = known ? known->frequency : kFirstFrequency;
  const uint64_t steps = frequency - std::min(frequency, kFirstFrequency);
  // A write that finds no entry has most likely created the key.
  if ((known || !is_write) && frequency < UINT8_MAX &&
      chance_.Below(steps * settings_.lfu_log_factor + 1) == 0)
    ++frequency;
  Set(slot, key_prefix, {now_ms, frequency});
}

// The last coordinator may have seen many reads of a key that was written long ago. So a key that we have
// taken over counts as read once at that time.
KeyUsage::Use KeyUsage::Of(const types::KeyView& key, SlotId slot, uint64_t now_ms) const {
  if (const std::optional<Use> known = Find(slot, key.key_prefix(), now_ms)) return *known;
  const uint64_t written_ms = causality::PhysicalMs(key.WrittenAt());
  const uint64_t since_ms = slots_[slot].ours_since_ms;
  if (written_ms >= since_ms || settings_.policy.order == replication::EvictionPolicy::Order::kLrm)
    return Decayed({written_ms, kFirstFrequency}, now_ms);
  return Decayed({since_ms, kFirstFrequency + 1}, now_ms);
}

uint64_t KeyUsage::Worth(const Use& use) const {
  return counts_frequency() ? uint64_t{use.frequency} << 56 | use.ms : use.ms;
}

}  // namespace orrery::commands
