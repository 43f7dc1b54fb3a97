#include "storage/resident/entries.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/base/prefetch.h"
#include "storage/batch/pending_batch.h"

namespace orrery::storage::resident {
namespace {

constexpr size_t kLargeEntryBytes = size_t{1} << 20;

// If all entries were used lately, one eviction must not visit them all.
constexpr size_t kSparedMax = 64;

// What is still known of an entry's own key once the entry is gone.
Gap GapLeftBy(const Entry& entry) {
  if (entry.state() == Entry::State::kAbsent || ORRERY_MUTATION("gap-stays-known-after-eviction"))
    return Gap::kEmpty;
  return entry.state() == Entry::State::kPassed ? Gap::kWalked : Gap::kUnknown;
}

bool IsLate(const Entry& entry) {
  return !entry.is_ordered && entry.state() == Entry::State::kPresent;
}

// Whether the range has most of the tree's entries. Takes time for the smaller part.
bool IsMostOf(Order::Tree* tree, Order::Position first, Order::Position last) {
  for (auto inside = first, outside = tree->begin(); inside != last; ++inside, ++outside) {
    if (outside == first) outside = last;
    if (outside == tree->end()) return true;
  }
  return false;
}

void DeleteAllOf(Link* head) {
  for (Link* at = head->next; at != head;) Entry::Delete(static_cast<Entry*>(std::exchange(at, at->next)));
  head->previous = head->next = head;
}

}  // namespace

bool Order::StepTo(const Wanted& wanted) {
  Position& at = last_used;
  const ByKey less;
  if (at != entries.end() && less(*at, wanted)) return ++at == entries.end() || !less(*at, wanted);
  const auto follows_smaller = [&] { return at == entries.begin() || less(*std::prev(at), wanted); };
  if (follows_smaller()) return true;
  --at;
  return follows_smaller();
}

Order::Position Order::Seek(std::string_view key) {
  Position& at = last_used;
  const Wanted wanted{RankOf(table, key), key};
  if (!StepTo(wanted)) {
    at = entries.lower_bound(wanted);
    if (at != entries.begin()) PrefetchBytes(*std::prev(at), 2 * kCacheLineBytes);
    if (at != entries.end()) PrefetchBytes(*at, 2 * kCacheLineBytes);
  }
  return at = CheckedLowerBound(&entries, wanted, at);
}

Entries::~Entries() {
  Clear();
}

void Entries::Clear() {
  FreeDoomed(SIZE_MAX);
  DeleteAllOf(&clean_);
  for (Link& dirty : dirty_) DeleteAllOf(&dirty);
  std::ranges::fill(orders_, nullptr);
  std::ranges::fill(late_, 0);
  table_ = {};
  dirty_slots_ = {};
  complete_ = {};
  viewed_ = nullptr;
  clean_bytes_ = dirty_bytes_ = 0;
  ++version_;
}

Order& Entries::OrderOf(Table table, SlotId slot) {
  if (late_[slot] > 0) OrderLateEntries(slot);
  return OrderWithoutLateEntries(table, slot);
}

Order& Entries::OrderWithoutLateEntries(Table table, SlotId slot) {
  std::unique_ptr<Orders>& orders = orders_[slot];
  if (orders == nullptr) {
    orders = std::make_unique<Orders>();
    for (const Table each : kResidentTables) (*orders)[NumberOf(each)].table = each;
  }
  return (*orders)[NumberOf(table)];
}

void Entries::NoteLate(const Entry& entry) {
  uint8_t& late = late_[LeadingSlot(entry.key())];
  late = std::max<uint8_t>(late, 1);
}

void Entries::OrderLateEntries(SlotId slot) {
  const Link* const head = &dirty_[slot];
  Link* at = head->previous;
  for (int left = std::exchange(late_[slot], 0); left > 0 && at != head; --left, at = at->previous)
    OrderIfLate(static_cast<Entry*>(at));
}

void Entries::OrderIfLate(Entry* entry) {
  if (!IsLate(*entry)) return;
  Order& order = OrderWithoutLateEntries(entry->table(), LeadingSlot(entry->key()));
  AddToOrder(entry, &order, order.Seek(entry->key()));
}

void Entries::NoteEmpty(Table table, SlotId slot) {
  if (OrderOf(table, slot).entries.empty()) NoteComplete(table, slot);
}

void Entries::NoteComplete(Table table, SlotId slot) {
  Order& order = OrderOf(table, slot);
  order.first_gap = Gap::kEmpty;
  for (auto at = order.entries.begin(); at != order.entries.end();) {
    (*at)->gap = Gap::kEmpty;
    if ((*at)->state() == Entry::State::kPresent) {
      ++at;
    } else {
      ClearValue(*at, Entry::State::kAbsent);
      at = DropIfNeedless(&order, at);
    }
  }
  complete_[NumberOf(table)].Add(slot);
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
  Order& order = OrderOf(entry->table(), LeadingSlot(entry->key()));
  AddToOrder(entry, &order, order.Seek(entry->key()));
  return entry->gap;
}

Order::Position Entries::AddToOrder(Entry* entry, Order* order, Order::Position next) {
  entry->gap = IsComplete(entry->table(), LeadingSlot(entry->key())) ? Gap::kEmpty : order->GapBefore(next);
  entry->is_ordered = true;
  ++version_;
  return order->last_used = order->entries.insert(next, RankedEntry(entry));
}

Order::Position Entries::TakeOutOfOrder(Order* order, Order::Position at) {
  Entry* const entry = *at;
  Gap& joined = order->GapBefore(at);
  joined = std::min({joined, GapLeftBy(*entry), entry->gap});
  if (joined != Gap::kEmpty) complete_[NumberOf(entry->table())].Remove(LeadingSlot(entry->key()));
  entry->is_ordered = false;
  ++version_;
  return order->last_used = order->entries.erase(at);
}

Order::Position Entries::DropIfNeedless(Order* order, Order::Position at) {
  Entry* const entry = *at;
  if ((order->GapBefore(at) == Gap::kUnknown) != (entry->gap == Gap::kUnknown)) return std::next(at);
  const Order::Position next = TakeOutOfOrder(order, at);
  if (!entry->is_dirty) Free(entry);
  return next;
}

// Only a complete order has late entries, and it stays complete without an absent key.
void Entries::DropIfNeedless(const Entry& entry) {
  Order& order = OrderWithoutLateEntries(entry.table(), LeadingSlot(entry.key()));
  const Order::Position before = order.last_used;
  const Order::Position at = order.Seek(entry.key());
  if (at == before || std::next(at) == before) PrefetchNextOfQueue(order, at, /*is_at_front=*/at == before);
  DropIfNeedless(&order, at);
}

// Neighbors that go one after the other are the end of a queue. That has long left the processor's cache.
void Entries::PrefetchNextOfQueue(const Order& order, Order::Position gone, bool is_at_front) const {
  Order::Tree::const_iterator at = gone;
  const auto step = [&] {
    if (!is_at_front && at == order.entries.begin()) return false;
    return (is_at_front ? ++at : --at) != order.entries.end();
  };
  if (!step()) return;
  PrefetchForRetiring(**at);
  if (step()) PrefetchBytes(*at, 4 * kCacheLineBytes);
}

void Entries::SetValue(Entry* entry, std::string_view value) {
  BytesOf(*entry) -= entry->cost();
  entry->SetValue(value);
  if (entry->key().size() + value.size() >= kLargeEntryBytes) had_large_.Add(LeadingSlot(entry->key()));
  BytesOf(*entry) += entry->cost();
}

void Entries::ClearValue(Entry* entry, Entry::State state) {
  if (state == Entry::State::kUnknown) had_large_.Add(LeadingSlot(entry->key()));
  BytesOf(*entry) -= entry->cost();
  entry->ClearValue(state);
  BytesOf(*entry) += entry->cost();
}

void Entries::MarkDirty(Entry* entry, uint64_t record) {
  const SlotId slot = LeadingSlot(entry->key());
  if (late_[slot] == UINT8_MAX) OrderLateEntries(slot);
  if (late_[slot] > 0) ++late_[slot];
  clean_bytes_ -= entry->cost();
  dirty_bytes_ += entry->cost();
  entry->is_dirty = true;
  entry->dirty_since = static_cast<uint32_t>(record);
  entry->MoveToEndOf(&dirty_[slot]);
  dirty_slots_.Add(slot);
}

void Entries::MarkClean(Entry* entry) {
  if (!entry->is_dirty) return;
  const SlotId slot = LeadingSlot(entry->key());
  // Without late entries, this may be one that Forget has just taken out of its order.
  if (late_[slot] > 0 && !ORRERY_MUTATION("late-entry-never-ordered")) OrderIfLate(entry);
  if (entry->next == entry->previous) dirty_slots_.Remove(slot);
  dirty_bytes_ -= entry->cost();
  clean_bytes_ += entry->cost();
  entry->is_dirty = false;
  entry->MoveToEndOf(&clean_);
}

size_t Entries::CollectDirty(SlotId slot, const Due& due, std::vector<Entry*>* found) {
  found->clear();
  if (!dirty_slots_.Has(slot)) return 0;
  const Link* const head = &dirty_[slot];
  size_t count = 0;
  for (Link* at = head->next; at != head && count < due.count_max;) {
    auto* const entry = static_cast<Entry*>(std::exchange(at, at->next));
    if (!due.IsOldEnough(entry->dirty_since)) break;
    count += std::min(WeightOf(*entry), due.count_max - count);
    if (has_doomed() && !ORRERY_MUTATION("doomed-entry-checkpointed") && RetireIfDoomed(entry)) continue;
    PrefetchBytes(entry, 4 * kCacheLineBytes);
    if (due.Covers(entry->table())) found->push_back(entry);
  }
  std::ranges::sort(*found, {}, [](const Entry* entry) { return std::pair(entry->table(), entry->key()); });
  return count;
}

void Entries::PrefetchForChanging(Table table, std::string_view key, uint64_t hash) const {
  const SlotId slot = LeadingSlot(key);
  const Entry* const entry = table_.Find(table, key, hash);
  PrefetchBytes(dirty_[slot].previous, sizeof(Link));
  if (entry == nullptr) return;
  PrefetchBytes(entry->previous, sizeof(Link));
  PrefetchBytes(entry->next, sizeof(Link));
  if (entry->is_ordered) PrefetchBytes(&(*orders_[slot])[NumberOf(table)], sizeof(Order));
}

// The nearer a slot is, the more links of its list have arrived.
void Entries::PrefetchDirtyAfter(size_t slot) const {
  constexpr int kSlotsAhead = 5;
  for (int arrived = kSlotsAhead - 1; arrived >= 0; --arrived) {
    slot = dirty_slots_.FirstFrom(slot + 1);
    if (slot == kSlotCount) return;
    const Link* link = &dirty_[slot];
    for (int i = 0; i < arrived; ++i) link = link->next;
    PrefetchBytes(link, sizeof(Entry));
    if (arrived == 1 && late_[slot] > 0) PrefetchBytes(orders_[slot].get(), sizeof(Orders));
  }
}

// Takes the entry out of the table and its list. Its memory then counts as clean.
void Entries::Retire(Entry* entry) {
  if (entry == viewed_) viewed_ = nullptr;
  MarkClean(entry);
  entry->Leave();
  entry->is_ordered = false;
  table_.Erase(entry, HashEntry(entry->table(), entry->key()));
}

void Entries::PrefetchForRetiring(const Entry& entry) const {
  table_.PrefetchBucket(HashEntry(entry.table(), entry.key()));
  PrefetchBytes(entry.previous, sizeof(Link));
  PrefetchBytes(entry.next, sizeof(Link));
}

bool Entries::RetireIfDoomed(Entry* entry) {
  const SlotId slot = LeadingSlot(entry->key());
  if (!entry->is_ordered || !may_have_doomed_.Has(slot)) return false;
  Order& order = OrderOf(entry->table(), slot);
  const Order::Position at = order.Seek(entry->key());
  if (at != order.entries.end() && *at == entry) return false;
  ORRERY_MARK("doomed entry met before it was freed");
  Retire(entry);
  return true;
}

void Entries::Free(Entry* entry) {
  Retire(entry);
  clean_bytes_ -= entry->cost();
  Entry::Delete(entry);
}

void Entries::Forget(Entry* entry) {
  if (IsLate(*entry)) OrderLateEntries(LeadingSlot(entry->key()));
  if (entry->is_ordered) {
    Order& order = OrderOf(entry->table(), LeadingSlot(entry->key()));
    TakeOutOfOrder(&order, order.Seek(entry->key()));
  }
  Free(entry);
}

std::optional<PackedStrings> Entries::AllKeysOf(Table table, std::string_view prefix, std::string_view end,
                                                size_t keys_max) {
  Order& order = OrderOf(table, LeadingSlot(prefix));
  Order::Position at = order.Seek(prefix);
  if (order.GapBefore(at) != Gap::kEmpty) return std::nullopt;
  PackedStrings keys;
  for (; at != order.entries.end() && IsInRange(**at, prefix, end); ++at) {
    if ((*at)->gap != Gap::kEmpty || keys.size() == keys_max) return std::nullopt;
    keys.Append((*at)->key());
  }
  return keys;
}

// Entries that are in no order have no value, so they stay true. This touches hardly any entry.
void Entries::ForgetRange(Table table, std::string_view prefix, std::string_view end, size_t freed_max) {
  const std::string after = PrefixEnd(prefix);
  const std::string_view until = end.empty() ? after : std::clamp<std::string_view>(end, prefix, after);
  Order& order = OrderOf(table, LeadingSlot(prefix));
  const Order::Position first = order.Seek(prefix);
  const Order::Position last =
      LeadingSlot(until) == LeadingSlot(prefix) ? order.Seek(until) : order.entries.end();
  order.GapBefore(first) = std::min(order.GapBefore(first), order.GapBefore(last));
  ++version_;
  viewed_ = nullptr;
  const size_t size_before = order.entries.size();
  if (size_before / 2 > freed_max && IsMostOf(&order.entries, first, last)) {
    DoomWithTree(&order, first, last);
  } else {
    std::copy(first, last, std::back_inserter(doomed_));
    order.last_used = order.entries.erase(first, last);
    if (const size_t count = size_before - order.entries.size(); count <= freed_max) return FreeDoomed(count);
  }
  may_have_doomed_.Add(LeadingSlot(prefix));
}

// Takes no time for the entries in the range, because the others move to a new tree.
void Entries::DoomWithTree(Order* order, Order::Position first, Order::Position last) {
  Order::Tree& tree = order->entries;
  Order::Tree kept(tree.begin(), first);
  const auto before = static_cast<std::ptrdiff_t>(kept.size());
  kept.insert(last, tree.end());
  tree.erase(last, tree.end());
  tree.erase(tree.begin(), std::next(tree.begin(), before));
  doomed_trees_.push_back(std::exchange(tree, std::move(kept)));
  order->last_used = tree.end();
  RefillDoomed();
}

void Entries::RefillDoomed() {
  constexpr size_t kAtOnce = 256;
  if (doomed_trees_.empty()) return;
  Order::Tree& tree = doomed_trees_.back();
  const auto first = std::prev(tree.end(), static_cast<std::ptrdiff_t>(std::min(kAtOnce, tree.size())));
  std::copy(first, tree.end(), std::back_inserter(doomed_));
  tree.erase(first, tree.end());
  if (tree.empty()) doomed_trees_.pop_back();
}

// The newest come first.
void Entries::FreeDoomed(size_t count_max) {
  constexpr size_t kAhead = 6;
  for (; count_max > 0 && has_doomed(); --count_max) {
    if (doomed_.size() > 2 * kAhead) PrefetchBytes(doomed_[doomed_.size() - 2 * kAhead], 2 * kCacheLineBytes);
    if (doomed_.size() > kAhead) PrefetchForRetiring(*doomed_[doomed_.size() - kAhead]);
    Entry* const entry = doomed_.back();
    doomed_.pop_back();
    if (entry->is_ordered) Retire(entry);
    clean_bytes_ -= entry->cost();
    Entry::Delete(entry);
    if (doomed_.empty()) RefillDoomed();
    if (!has_doomed()) may_have_doomed_ = {};
  }
}

bool Entries::IsPinned(const Entry* entry) const {
  return std::ranges::any_of(pins_, [entry](Entry* const* pin) { return *pin == entry; });
}

void Entries::MakeRoom(size_t bytes_max) {
  while (bytes() > bytes_max && has_doomed()) FreeDoomed(1);
  size_t spared = 0;
  for (size_t pinned = 0; bytes() > bytes_max && clean_bytes_ > 0 && pinned <= 2 * pins_.size();) {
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
      ++evictions_;
      spared = 0;
    }
  }
}

}  // namespace orrery::storage::resident
