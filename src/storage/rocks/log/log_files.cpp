#include "storage/rocks/log/log_files.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/rocks/log/steady_time.h"
#include "storage/rocks/log/sync_pace.h"
#include "storage/rocks/log/unseen_lifetime.h"
#include "storage/rocks/work_thread.h"

namespace orrery::storage {
namespace {

using rocksdb::FileOptions;
using rocksdb::FSWritableFile;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

}  // namespace

/// A log that RocksDB has open.
struct LogFiles::OpenLog {
  // Only a restart reads the log. Its pages would push those of tables out of the kernel's cache, and a
  // virtual machine pays much more for a fresh page than for a used one. The last pages are still written.
  void FreeCachedPages(uint64_t synced_bytes) {
    constexpr uint64_t kStepBytes = uint64_t{2} << 20;
    const uint64_t end = synced_bytes - synced_bytes % kStepBytes;
    if (uncached.exchange(end, std::memory_order_relaxed) < end)
      file->InvalidateCache(0, end).PermitUncheckedError();
  }

  // Only starts the writes. The next sync reports their errors. The last page is left out, because it would
  // be written again.
  void WriteBack() {
    constexpr uint64_t kPageBytes = 4096;
    const std::lock_guard lock(mutex);
    const uint64_t end = appended / kPageBytes * kPageBytes;
    if (is_open && end > written_back)
      file->RangeSync(written_back, end - written_back, IOOptions(), nullptr).PermitUncheckedError();
    written_back = end;
  }

  std::unique_ptr<FSWritableFile> file;
  std::atomic<uint64_t> appended = 0;
  std::atomic<uint64_t> synced = 0;
  std::atomic<uint64_t> uncached = 0;
  std::mutex mutex;  // guards the members below; held during a sync, so that the file is not closed meanwhile
  bool is_open = true;
  uint64_t written_back = 0;
};

/// The part of LogFiles that its files need, too. They may outlive it.
struct LogFiles::State {
  std::shared_ptr<rocksdb::FileSystem> files;
  std::string directory;
  std::atomic<uint64_t> sync_count = 0;
  std::atomic<uint64_t> appended_bytes = 0;

  std::mutex sync_mutex;  // one Sync at a time, or a second could end before the new names are on the disk
  std::mutex mutex;       // guards the three members below
  std::vector<std::shared_ptr<OpenLog>> open_logs;
  bool has_new_names = false;  // the names of new logs may not be on the disk yet
  SyncPace pace;

  WorkThread write_back{std::bind_front(&State::WriteBack, this)};  // last, because it uses the other members

  Status WriteBack() {
    std::unique_lock lock(mutex);
    const std::vector<std::shared_ptr<OpenLog>> logs = open_logs;
    lock.unlock();
    for (const auto& log : logs) log->WriteBack();
    return Status::Ok();
  }

  // REQUIRES: mutex is held.
  uint64_t UnsyncedBytes() const {
    uint64_t bytes = 0;
    for (const auto& log : open_logs) {
      const uint64_t synced = log->synced;  // first, so that it cannot overtake the other
      bytes += log->appended - synced;
    }
    return bytes;
  }

  IOStatus SyncLog(OpenLog* log) {
    const uint64_t appended = log->appended.load(std::memory_order_acquire);
    if (log->synced.load(std::memory_order_acquire) >= appended) return IOStatus::OK();
    IOStatus synced = log->file->Sync(IOOptions(), nullptr);
    if (!synced.ok()) return synced;
    log->synced.store(appended, std::memory_order_release);
    sync_count.fetch_add(1, std::memory_order_relaxed);
    log->FreeCachedPages(appended);
    return synced;
  }
};

/// RocksDB's handle of an open log. RocksDB passes it among its threads, so every method states its use. This
/// includes those whose inherited versions would read or write a member.
class LogFiles::File final : public FSWritableFile {
 public:
  File(std::shared_ptr<OpenLog> log, std::shared_ptr<State> state)
      : log_(std::move(log)), state_(std::move(state)) {
    lifetime_.Begin();
  }
  ~File() override {
    lifetime_.End();
    Leave();
  }

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    const Use use(lifetime_);
    IOStatus appended = log_->file->Append(data, options, debug);
    if (!appended.ok()) return appended;
    log_->appended.fetch_add(data.size(), std::memory_order_release);
    state_->appended_bytes.fetch_add(data.size(), std::memory_order_relaxed);
    return appended;
  }
  IOStatus Append(const Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& /*checksum*/, IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Sync(const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
    const Use use(lifetime_);
    return state_->SyncLog(log_.get());
  }
  // RocksDB calls this within a commit. It would wait there while the disk is busy with tables.
  IOStatus RangeSync(uint64_t /*offset*/, uint64_t /*bytes*/, const IOOptions& /*options*/,
                     IODebugContext* /*debug*/) override {
    const Use use(lifetime_);
    state_->write_back.Request([](const Status&) {});
    return IOStatus::OK();
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    const Use use(lifetime_);
    Leave();
    return log_->file->Close(options, debug);
  }

  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    return Forward(&FSWritableFile::Flush, options, debug);
  }
  IOStatus Truncate(uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    return Forward(&FSWritableFile::Truncate, size, options, debug);
  }
  uint64_t GetFileSize(const IOOptions& options, IODebugContext* debug) override {
    return Forward(&FSWritableFile::GetFileSize, options, debug);
  }
  bool IsSyncThreadSafe() const override { return Forward(&FSWritableFile::IsSyncThreadSafe); }
  rocksdb::Env::IOPriority GetIOPriority() override { return Forward(&FSWritableFile::GetIOPriority); }
  void SetWriteLifeTimeHint(rocksdb::Env::WriteLifeTimeHint hint) override {
    Forward(&FSWritableFile::SetWriteLifeTimeHint, hint);
  }
  // Logs are not preallocated (rocks_options.cpp).
  void SetPreallocationBlockSize(size_t /*bytes*/) override {}
  void PrepareWrite(size_t /*offset*/, size_t /*bytes*/, const IOOptions& /*options*/,
                    IODebugContext* /*debug*/) override {}

