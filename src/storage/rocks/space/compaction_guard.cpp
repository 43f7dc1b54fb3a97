#include "storage/rocks/space/compaction_guard.h"

#include <algorithm>
#include <utility>

namespace orrery::storage {
namespace {

// A compaction announces, creates and writes all its files on one thread.
struct RunningCompaction {
  int job = 0;
  std::string family;
  std::string next_file;
  uint64_t written_bytes = 0;
};
thread_local RunningCompaction running_compaction;

}  // namespace

/// An output file of a compaction.
class CompactionGuard::File final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  File(std::unique_ptr<rocksdb::FSWritableFile> file, std::string path, rocksdb::FileSystem* files,
       CompactionGuard* guard)
      : FSWritableFileOwnerWrapper(std::move(file)), path_(std::move(path)), files_(*files), guard_(*guard) {}

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    return Fits(data.size()) ? target()->Append(data, options, debug) : Stop();
  }
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo& checksum,
                           rocksdb::IODebugContext* debug) override {
    return Fits(data.size()) ? target()->Append(data, options, checksum, debug) : Stop();
  }

 private:
  bool Fits(uint64_t bytes) {
    running_compaction.written_bytes += bytes;
    uint64_t free = 0;
    if (!files_.GetFreeSpace(path_, rocksdb::IOOptions(), &free, nullptr).ok()) return true;
    return free >= bytes + std::min(guard_.floor_bytes_, running_compaction.written_bytes);
  }
  rocksdb::IOStatus Stop() {
    const std::lock_guard lock(guard_.mutex_);
    guard_.stopped_.insert(running_compaction.family);
    return rocksdb::IOStatus::NoSpace(kNoRoom);
  }

  const std::string path_;
  rocksdb::FileSystem& files_;
  CompactionGuard& guard_;
};

class CompactionGuard::FileSystem final : public rocksdb::FileSystemWrapper {
 public:
  FileSystem(const std::shared_ptr<rocksdb::FileSystem>& files, std::shared_ptr<CompactionGuard> guard)
      : FileSystemWrapper(files), guard_(std::move(guard)) {}

  const char* Name() const override { return "OrreryCompactionGuard"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus made = target()->NewWritableFile(path, options, result, debug);
    if (path != running_compaction.next_file) return made;
    running_compaction.next_file.clear();
    if (made.ok()) *result = std::make_unique<File>(std::move(*result), path, target(), guard_.get());
    return made;
  }

 private:
  const std::shared_ptr<CompactionGuard> guard_;
};

std::shared_ptr<rocksdb::FileSystem> CompactionGuard::Wrap(
    const std::shared_ptr<rocksdb::FileSystem>& files) {
  return std::make_shared<FileSystem>(files, shared_from_this());
}

std::set<std::string> CompactionGuard::TakeStopped() {
  const std::lock_guard lock(mutex_);
  return std::exchange(stopped_, {});
}

void CompactionGuard::OnTableFileCreationStarted(const rocksdb::TableFileCreationBriefInfo& info) {
  if (info.reason != rocksdb::TableFileCreationReason::kCompaction) return;
  if (info.job_id != running_compaction.job) running_compaction = {info.job_id, {}, {}};
  running_compaction.family = info.cf_name;
  running_compaction.next_file = info.file_path;
}

// Also covers a disk that something else has filled between our check and the write. CompactFiles gives the
// same reason if it cannot write the MANIFEST. That error must stay, because the edit may be on the disk.
void CompactionGuard::OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) {
  if (reason != rocksdb::BackgroundErrorReason::kCompaction || !status->IsNoSpace()) return;
  if (!status->ToString().contains("MANIFEST-")) *status = rocksdb::Status::OK();
}

}  // namespace orrery::storage
