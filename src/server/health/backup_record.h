#pragma once

#include <cstdint>
#include <string>

#include "orrery/replication/catalog.h"

namespace orrery::server {

/// A backup that was verified.
struct FinishedBackup {
  uint64_t started_ms = 0;  ///< Unix time; 0: there is none
  NodeId node;
  std::string path;
  uint64_t keys = 0;
  uint64_t bytes = 0;

  bool operator==(const FinishedBackup&) const = default;
};

/// What all members know about the cluster's backups. It is one entry of the catalog.
struct BackupRecord {
  /// Part of each file's name. A new cluster has a new one, so it never deletes the backups of another.
  uint64_t series = 0;
  FinishedBackup latest;

  // The last attempt.
  NodeId node;
  uint64_t incarnation = 0;
  uint64_t changed_ms = 0;  ///< when it began, or ended
  bool is_running = false;
  std::string error;  ///< of the last attempt that has ended; empty if it succeeded

  bool operator==(const BackupRecord&) const = default;
};

/// Returns an empty record if the cluster has never tried a backup.
BackupRecord ReadBackupRecord(const replication::Catalog& catalog);
replication::CatalogChange PutBackupRecord(const BackupRecord& record);

}  // namespace orrery::server
