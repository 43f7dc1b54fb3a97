#include "simulation/derived.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <vector>

#include "orrery/base/codec.h"
#include "orrery/storage/logical_bytes.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/transaction.h"
#include "orrery/types/counted_index.h"
#include "orrery/types/derived_index.h"
#include "orrery/types/key_summary.h"
#include "storage/memory_database.h"
#include "types/values/streams/pending_index.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::simulation {
namespace {

using storage::RowStore;
using storage::Table;

std::map<std::string, std::string> Entries(const RowStore& store, Table table, std::string_view prefix) {
  std::map<std::string, std::string> entries;
  for (auto cursor = store.Scan(table, prefix); cursor->Valid(); cursor->Next()) {
    entries.emplace(cursor->key(), cursor->value());
  }
  return entries;
}

// nullopt if it cannot be read.
std::optional<types::KeySummary> SummaryOf(const RowStore& store, SlotId slot,
                                           const std::string& key_prefix) {
  types::KeySummary summary;
  const auto bytes = store.View(Table::kIndex, storage::WithSlot(slot, key_prefix));
  if (!bytes.ok() || (*bytes && !types::DecodeSummary(**bytes, &summary).ok())) return std::nullopt;
  return summary;
}

// The newest timestamp and the bound of stream IDs may be inexact, depending on which cells came and went.
// Everything else must follow exactly from the rows.
bool Agree(const types::KeySummary& kept, const types::KeySummary& computed) {
  if (kept.has_head != computed.has_head || kept.has_string != computed.has_string) return false;
  if (kept.stream_id_bound < computed.stream_id_bound) return false;
  for (size_t i = 0; i < kept.tags.size(); ++i) {
    const types::TagSummary &a = kept.tags[i], &b = computed.tags[i];
    if (a.elements != b.elements || a.rows != b.rows || a.digest != b.digest || a.entries != b.entries)
      return false;
    if (a.newest_is_exact && b.newest_is_exact && a.newest != b.newest) return false;
  }
  return true;
}

// The keys of a counted index in their order, whatever its shape. REQUIRES: no other code changes the store
// meanwhile.
std::vector<std::string> CountedOrder(const RowStore& store, SlotId slot, std::string_view prefix) {
  storage::Transaction::Context context;
  context.slot = slot;
  storage::Transaction transaction(store, context);
  types::CountedIndexReader index(&transaction, prefix);
  std::vector<std::string> order;
  index.Ascend(0, [&](std::string_view entry) {
    order.emplace_back(entry);
    return true;
  });
  return order;
}

bool AgreeOnPendingEntries(const RowStore& kept, const RowStore& computed, SlotId slot,
                           const std::string& key_prefix) {
  const std::string stream =
      storage::WithSlot(slot, key_prefix) + static_cast<char>(storage::RowTag::kStream);
  const std::string of_owners = types::PartPrefix(stream, types::StreamPart::kPending);
  const auto owners = Entries(kept, Table::kIndex, of_owners);
  if (owners != Entries(computed, Table::kIndex, of_owners)) return false;
  if (owners.empty())
    return Entries(kept, Table::kIndex, types::PartPrefix(stream, types::StreamPart::kOwnedIds)).empty();
  return std::ranges::all_of(owners | std::views::keys, [&](std::string_view owner) {
    Decoder in(owner.substr(of_owners.size()));
    in.GetBytes();  // the group
    const std::string_view consumer = in.GetRaw(in.remaining());
    owner.remove_prefix(storage::kSlotPrefixBytes);
    owner.remove_suffix(consumer.size());
    const std::string ids = types::OwnedIdsPrefix(owner, consumer);
    return CountedOrder(kept, slot, ids) == CountedOrder(computed, slot, ids);
  });
}

}  // namespace

std::optional<uint64_t> LogicalBytesOf(const RowStore& store, SlotId slot) {
  uint64_t sum = 0;
  const auto cursor = store.Scan(Table::kRows, storage::SlotPrefix(slot));
  for (causality::Row row; cursor->Valid(); cursor->Next()) {
    if (!causality::DecodeRow(cursor->value(), &row)) return std::nullopt;
    sum += storage::LogicalBytes(cursor->key().substr(storage::kSlotPrefixBytes), row);
  }
  return cursor->status().ok() ? std::optional(sum) : std::nullopt;
}

std::string DerivedDifference(const RowStore& store, SlotId slot) {
  const std::string of_slot = storage::SlotPrefix(slot);
  auto all = store.Scan(Table::kRows, of_slot);
  while (all->Valid()) all->Next();
  if (!all->status().ok()) return {};  // damaged, but not reported yet
  storage::MemoryDatabase disk;
  const auto computed = disk.OpenShard();
  std::set<std::string> keys;
  for (const auto& [key, value] : Entries(store, Table::kRows, of_slot)) {
    computed->Put(Table::kRows, key, value);
    const auto parts = storage::SplitRowKey(std::string_view(key).substr(storage::kSlotPrefixBytes));
    if (parts) keys.emplace(parts->key_prefix);
  }
  if (!types::DerivedIndex().Rebuild(slot, computed.get()).ok()) return {};  // damaged, but not reported yet
  if (Entries(store, Table::kExpiry, of_slot) != Entries(*computed, Table::kExpiry, of_slot))
    return "has wrong expiry times";
  const types::KeyCounts counts = types::CountKeys(slot, 0, store),
                         wanted = types::CountKeys(slot, 0, *computed);
  if (counts.keys != wanted.keys || counts.expires != wanted.expires) {
    return "counts " + std::to_string(counts.keys) + " keys, of which " + std::to_string(counts.expires) +
           " expire, but has " + std::to_string(wanted.keys) + ", of which " + std::to_string(wanted.expires);
  }
  for (const std::string& key : keys) {
    const auto kept = SummaryOf(store, slot, key), wanted_summary = SummaryOf(*computed, slot, key);
    if (kept && wanted_summary && !Agree(*kept, *wanted_summary)) return "has a wrong summary of a key";
    for (const auto tag : {storage::RowTag::kZset, storage::RowTag::kList}) {
      const std::string tree = key + static_cast<char>(tag);
      if (CountedOrder(store, slot, tree) != CountedOrder(*computed, slot, tree))
        return "has a wrong index of a sorted set or a list";
    }
    if (!AgreeOnPendingEntries(store, *computed, slot, key)) return "has a wrong index of pending entries";
  }
  return {};
}

}  // namespace orrery::simulation
