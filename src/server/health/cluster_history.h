#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "server/health/backup_record.h"
#include "server/health/node_health.h"

namespace orrery::server {

/// Finds the events of the cluster by comparing what a node knows now with what it knew before. Keeps the
/// latest ones in memory. Pure.
class ClusterHistory {
 public:
  static constexpr size_t kEventsMax = 100;

  void Observe(const NodeHealth& health, uint64_t unix_ms);
  /// Never null. A new event makes a new list, so other threads may keep this one.
  const std::shared_ptr<const ClusterEvents>& events() const { return events_; }

 private:
  void CompareMembers(const replication::ClusterView& view);
  void CompareMember(const membership::Member& before, const membership::Member& now,
                     const replication::ClusterView& view);
  void CompareMoves(const NodeHealth& health);
  void CompareBackups(const BackupRecord& record);
  void Add(ClusterEvent::Tone tone, std::string text);
  void Add(ClusterEvent::Tone tone, const membership::Member& member, std::string_view what);

  std::shared_ptr<const ClusterEvents> events_ = std::make_shared<ClusterEvents>();
  uint64_t unix_ms_ = 0;
  replication::ClusterViewPtr view_;
  replication::CatalogPtr catalog_;
  BackupRecord backups_;
  uint64_t moved_us_ = 0;  ///< when slots were last seen to move; 0 while they rest
};

}  // namespace orrery::server
