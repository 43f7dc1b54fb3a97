#include "server/export/backups.h"

#include <utility>

#include "server/export/backup_file.h"
#include "server/export/backup_rule.h"
#include "server/export/cluster_export.h"

namespace orrery::server {
namespace {

constexpr uint64_t kBackupTickUs = 1'000'000;
constexpr size_t kUnwrittenBytesMax = size_t{4} << 20;

// With `auto`, an export walks twice and may fail. In this format, an import gets all expiry times, too.
ClusterExport::Contents BackupContents(const Config& config) {
  const bool is_auto = config.export_format == rdb::ExportFormat::kAuto;
  return {.format = is_auto ? rdb::ExportFormat::kRedis70 : config.export_format};
}

}  // namespace

/// Exports the cluster into a BackupFile, which only the thread for files uses.
class Backups::Job final : public ClusterExport {
 public:
  explicit Job(Backups* owner)
      : ClusterExport(&owner->worker_, BackupContents(owner->worker_.config())),
        owner_(*owner),
        file_(std::make_unique<BackupFile>(worker().config().backup_dir, owner->claim_.series,
                                           owner->claim_.changed_ms,
                                           worker().node().DiskSpace().reserve_bytes)) {}

  using ClusterExport::Begin;
  using ClusterExport::End;

 private:
  /// Runs the step on the thread for files, and then `next` on the loop, unless a step has failed.
  void WithFile(std::function<Status()> step, std::function<void()> next) {
    owner_.files_.Post([self = shared_from_this(), this, work = std::move(step), then = std::move(next)] {
      if (file_ == nullptr) return;
      const Status status = work();
      if (!status.ok()) file_.reset();
      worker().loop().Post([self, this, status, then] { status.ok() ? then() : Fail(status.message()); });
    });
  }

  void Continue() override {
    if (!is_written_ && unwritten_bytes_ < kUnwrittenBytesMax) Produce();
  }

  Status Write(std::string bytes) override {
    const size_t size = bytes.size();
    unwritten_bytes_ += size;
    WithFile([this, piece = std::move(bytes)] { return file_->Append(piece); },
             [this, size] {
               unwritten_bytes_ -= size;
               ContinueSoon();
             });
    return Status::Ok();
  }

  void OnFileEnd() override {
    is_written_ = true;
    finished_ = {owner_.claim_.changed_ms, owner_.claim_.node, {}, walk().keys(), 0};
    WithFile([this, keep = worker().config().backup_keep] { return Complete(keep); },
             [this] {
               End();
               owner_.OnEnded(finished_);
             });
  }

  /// On the thread for files.
  Status Complete(uint32_t keep) {
    if (Status s = file_->Complete(finished_.keys, owner_.is_stopping_); !s.ok()) return s;
    if (const Status s = file_->DeleteOlder(keep); !s.ok()) worker().log().Warning("backup: {}", s.message());
    finished_.path = file_->path();
    finished_.bytes = file_->bytes();
    file_.reset();
    return Status::Ok();
  }

  void OnFailure(const std::string& why) override {
    owner_.files_.Post([self = shared_from_this(), this] { file_.reset(); });
    owner_.OnEnded(Status::IoError(why));
  }

  Backups& owner_;
  std::unique_ptr<BackupFile> file_;  ///< null once it is complete, or has failed
  FinishedBackup finished_;
  size_t unwritten_bytes_ = 0;
  bool is_written_ = false;
};

Backups::Backups(Worker* worker) : worker_(*worker) {
  Tick();
}

Backups::~Backups() {
  worker_.loop().Cancel(timer_);
  if (const auto job = job_.lock()) job->End();
  is_stopping_ = true;
  files_.Stop();
}

void Backups::Tick() {
  timer_ = worker_.loop().After(kBackupTickUs, [this] { Tick(); });
  if (!MayBegin()) return;
  BackupRecord record = ReadBackupRecord(*worker_.node().Catalog());
  if (IsBackupDue(record, *worker_.node().View(), worker_.config().backup_interval_s,
                  worker_.loop().WallMs()))
    Claim(std::move(record));
}

bool Backups::MayBegin() const {
  return !is_busy_ && worker_.config().backup_interval_s > 0 &&
         worker_.node().View()->Supports(kExportLevel) &&
         WhyNotReady(*worker_.node().Health(), worker_.loop().MonotonicUs()).empty();
}

void Backups::Claim(BackupRecord record) {
  record.node = worker_.node().View()->self;
  record.incarnation = worker_.node().Incarnation();
  record.changed_ms = worker_.loop().WallMs();
  record.is_running = true;
  if (record.series == 0) record.series = record.node.value;
  is_busy_ = true;
  worker_.node().ChangeCatalog({PutBackupRecord(record)},
                               [this, record](const Status& status) { OnClaimed(record, status); });
}

// All members in reach have our claim by now. If another one has claimed at the same time, the later one
// counts.
void Backups::OnClaimed(const BackupRecord& claim, const Status& status) {
  if (!status.ok()) worker_.log().Warning("backup: cannot begin: {}", status.message());
  is_busy_ = status.ok() && ReadBackupRecord(*worker_.node().Catalog()) == claim;
  if (!is_busy_) return;
  claim_ = claim;
  const auto job = std::make_shared<Job>(this);
  job_ = job;
  job->Begin();
}

void Backups::OnEnded(const Result<FinishedBackup>& result) {
  BackupRecord record = claim_;
  record.is_running = false;
  record.changed_ms = worker_.loop().WallMs();
  record.error = result.status().message();
  if (result.ok()) {
    record.latest = *result;
    worker_.log().Notice("backup: {} has {} keys, and is verified", result->path, result->keys);
  } else {
    record.latest = ReadBackupRecord(*worker_.node().Catalog()).latest;
    worker_.log().Warning("backup: failed: {}", record.error);
  }
  worker_.node().ChangeCatalog({PutBackupRecord(record)}, [this](const Status& status) {
    if (!status.ok()) worker_.log().Warning("backup: cannot tell the other members: {}", status.message());
    is_busy_ = false;
  });
}

}  // namespace orrery::server
