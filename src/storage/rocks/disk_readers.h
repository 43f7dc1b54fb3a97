#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "orrery/storage/disk_read.h"
#include "storage/rocks/read_room.h"
#include "storage/rocks/rocks_instance.h"

namespace orrery::storage {

/// Threads that read for the loops (RowStore::ReadSoon). They start when they are needed. Owned by the
/// database; usable on any thread.
class DiskReaders {
 public:
  /// Keep the claim until the results are used.
  using Done = std::function<void(std::vector<DiskRead>, std::shared_ptr<ReadRoom::Claim>)>;

  explicit DiskReaders(std::shared_ptr<RocksInstance> instance);
  /// Waits for running reads. The others are dropped, and their callbacks never called.
  ~DiskReaders();

  /// Whether these are a few reads that need no disk. They then take less time than waking a thread.
  bool AreCheap(const std::vector<DiskRead>& reads) const;
  /// Calls `done` on one of the threads.
  void Request(std::vector<DiskRead> reads, Done done);

 private:
  struct Job {
    std::vector<DiskRead> reads;
    Done done;
  };

  void Run();
  /// room: the bytes of values that the job may still keep.
  void Read(DiskRead* read, size_t* room) const;

  const std::shared_ptr<RocksInstance> instance_;
  const std::shared_ptr<ReadRoom> room_;
  std::mutex mutex_;  // guards the members below
  std::condition_variable wake_;
  std::deque<Job> jobs_;
  size_t idle_threads_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace orrery::storage
