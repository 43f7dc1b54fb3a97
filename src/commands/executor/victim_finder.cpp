#include "orrery/commands/victim_finder.h"

#include <utility>

#include "commands/handlers/keys/eviction.h"
#include "orrery/base/marks.h"
#include "orrery/storage/logical_bytes.h"
#include "orrery/storage/row_key.h"

namespace orrery::commands {
namespace {

using replication::Victim;
using Order = replication::EvictionPolicy::Order;

// Of Table::kRows, from `from` on. Returns where the next walk begins, or nothing after the last key.
template <typename Visit>
std::string WalkAllKeys(const storage::RowStore& store, SlotId slot, std::string from, size_t count,
                        const Visit& visit) {
  auto cursor = store.Scan(storage::Table::kRows, storage::SlotPrefix(slot), from);
  for (; cursor->Valid(); --count) {
    if (count == 0) return std::string(cursor->key());
    const std::string_view row_key = cursor->key().substr(storage::kSlotPrefixBytes);
    const auto parts = storage::SplitRowKey(row_key);
    if (!parts || storage::IsHiddenRow(row_key)) {
      cursor->Next();
      continue;
    }
    Victim victim{.slot = slot, .key_prefix = std::string(parts->key_prefix)};
    cursor->Next();
    if (cursor->Valid() && cursor->key().substr(storage::kSlotPrefixBytes).starts_with(victim.key_prefix)) {
      from = storage::WithSlot(slot, storage::AfterKey(victim.key_prefix));
      cursor = store.Scan(storage::Table::kRows, storage::SlotPrefix(slot), from);
    }
    visit(std::move(victim), uint64_t{0});
  }
  return {};
}

// The same for Table::kExpiry.
template <typename Visit>
std::string WalkVolatileKeys(const storage::RowStore& store, SlotId slot, const std::string& from,
                             size_t count, const Visit& visit) {
  size_t others_left = 256;  // entries of hash fields and chunks
  for (auto cursor = store.Scan(storage::Table::kExpiry, storage::SlotPrefix(slot), from); cursor->Valid();
       cursor->Next()) {
    if (count == 0 || others_left == 0) return std::string(cursor->key());
    const auto entry = storage::ParseExpiryKey(cursor->key());
    const auto parts = entry ? storage::SplitRowKey(entry->row_key) : std::nullopt;
    const bool is_key =
        parts && (parts->tag == storage::RowTag::kString || parts->tag == storage::RowTag::kHead);
    if (is_key) visit(Victim{.slot = slot, .key_prefix = std::string(parts->key_prefix)}, entry->deadline_ms);
    --(is_key ? count : others_left);
  }
  return {};
}

}  // namespace

void VictimFinder::Configure(const replication::EvictionSettings& settings) {
  if (settings.policy != policy())
    next_ = std::vector<std::string>(settings.policy.evicts() ? kSlotCount : 0);
  usage_.Configure(settings);
  executor_.NoteUseIn(settings.policy.evicts() ? &usage_ : nullptr);
}

void VictimFinder::Sample(storage::Transaction* transaction, size_t count, std::vector<Victim>* victims) {
  const SlotId slot = transaction->context().slot;
  // No cursor may be open while Rank reads.
  const size_t first = victims->size();
  const auto add = [victims](Victim victim, uint64_t deadline_ms) {
    victim.worth = deadline_ms;
    victims->push_back(std::move(victim));
  };
  const storage::RowStore& store = transaction->store_before();
  std::string& next = next_[slot];
  // The earliest deadlines come first, so only a second visit in a row goes on.
  const bool begins_again =
      policy().order == Order::kTtl && (victims->empty() || victims->back().slot != slot);
  if (begins_again) next.clear();
  next = policy().is_volatile ? WalkVolatileKeys(store, slot, next, count, add)
                              : WalkAllKeys(store, slot, std::move(next), count, add);
  if (begins_again && victims->size() == first && !next.empty() &&
      !ORRERY_MUTATION("field-deadlines-hide-victims")) {
    std::string& searched = searched_[slot];
    next = WalkVolatileKeys(store, slot, std::max(next, searched), count, add);
    if (victims->size() == first) searched = next;
  }
  for (size_t i = first; i < victims->size(); ++i) Rank(transaction, &(*victims)[i]);
}

// Until now, the victim's worth is its deadline.
void VictimFinder::Rank(storage::Transaction* transaction, Victim* victim) {
  std::optional<KeyUsage::Use> use = usage_.Find(victim->slot, victim->key_prefix, transaction->wall_ms());
  victim->used_ms = use ? use->ms : 0;
  if (policy().order == Order::kTtl) return;
  if (policy().order == Order::kRandom) {
    victim->worth = chance_.Next();
    return;
  }
  if (!use) {
    const auto key = KeyOfPrefix(transaction, victim->key_prefix);
    use = key ? usage_.Of(*key, victim->slot, transaction->wall_ms()) : KeyUsage::Use();
  }
  victim->worth = usage_.Worth(*use);
}

void VictimFinder::Weigh(storage::Transaction* transaction, Victim* victim) const {
  const auto key = KeyOfPrefix(transaction, victim->key_prefix);
  if (!key) return;
  const std::string row_key = victim->key_prefix + static_cast<char>(storage::RowTag::kString);
  const causality::Row& row = transaction->Get(row_key);
  const bool is_collection = key->type() > types::KeyType::kString;
  victim->bytes =
      is_collection || row.HasChunkedValue() ? key->StoredBytes() : storage::LogicalBytes(row_key, row);
  if (is_collection) victim->elements = key->Elements();
}

std::string VictimFinder::ArgumentFor(const Victim& victim) const {
  return EncodeVictim(victim, policy().is_volatile);
}

}  // namespace orrery::commands
