#include "storage/resident/entries.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "storage/pending_batch.h"

namespace orrery::storage::resident {
namespace {

// If all entries were used lately, one eviction must not visit them all.
constexpr size_t kSparedMax = 64;

// What is still known of an entry's own key once the entry is gone.
Gap GapLeftBy(const Entry& entry) {
  if (entry.state() == Entry::State::kAbsent || ORRERY_MUTATION("gap-stays-known-after-eviction"))
    return Gap::kEmpty;
  return entry.state() == Entry::State::kPassed ? Gap::kWalked : Gap::kUnknown;
}

bool IsInRange(const Entry& entry, std::string_view prefix, std::string_view end) {
  return entry.key().starts_with(prefix) && (end.empty() || entry.key() < end);
}

void DeleteAllOf(Link* head) {
  for (Link* at = head->next; at != head;) Entry::Delete(static_cast<Entry*>(std::exchange(at, at->next)));
  head->previous = head->next = head;
}

}  // namespace

Entries::~Entries() {
  Clear();
}

void Entries::Clear() {
  DeleteAllOf(&clean_);
  for (std::unique_ptr<OfSlot>& slot : slots_) {
    if (slot != nullptr) DeleteAllOf(&slot->dirty);
    slot.reset();
  }
  table_ = {};
  clean_bytes_ = dirty_bytes_ = 0;
  ++version_;
}

Entries::OfSlot& Entries::Of(SlotId slot) {
  if (slots_[slot] == nullptr) slots_[slot] = std::make_unique<OfSlot>();
  return *slots_[slot];
}

Order& Entries::OrderOf(Table table, SlotId slot) {
  const size_t after_counts = static_cast<size_t>(table) - static_cast<size_t>(Table::kCounts);
  return Of(slot).orders[table == Table::kRows ? 0 : 1 + after_counts];
}

Entry* Entries::Add(Table table, std::string_view key, uint64_t hash, size_t value_bytes) {
  Entry* const entry = Entry::New(table, key, value_bytes);
  table_.Insert(entry, hash);
  entry->MoveToEndOf(&clean_);
  clean_bytes_ += entry->cost();
  return entry;
}

Gap Entries::AddToOrder(Entry* entry) {
  if (entry->is_ordered) return Gap::kUnknown;
  Order& order = OrderOf(entry->table(), SlotOfKey(entry->key()));
  AddToOrder(entry, &order, order.entries.lower_bound(entry->key()));
  return entry->gap;
}

Order::Position Entries::AddToOrder(Entry* entry, Order* order, Order::Position next) {
  entry->gap = order->GapBefore(next);
  entry->is_ordered = true;
  ++version_;
  return order->entries.insert(next, entry);
}

Order::Position Entries::TakeOutOfOrder(Order* order, Order::Position at) {
  Entry* const entry = *at;
  Gap& joined = order->GapBefore(at);
  joined = std::min({joined, GapLeftBy(*entry), entry->gap});
  entry->is_ordered = false;
  ++version_;
  return order->entries.erase(at);
}

Order::Position Entries::DropIfNeedless(Order* order, Order::Position at) {
  Entry* const entry = *at;
  if ((order->GapBefore(at) == Gap::kUnknown) != (entry->gap == Gap::kUnknown)) return std::next(at);
  const Order::Position next = TakeOutOfOrder(order, at);
  if (!entry->is_dirty) Free(entry);
  return next;
}

void Entries::SetValue(Entry* entry, std::string_view value) {
  BytesOf(*entry) -= entry->cost();
  entry->SetValue(value);
  BytesOf(*entry) += entry->cost();
}

void Entries::ClearValue(Entry* entry, Entry::State state) {
  BytesOf(*entry) -= entry->cost();
  entry->ClearValue(state);
  BytesOf(*entry) += entry->cost();
}

bool Entries::MarkDirty(Entry* entry, uint64_t record) {
  OfSlot& slot = Of(SlotOfKey(entry->key()));
  clean_bytes_ -= entry->cost();
  dirty_bytes_ += entry->cost();
  entry->is_dirty = true;
  entry->dirty_since = static_cast<uint32_t>(record);
  entry->MoveToEndOf(&slot.dirty);
  return std::exchange(slot.last_record, record) != record;
}

void Entries::MarkClean(Entry* entry) {
  if (!entry->is_dirty) return;
  dirty_bytes_ -= entry->cost();
  clean_bytes_ += entry->cost();
  entry->is_dirty = false;
  entry->MoveToEndOf(&clean_);
}

void Entries::Free(Entry* entry) {
  BytesOf(*entry) -= entry->cost();
  entry->Leave();
  table_.Erase(entry, HashRow(entry->table(), entry->key()));
  Entry::Delete(entry);
}

void Entries::Forget(Entry* entry) {
  if (entry->is_ordered) {
    Order& order = OrderOf(entry->table(), SlotOfKey(entry->key()));
    TakeOutOfOrder(&order, order.entries.lower_bound(entry->key()));
  }
  Free(entry);
}

std::optional<std::vector<std::string>> Entries::AllKeysOf(Table table, std::string_view prefix,
                                                           std::string_view end, size_t keys_max) {
  Order& order = OrderOf(table, SlotOfKey(prefix));
  Order::Position at = order.entries.lower_bound(prefix);
  if (order.GapBefore(at) != Gap::kEmpty) return std::nullopt;
  std::vector<std::string> keys;
  for (; at != order.entries.end() && IsInRange(**at, prefix, end); ++at) {
    if ((*at)->gap != Gap::kEmpty || keys.size() == keys_max) return std::nullopt;
    keys.emplace_back((*at)->key());
  }
  return keys;
}

// Entries that are in no order have no value, so they stay true.
void Entries::ForgetRange(Table table, std::string_view prefix, std::string_view end,
                          ScanProgress* progress) {
  Order& order = OrderOf(table, SlotOfKey(prefix));
  const Order::Position first = order.entries.lower_bound(prefix);
  Gap& before = order.GapBefore(first);
  Gap after = before;
  Order::Position last = first;
  for (; last != order.entries.end() && IsInRange(**last, prefix, end); ++last) {
    after = (*last)->gap;
    Free(*last);
    progress->CountRow();
  }
  before = std::min(before, after);
  order.entries.erase(first, last);
  ++version_;
}

bool Entries::IsPinned(const Entry* entry) const {
  return std::ranges::any_of(pins_, [entry](Entry* const* pin) { return *pin == entry; });
}

void Entries::MakeRoom(size_t clean_bytes_max) {
  size_t spared = 0;
  for (size_t pinned = 0; clean_bytes_ > clean_bytes_max && pinned <= 2 * pins_.size();) {
    auto* const oldest = static_cast<Entry*>(clean_.next);
    if (oldest->is_used && ++spared < kSparedMax) {
      oldest->is_used = false;
      oldest->MoveToEndOf(&clean_);
    } else if (IsPinned(oldest)) {
      ++pinned;
      oldest->MoveToEndOf(&clean_);
    } else {
      ORRERY_MARK("resident entry evicted");
      Forget(oldest);
      spared = 0;
    }
  }
}

}  // namespace orrery::storage::resident
