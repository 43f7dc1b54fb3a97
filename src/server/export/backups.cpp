#include "server/export/backups.h"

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
    record.latest = ReadBackupRecord(*worker_.node().Catalog()).latest;
    worker_.log().Warning("backup: failed: {}", record.error);
  }
  worker_.node().ChangeCatalog({PutBackupRecord(record)}, [this](const Status& status) {
    if (!status.ok()) worker_.log().Warning("backup: cannot tell the other members: {}", status.message());
    is_busy_ = false;
  });
}

}  // namespace orrery::server
