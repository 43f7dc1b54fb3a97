#pragma once

#include <optional>

#include "server/export/file_exporter.h"
#include "server/health/backup_record.h"
#include "server/worker/worker.h"

namespace orrery::server {

/// Makes the cluster's backups when it is this node's turn (docs/operate/backups.md). The nodes agree through
/// the BackupRecord in the catalog. If they cannot reach each other, both may make one, which does no harm.
/// Used on the worker's loop. Destroy it after that loop has stopped, and before the worker.
class Backups {
 public:
  explicit Backups(Worker* worker);
  ~Backups();
  Backups(const Backups&) = delete;
  Backups& operator=(const Backups&) = delete;

 private:
  void Tick();
  bool IsDue() const;
  void Claim();
  void OnClaimed(const BackupRecord& claim, const Status& status);
  void OnEnded(const Result<FileExporter::Written>& result);
  void ReportIfServing();
  void Report(const BackupRecord& record);

  Worker& worker_;
  runtime::TimerId timer_ = runtime::kNoTimer;
  bool is_busy_ = false;
  BackupRecord claim_;
  std::optional<BackupRecord> unreported_;  ///< the result of claim_
  FileExporter exporter_;
};

}  // namespace orrery::server
