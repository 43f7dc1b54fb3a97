#pragma once

#include <cstdint>

#include "orrery/replication/cluster_view.h"
#include "server/health/backup_record.h"

namespace orrery::server {

/// False also if the node that began the last attempt is down, or has restarted since.
bool IsBackupRunning(const BackupRecord& record, const replication::ClusterView& view);

/// Whether this node should begin a backup now. The node that made the last one goes first, so that the files
/// stay in one folder. If it is away or has failed, another one does. Pure.
/// REQUIRES: this node makes no backup at the moment, and interval_s > 0.
bool IsBackupDue(const BackupRecord& record, const replication::ClusterView& view, uint64_t interval_s,
                 uint64_t now_ms);

}  // namespace orrery::server
