#include "server/export/backups.h"

#include <functional>
#include <utility>

#include "server/export/backup_file.h"
#include "server/export/backup_rule.h"

namespace orrery::server {
namespace {

constexpr uint64_t kBackupTickUs = 1'000'000;

// With `auto`, an export walks twice and may fail. In this format, an import gets all expiry times, too.
rdb::ExportFormat BackupFormat(const Config& config) {
  return config.export_format == rdb::ExportFormat::kAuto ? rdb::ExportFormat::kRedis70
                                                          : config.export_format;
}

}  // namespace

Backups::Backups(Worker* worker) : worker_(*worker), exporter_(worker) {
  Tick();
}

Backups::~Backups() {
  worker_.loop().Cancel(timer_);
}

void Backups::Tick() {
  timer_ = worker_.loop().After(kBackupTickUs, [this] { Tick(); });
  ReportIfServing();
  if (is_busy_ || !IsDue()) return;
  // After a pause, this node may not know yet that another one has taken over.
  is_busy_ = true;
  worker_.node().AwaitCatalog([this](const Status&) {
    is_busy_ = IsDue();
    if (is_busy_) Claim();
  });
}

bool Backups::IsDue() const {
  const NodeAccess& node = worker_.node();
  const uint64_t interval_s = worker_.config().backup_interval_s;
  return interval_s > 0 && node.View()->Supports(kExportLevel) &&
         WhyNotReady(*node.Health(), worker_.loop().MonotonicUs()).empty() &&
         IsBackupDue(ReadBackupRecord(*node.Catalog()), *node.View(), interval_s, worker_.loop().WallMs());
}

void Backups::Claim() {
  BackupRecord record = ReadBackupRecord(*worker_.node().Catalog());
  record.node = worker_.node().View()->self;
  record.incarnation = worker_.node().Incarnation();
  record.changed_ms = worker_.loop().WallMs();
  record.is_running = true;
  if (record.series == 0) record.series = record.node.value;
  const auto on_claimed = std::bind_front(&Backups::OnClaimed, this, record);
  worker_.node().ChangeCatalog({PutBackupRecord(record)}, [this, on_claimed](const Status& status) {
    status.ok() ? worker_.node().AwaitCatalog(on_claimed) : on_claimed(status);
  });
}

// All members in reach have our claim by now, and we have theirs. Of claims at the same time, the later one
// counts.
void Backups::OnClaimed(const BackupRecord& claim, const Status& status) {
  if (!status.ok()) worker_.log().Warning("backup: cannot begin: {}", status.message());
  is_busy_ = status.ok() && ReadBackupRecord(*worker_.node().Catalog()) == claim;
  if (!is_busy_) return;
  claim_ = claim;
  const Config& config = worker_.config();
  const BackupFile::Series series{config.backup_dir, claim.series, config.backup_keep};
  exporter_.Export(std::make_unique<BackupFile>(series, claim.changed_ms,
                                                worker_.node().DiskSpace().reserve_bytes, &worker_.log()),
                   BackupFormat(config),
                   [this](const Result<FileExporter::Written>& result) { OnEnded(result); });
}

void Backups::OnEnded(const Result<FileExporter::Written>& result) {
  BackupRecord record = claim_;
  record.is_running = false;
  record.changed_ms = worker_.loop().WallMs();
  record.error = result.status().message();
  if (result.ok()) {
    record.latest = {claim_.changed_ms, claim_.node, result->path, result->keys, result->bytes};
    worker_.log().Notice("backup: {} has {} keys, and is verified", result->path, result->keys);
  } else {
    worker_.log().Warning("backup: failed: {}", record.error);
  }
  unreported_ = std::move(record);
  ReportIfServing();
}

// A node that is cut off cannot know whether another one has taken over, so it waits with its report.
void Backups::ReportIfServing() {
  if (!unreported_ || !IsServing(*worker_.node().View())) return;
  worker_.node().AwaitCatalog([this, record = *unreported_](const Status&) { Report(record); });
  unreported_.reset();
}

// Another node takes over if this one is paused or cut off. The record then belongs to that later attempt.
void Backups::Report(const BackupRecord& record) {
  is_busy_ = ReadBackupRecord(*worker_.node().Catalog()) == claim_;
  if (!is_busy_) return;
  worker_.node().ChangeCatalog({PutBackupRecord(record)}, [this](const Status& status) {
    if (!status.ok()) worker_.log().Warning("backup: cannot tell the other members: {}", status.message());
    is_busy_ = false;
  });
}

}  // namespace orrery::server
