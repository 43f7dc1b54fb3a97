#pragma once

#include <rocksdb/listener.h>
#include <rocksdb/options.h>

#include <memory>
#include <mutex>

#include "storage/rocks/work_thread.h"

namespace orrery::storage {

class RocksInstance;

/// Drops the oldest table files of the journal once all their records are deleted. RocksDB would instead
/// compact them with the newer files, and so read each record again and copy half of them. It still does so
/// if a slow loop needs a record for long.
///
/// The database must have the cleaner as a listener. It looks after each flush, on its own thread.
class JournalCleaner final : public rocksdb::EventListener {
 public:
  /// Adds what the cleaner needs to the options of Table::kJournal.
  static void Prepare(rocksdb::ColumnFamilyOptions* journal);
  /// Does one pass on this thread.
  static void DropDeadFiles(RocksInstance* instance);

  /// The instance must stay open until Stop returns.
  void Start(RocksInstance* instance);
  void Stop();

  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& flush) override;

 private:
  std::mutex mutex_;  // guards thread_
  std::unique_ptr<WorkThread> thread_;
};

}  // namespace orrery::storage
