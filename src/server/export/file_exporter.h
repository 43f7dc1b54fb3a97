#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "orrery/rdb/export_format.h"
#include "orrery/runtime/task_thread.h"
#include "server/export/rdb_file.h"

namespace orrery::server {

class Worker;

/// Exports the cluster into files, one at a time. Used on the worker's loop. Destroy it after that loop has
/// stopped, and before the worker.
class FileExporter {
 public:
  struct Written {
    std::string path;
    uint64_t keys = 0;
    uint64_t bytes = 0;
  };
  using Done = std::function<void(const Result<Written>&)>;

  explicit FileExporter(Worker* worker) : worker_(*worker) {}
  ~FileExporter();
  FileExporter(const FileExporter&) = delete;
  FileExporter& operator=(const FileExporter&) = delete;

  /// REQUIRES: the last export has ended.
  void Export(std::unique_ptr<RdbFile> file, rdb::ExportFormat format, Done done);

 private:
  class Job;

  Worker& worker_;
  std::weak_ptr<Job> job_;
  std::atomic<bool> is_stopping_ = false;
  runtime::TaskThread files_;  ///< its own, because the folder may be on a slow or hanging file server
};

}  // namespace orrery::server
