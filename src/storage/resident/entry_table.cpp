#include "storage/resident/entry_table.h"

#include <algorithm>
#include <utility>

#include "orrery/base/prefetch.h"
#include "orrery/base/short_bytes.h"

namespace orrery::storage::resident {

void EntryTable::Part::Place(const Bucket& bucket) {
  size_t at = First(bucket.hash);
  while (buckets[at].entry != nullptr) at = After(at);
  buckets[at] = bucket;
}

void EntryTable::Part::Resize(size_t count) {
  for (const Bucket& bucket : std::exchange(buckets, std::vector<Bucket>(count))) {
    if (bucket.entry != nullptr) Place(bucket);
  }
}

Entry* EntryTable::Find(Table table, std::string_view key, uint64_t hash) const {
  const Part& part = PartOf(hash);
  if (part.size == 0) return nullptr;
  for (size_t at = part.First(hash); part.buckets[at].entry != nullptr; at = part.After(at)) {
    Entry* const entry = part.buckets[at].entry;
    if (part.buckets[at].hash == hash && EqualBytes(entry->key(), key) && entry->table() == table)
      return entry;
  }
  return nullptr;
}

void EntryTable::Insert(Entry* entry, uint64_t hash) {
  Part& part = PartOf(hash);
  if (4 * ++part.size > 3 * part.buckets.size())
    part.Resize(std::max(FirstSize(hash), 2 * part.buckets.size()));
  part.Place({hash, entry});
  ++size_;
}

// Moves later buckets back, so that no search ends early at the free one.
void EntryTable::Erase(const Entry* entry, uint64_t hash) {
  Part& part = PartOf(hash);
  size_t free = part.First(hash);
  while (part.buckets[free].entry != entry) free = part.After(free);
  for (size_t at = part.After(free); part.buckets[at].entry != nullptr; at = part.After(at)) {
    if (part.Distance(part.First(part.buckets[at].hash), at) < part.Distance(free, at)) continue;
    part.buckets[free] = part.buckets[at];
    free = at;
  }
  part.buckets[free] = {};
  --size_;
  if (8 * --part.size < part.buckets.size() && part.buckets.size() > FirstSize(hash))
    part.Resize(part.buckets.size() / 2);
}

// A search for a missing key often runs into the next cache line.
void EntryTable::PrefetchBucket(uint64_t hash) const {
  const Part& part = PartOf(hash);
  if (part.size > 0) PrefetchBytes(&part.buckets[part.First(hash)], 2 * kCacheLineBytes);
}

void EntryTable::PrefetchEntry(uint64_t hash) const {
  const Part& part = PartOf(hash);
  if (part.size == 0) return;
  size_t at = part.First(hash);
  while (part.buckets[at].entry != nullptr && part.buckets[at].hash != hash) at = part.After(at);
  PrefetchBytes(part.buckets[at].entry, 3 * kCacheLineBytes);
}

}  // namespace orrery::storage::resident