 private:
  using Use = UnseenLifetime::Use;

  template <typename Method, typename... Arguments>
  std::invoke_result_t<Method, FSWritableFile&, Arguments...> Forward(Method method,
                                                                      const Arguments&... arguments) const {
    const Use use(lifetime_);
    return std::invoke(method, *log_->file, arguments...);
  }
  void Leave() {
    {
      const std::lock_guard lock(log_->mutex);
      log_->is_open = false;
    }
    const std::lock_guard lock(state_->mutex);
    std::erase(state_->open_logs, log_);
  }

  mutable UnseenLifetime lifetime_;
  const std::shared_ptr<OpenLog> log_;
  const std::shared_ptr<State> state_;
};

/// The file system that RocksDB uses. It records which logs are open.
class LogFiles::FileSystem final : public rocksdb::FileSystemWrapper {
 public:
  explicit FileSystem(std::shared_ptr<State> state)
      : FileSystemWrapper(state->files), state_(std::move(state)) {}

  static const char* kClassName() { return "OrreryLogFiles"; }
  const char* Name() const override { return kClassName(); }

  IOStatus NewWritableFile(const std::string& path, const FileOptions& options,
                           std::unique_ptr<FSWritableFile>* result, IODebugContext* debug) override {
    IOStatus made = FileSystemWrapper::NewWritableFile(path, options, result, debug);
    // Logs in other folders are copies made by a checkpoint.
    if (!made.ok() || !path.ends_with(".log") || path.substr(0, path.rfind('/')) != state_->directory)
      return made;
    auto log = std::make_shared<OpenLog>();
    log->file = std::move(*result);
    *result = std::make_unique<File>(log, state_);
    const std::lock_guard lock(state_->mutex);
    state_->open_logs.push_back(std::move(log));
    state_->has_new_names = true;
    return made;
  }

 private:
  const std::shared_ptr<State> state_;
};

LogFiles::LogFiles(std::shared_ptr<rocksdb::FileSystem> files, std::string directory)
    : state_(std::make_shared<State>()), env_([&] {
        state_->files = std::move(files);
        state_->directory = std::move(directory);
        return rocksdb::NewCompositeEnv(std::make_shared<FileSystem>(state_));
      }()) {}

LogFiles::~LogFiles() = default;

IOStatus LogFiles::Sync() {
  const std::lock_guard only_sync(state_->sync_mutex);
  std::vector<std::shared_ptr<OpenLog>> logs;
  bool has_new_names = false;
  {
    const std::lock_guard lock(state_->mutex);
    logs = state_->open_logs;
    has_new_names = std::exchange(state_->has_new_names, false);
    state_->pace.OnBegun(state_->UnsyncedBytes(), SteadyUs());
  }
  IOStatus synced;
  for (const auto& log : logs) {
    const std::lock_guard lock(log->mutex);
    if (synced.ok() && log->is_open) synced = state_->SyncLog(log.get());
  }
  if (synced.ok() && has_new_names) {
    std::unique_ptr<rocksdb::FSDirectory> opened;
    synced = state_->files->NewDirectory(state_->directory, IOOptions(), &opened, nullptr);
    if (synced.ok()) synced = opened->FsyncWithDirOptions(IOOptions(), nullptr, rocksdb::DirFsyncOptions());
  }
  const std::lock_guard lock(state_->mutex);
  if (!synced.ok() && has_new_names) state_->has_new_names = true;
  state_->pace.OnEnded(SteadyUs());
  return synced;
}

bool LogFiles::IsDiskBehind(bool has_flush_backlog) {
  const std::lock_guard lock(state_->mutex);
  const uint64_t now_us = SteadyUs();
  if (!has_flush_backlog) state_->pace.OnFlushesKeptUp(now_us);
  return state_->pace.AreFlushesLate(now_us) || state_->pace.IsBehind(state_->UnsyncedBytes(), now_us);
}

bool LogFiles::has_logs() const {
  const std::lock_guard lock(state_->mutex);
  return !state_->open_logs.empty();
}

uint64_t LogFiles::sync_count() const {
  return state_->sync_count.load(std::memory_order_relaxed);
}

uint64_t LogFiles::appended_bytes() const {
  return state_->appended_bytes.load(std::memory_order_relaxed);
}

}  // namespace orrery::storage
