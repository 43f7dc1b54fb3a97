#include "orrery/types/stream_value.h"

#include <algorithm>
#include <utility>

#include "orrery/types/consumer_group.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::types {

StreamValue StreamKey::Export() {
  StreamValue value;
  value.state = State();
  if (const uint64_t length = Length(); transaction().status().ok()) value.entries.reserve(length);
  Ascend({}, [&](StreamId id, std::string_view fields) {
    value.entries.push_back({id, std::string(fields)});
    value.state.last_id = std::max(value.state.last_id, id);
    return true;
  });
  value.state.entries_added = std::max<uint64_t>(value.state.entries_added, value.entries.size());
  // The rows of groups are counted only as a whole. This walk checks that none of them is skipped.
  transaction().ScanShown(prefix_, state_key_, [](std::string_view, const auto&) { return true; });
  for (const std::string& name : GroupNames()) {
    const ConsumerGroup group(this, name);
    if (!group.exists()) continue;  // its row is unreadable
    StreamValue::Group& copy = value.groups[name];
    copy.position = group.cursor().PositionForCopy();
    copy.consumers = group.Consumers();
    copy.pending.reserve(group.PendingCount());
    group.VisitPending({}, [&](const PendingEntry& pending) {
      copy.consumers.try_emplace(pending.consumer, pending.delivered_ms);
      copy.pending.push_back(pending);
      return true;
    });
  }
  return value;
}

void StreamKey::Import(StreamValue value) {
  Create();
  SetState(value.state);
  for (StreamEntry& entry : value.entries) {
    if (transaction().is_overfull()) return;
    transaction().AddValue(EntryKey(prefix_, entry.id), std::move(entry.fields));
  }
  for (const auto& [name, copy] : value.groups) {
    ConsumerGroup group(this, name);
    group.cursor().MoveTo(copy.position);
    for (const auto& [consumer, seen_ms] : copy.consumers) group.SetActivity(consumer, {seen_ms, seen_ms});
    for (const PendingEntry& pending : copy.pending) group.AddPending(pending);
  }
}

}  // namespace orrery::types
