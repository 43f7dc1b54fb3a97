#include "commands/handlers/streams/stream_references.h"

#include <algorithm>
#include <string>
#include <utility>

#include "commands/handlers/streams/stream_support.h"

namespace orrery::commands {

bool ParseReferencePolicy(std::string_view word, std::optional<ReferencePolicy>* policy) {
  if (policy->has_value()) return false;
  if (Is(word, "keepref")) *policy = ReferencePolicy::kKeep;
  if (Is(word, "delref")) *policy = ReferencePolicy::kDelete;
  if (Is(word, "acked")) *policy = ReferencePolicy::kAcked;
  return policy->has_value();
}

// Most calls of XADD trim nothing, and a stream may have many groups.
void StreamReferences::OpenGroups() {
  if (std::exchange(has_opened_groups_, true) || policy_ == ReferencePolicy::kKeep) return;
  for (const std::string& name : stream_.GroupNames()) {
    if (!groups_.emplace_back(&stream_, name).exists()) {  // its row is unreadable
      groups_.pop_back();
      continue;
    }
    const StreamId delivered = groups_.back().cursor().position().last_delivered;
    if (policy_ == ReferencePolicy::kAcked) last_removable_ = std::min(last_removable_, delivered);
  }
}

bool StreamReferences::Release(StreamId id) {
  OpenGroups();
  if (policy_ == ReferencePolicy::kDelete) {
    for (ConsumerGroup& group : groups_) group.Acknowledge(id);
    return true;
  }
  // After a partition, an entry below the last delivered ID may still be due.
  const auto needs_it = [&](const ConsumerGroup& group) {
    return group.FindPending(id) || group.cursor().IsDue(id);
  };
  return id <= last_removable_ && std::ranges::none_of(groups_, needs_it);
}

std::vector<StreamId> StreamReferences::NextToTrim(StreamId after, const types::TrimRule& rule) const {
  constexpr size_t kIdsPerScan = 32;
  std::vector<StreamId> ids;
  stream_.Ascend(StreamRange::After(after), [&](StreamId id, std::string_view) {
    if (id > last_removable_ || (rule.min_id && id >= *rule.min_id)) return false;
    ids.push_back(id);
    return ids.size() < kIdsPerScan;
  });
  return ids;
}

uint64_t StreamReferences::Trim(const types::TrimRule& rule) {
  if (policy_ == ReferencePolicy::kKeep) return stream_.Trim(rule);
  const uint64_t most = std::min(rule.limit, std::max(stream_.Length(), rule.keep) - rule.keep);
  uint64_t removed = 0;
  for (StreamId after; removed < most;) {
    const std::vector<StreamId> ids = NextToTrim(after, rule);
    if (ids.empty()) break;
    for (const StreamId id : ids) {
      if (removed == most || !Release(id)) continue;
      stream_.TrimEntry(id);
      ++removed;
    }
    after = ids.back();
  }
  return removed;
}

}  // namespace orrery::commands
