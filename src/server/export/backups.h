#pragma once

#include <atomic>
#include <memory>

#include "orrery/runtime/task_thread.h"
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
  class Job;

  void Tick();
  bool MayBegin() const;
  void Claim(BackupRecord record);
  void OnClaimed(const BackupRecord& claim, const Status& status);
  void OnEnded(const Result<FinishedBackup>& result);

  Worker& worker_;
  runtime::TimerId timer_ = runtime::kNoTimer;
  bool is_busy_ = false;
  BackupRecord claim_;
  std::weak_ptr<Job> job_;
  std::atomic<bool> is_stopping_ = false;
  runtime::TaskThread files_;  ///< its own, because the folder may be on a slow or hanging file server
};

}  // namespace orrery::server
