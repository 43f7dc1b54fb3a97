#include "storage/batch/pending_batch.h"

#include <utility>

namespace orrery::storage {
namespace {

// An idle batch keeps at most this much, so that one very large turn does not take up memory forever.
constexpr size_t kEntriesKept = 4096;
constexpr size_t kStringBytesKept = 512;
// The slot, the database and the start of the key's hash.
constexpr size_t kPrefixHeadBytes = 8;

void Recycle(std::string* s) {
  if (s->capacity() > kStringBytesKept) {
    std::string().swap(*s);  // assigning an empty string would keep the memory
  } else {
    s->clear();
  }
}

bool IsBeforeEnd(std::string_view key, std::string_view end) {
  return end.empty() || key < end;
}

}  // namespace

std::string PrefixEnd(std::string_view prefix) {
  std::string end(prefix);
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (!end.empty()) end.back() = static_cast<char>(static_cast<uint8_t>(end.back()) + 1);
  return end;
}

void PendingBatch::Put(Table table, std::string_view key, uint64_t hash, std::string_view value) {
  Change& change = Obtain(table, key, hash);
  change.deleted = false;
  if (change.value.capacity() > kStringBytesKept + 2 * value.size()) {
    std::string(value).swap(change.value);  // frees the memory of a much larger value
  } else {
    change.value.assign(value);
  }
  value_bytes_ += value.size();
}

void PendingBatch::PutOwned(Table table, std::string_view key, uint64_t hash, std::string value) {
  // The reused entry has memory for a small value already.
  if (value.size() <= kStringBytesKept) return Put(table, key, hash, value);
  Change& change = Obtain(table, key, hash);
  change.deleted = false;
  value_bytes_ += value.size();
  change.value = std::move(value);
}

void PendingBatch::Delete(Table table, std::string_view key, uint64_t hash, size_t value_bytes) {
  Change& change = Obtain(table, key, hash);
  change.deleted = true;
  change.deleted_bytes = value_bytes;
  Recycle(&change.value);
}

// The last entry in use fills the hole.
void PendingBatch::Retract(Table table, std::string_view key, uint64_t hash) {
  const uint32_t id = IdOf(table, key, hash);
  const auto last = static_cast<uint32_t>(--used_);
  --Of(table).changes;
  Of(table).order.Erase(*entries_[id]);
  index_.Erase(hash, id);
  Recycle(&entries_[id]->value);
  if (id == last) return;
  std::swap(entries_[id], entries_[last]);
  index_.Erase(entries_[id]->hash, last);
  index_.Insert(entries_[id]->hash, id);
}

inline uint32_t PendingBatch::IdOf(Table table, std::string_view key, uint64_t hash) const {
  return index_.Find(hash,
                     [&](uint32_t id) { return entries_[id]->table == table && entries_[id]->key == key; });
}

PendingBatch::Change& PendingBatch::Obtain(Table table, std::string_view key, uint64_t hash) {
  const uint32_t found = IdOf(table, key, hash);
  PerTable& of = Of(table);
  if (found != HashIndex::kNone) {
    Change& change = *entries_[found];
    if (change.deleted && !of.prefixes.empty()) of.order.Insert(&change);
    return change;
  }

  if (used_ == entries_.size()) entries_.push_back(std::make_unique<Change>());
  Change& change = *entries_[used_];
  change.key.assign(key);
  change.hash = hash;
  change.deleted_bytes = 0;
  change.note = 0;
  change.table = table;
  index_.Insert(hash, static_cast<uint32_t>(used_++));
  ++of.changes;
  if (of.is_ordered) of.order.Insert(&change);
  return change;
}

const PendingBatch::Change* PendingBatch::Find(Table table, std::string_view key, uint64_t hash) const {
  const uint32_t found = IdOf(table, key, hash);
  return found == HashIndex::kNone ? nullptr : entries_[found].get();
}

const ChangeOrder& PendingBatch::InOrder(Table table) const {
  PerTable& of = tables_[static_cast<size_t>(table)];
  if (!of.is_ordered) {
    for (uint32_t id = 0; id < used_; ++id) {
      if (entries_[id]->table == table) of.order.Insert(entries_[id].get());
    }
    of.is_ordered = true;
  }
  return of.order;
}

void PendingBatch::DeletePrefix(Table table, std::string_view prefix, std::string_view end) {
  if (!end.empty() && end == prefix) return;
  std::string until = end.empty() ? PrefixEnd(prefix) : std::string(end);
  PerTable& of = Of(table);
  bool has_changes = false;
  for (auto walk = InOrder(table).From(prefix); walk.change() && IsBeforeEnd(walk.change()->key, until);
       walk.Next()) {
    walk.change()->deleted = has_changes = true;
    Recycle(&walk.change()->value);
  }
  if (has_changes) of.order.EraseRange(prefix, until);
  // Joins all ranges that overlap with the new one.
  std::string begin(prefix);
  auto range = of.prefixes.upper_bound(prefix);
  if (DeletedUntil(table, prefix) != nullptr) begin = (--range)->first;
  for (; range != of.prefixes.end() && IsBeforeEnd(range->first, until); --prefix_count_) {
    if (!until.empty() && IsBeforeEnd(until, range->second)) until = range->second;
    range = of.prefixes.erase(range);
  }
  of.prefixes.emplace_hint(range, std::move(begin), std::move(until));
  ++prefix_count_;
  has_short_prefix_ = has_short_prefix_ || prefix.size() < kPrefixHeadBytes;
  if (!SharesHeadWithAPrefix(table, prefix))
    prefix_heads_.Insert(HashRow(table, prefix.substr(0, kPrefixHeadBytes)),
                         static_cast<uint32_t>(prefix_heads_.size()));
}

// May be true by chance.
bool PendingBatch::SharesHeadWithAPrefix(Table table, std::string_view key) const {
  return has_short_prefix_ || prefix_heads_.Find(HashRow(table, key.substr(0, kPrefixHeadBytes)),
                                                 [](uint32_t) { return true; }) != HashIndex::kNone;
}

const std::string* PendingBatch::DeletedUntil(Table table, std::string_view key) const {
  const Prefixes& prefixes = Of(table).prefixes;
  if (prefixes.empty() || !SharesHeadWithAPrefix(table, key)) return nullptr;
  const auto after = prefixes.upper_bound(key);
  if (after == prefixes.begin()) return nullptr;
  const std::string& end = std::prev(after)->second;
  return IsBeforeEnd(key, end) ? &end : nullptr;
}

void PendingBatch::Clear() {
  for (PerTable& of : tables_) {
    of.changes = 0;
    of.prefixes.clear();
    of.is_ordered = false;
    of.order.Clear();
  }
  if (entries_.size() > kEntriesKept) {
    entries_.clear();
  } else {
    for (size_t i = 0; i < used_; ++i) {
      Recycle(&entries_[i]->key);
      Recycle(&entries_[i]->value);
    }
  }
  used_ = 0;
  value_bytes_ = 0;
  if (std::exchange(prefix_count_, 0) > 0) prefix_heads_.Clear();
  has_short_prefix_ = false;
  index_.Clear();
}

}  // namespace orrery::storage
