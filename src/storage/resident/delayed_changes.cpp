#include "storage/resident/delayed_changes.h"

namespace orrery::storage::resident {

void DelayedChanges::Add(const Change& change) {
  const uint64_t hash = HashEntry(kTable, change.key);
  if (change.key.size() + change.value.size() > kBytesMax) {
    Apply();
    return apply_(change, hash);
  }
  entries_.table().PrefetchBucket(hash);
  entries_.PrefetchDirtyList(LeadingSlot(change.key));
  entries_.PrefetchFindOrder(LeadingSlot(change.key));
  changes_[size()] = {change.kind, hash};
  keys_and_values_.Append(change.key);
  keys_and_values_.Append(change.value);
  if (size() == kChangesMax) Apply();
}

void DelayedChanges::Apply() {
  for (size_t i = 0; i < size(); ++i) entries_.table().PrefetchEntry(changes_[i].hash);
  for (size_t i = 0; i < size(); ++i) entries_.PrefetchForChanging(kTable, KeyOf(i), changes_[i].hash);
  for (size_t i = 0; i < size(); ++i)
    apply_({changes_[i].kind, kTable, KeyOf(i), ValueOf(i)}, changes_[i].hash);
  Drop();
}

}  // namespace orrery::storage::resident
