#include "storage/rocks/disk_readers.h"

#include <rocksdb/perf_level.h>

#include <algorithm>
#include <string>
#include <utility>

#include "storage/rocks/rocks_cursor.h"
#include "storage/rocks/rocks_status.h"

namespace orrery::storage {
namespace {

// A solid-state disk needs several reads at a time to reach its rate.
constexpr size_t kReaderThreadsMax = 16;
constexpr size_t kCheapReadsMax = 2;
// Values beyond this are left to the loop, which holds only one at a time.
constexpr size_t kJobBytesMax = size_t{4} << 20;
constexpr size_t kUntakenBytesMax = size_t{4} << 20;

size_t BytesOfResult(const DiskRead& read) {
  size_t bytes = read.value ? read.value->size() : 0;
  for (const auto& [key, value] : read.rows) bytes += key.size() + value.size();
  return bytes;
}

}  // namespace

DiskReaders::DiskReaders(std::shared_ptr<RocksInstance> instance)
    : instance_(std::move(instance)), room_(std::make_shared<ReadRoom>(kUntakenBytesMax)) {}

DiskReaders::~DiskReaders() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_all();
  room_->Lift();
  for (std::thread& thread : threads_) thread.join();
}

// The results are not used: a read that may not open a file can report an empty value.
bool DiskReaders::AreCheap(const std::vector<DiskRead>& reads) const {
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kBlockCacheTier;
  return reads.size() <= kCheapReadsMax && std::ranges::all_of(reads, [&](const DiskRead& read) {
           if (read.is_walk()) return false;
           rocksdb::PinnableSlice value;
           const rocksdb::Status status =
               instance_->db().Get(options, instance_->family(read.table), ToSlice(read.key), &value);
           return status.IsNotFound() || (status.ok() && !value.empty());
         });
}

void DiskReaders::Request(std::vector<DiskRead> reads, Done done) {
  {
    const std::lock_guard lock(mutex_);
    jobs_.push_back({std::move(reads), std::move(done)});
    if (jobs_.size() > idle_threads_ && threads_.size() < kReaderThreadsMax)
      threads_.emplace_back([this] { Run(); });
  }
  wake_.notify_one();
}

void DiskReaders::Run() {
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
  std::unique_lock lock(mutex_);
  while (true) {
    ++idle_threads_;
    wake_.wait(lock, [this] { return stopping_ || !jobs_.empty(); });
    --idle_threads_;
    if (stopping_) return;
    Job job = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    size_t room = kJobBytesMax;
    auto claim = std::make_shared<ReadRoom::Claim>(room_);
    MakeReads(&job.reads, [&](DiskRead* read) {
      claim->AwaitRoom();
      Read(read, &room);
      claim->Add(BytesOfResult(*read));
    });
    job.done(std::move(job.reads), std::move(claim));
    lock.lock();
  }
}

// After an error, the loop reads the key itself and deals with the damage.
void DiskReaders::Read(DiskRead* read, size_t* room) const {
  if (read->is_walk()) {
    RocksCursor cursor(instance_, read->table, read->key, read->start(), nullptr, nullptr, nullptr,
                       read->skips_max);
    return read->TakeRows(&cursor);
  }
  rocksdb::PinnableSlice value;
  const rocksdb::Status status =
      instance_->db().Get(rocksdb::ReadOptions(), instance_->family(read->table), ToSlice(read->key), &value);
  if (value.size() > *room || read->only_fills_caches) return;
  *room -= value.size();
  if (status.ok()) read->value = value.ToString();
  if (status.ok() || status.IsNotFound()) read->outcome = DiskRead::Outcome::kAll;
}

}  // namespace orrery::storage
