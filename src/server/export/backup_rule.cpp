#include "server/export/backup_rule.h"

#include <algorithm>

namespace orrery::server {
namespace {

constexpr uint64_t kBackupRetryMs = 300'000;
/// How long the others leave the turn to the preferred nodes. It covers the difference between their clocks.
constexpr uint64_t kBackupGraceMs = 5'000;

}  // namespace

bool IsBackupRunning(const BackupRecord& record, const replication::ClusterView& view) {
  const membership::Member* maker = view.Find(record.node);
  return record.is_running && maker != nullptr && view.IsAlive(record.node) &&
         maker->incarnation == record.incarnation;
}

bool IsBackupDue(const BackupRecord& record, const replication::ClusterView& view, uint64_t interval_s,
                 uint64_t now_ms) {
  // Such a node may yet join a cluster. The record of its empty backup would replace that of a real one.
  if (view.members.size() == 1 && !view.members.front().has_data) return false;
  const bool is_ours = record.node == view.self;
  const bool is_present = view.Find(record.node) != nullptr && view.IsAlive(record.node);
  if (!is_ours && IsBackupRunning(record, view)) return false;
  const uint64_t interval_ms = interval_s * 1000;
  // A time in the future came from a wrong clock, and must not put off all backups.
  const auto has_passed = [&](uint64_t since_ms, uint64_t wait_ms) {
    return now_ms >= since_ms + wait_ms || since_ms > now_ms + interval_ms;
  };
  if (!record.error.empty() || record.is_running) {
    const uint64_t pause_ms = record.is_running ? 0 : std::min(interval_ms, kBackupRetryMs);
    return has_passed(record.changed_ms, pause_ms + (is_ours ? kBackupGraceMs : 0));
  }
  // A backup may take longer than the interval, so the grace begins no earlier than at its end.
  const uint64_t grace_ms = is_ours || !is_present ? 0 : kBackupGraceMs;
  return has_passed(record.latest.started_ms, interval_ms + grace_ms) &&
         has_passed(record.changed_ms, grace_ms);
}

}  // namespace orrery::server
