#include "server/health/backup_record.h"

#include "orrery/base/codec.h"

namespace orrery::server {
namespace {

constexpr std::string_view kBackupEntry = "backup";

/// In the order of the format. Later versions may append fields.
template <typename Record>
auto NumbersOfBackup(Record& record) {
  return std::array{&record.series,      &record.latest.started_ms, &record.latest.node.value,
                    &record.latest.keys, &record.latest.bytes,      &record.node.value,
                    &record.incarnation, &record.changed_ms};
}

}  // namespace

BackupRecord ReadBackupRecord(const replication::Catalog& catalog) {
  const replication::CatalogEntryPtr entry = catalog.Find(kBackupEntry);
  if (entry == nullptr) return {};
  BackupRecord record;
  Decoder in(entry->value);
  for (uint64_t* number : NumbersOfBackup(record)) *number = in.GetVarint();
  record.is_running = in.GetU8() != 0;
  record.latest.path = in.GetBytes();
  record.error = in.GetBytes();
  return in.ok() ? record : BackupRecord{};
}

replication::CatalogChange PutBackupRecord(const BackupRecord& record) {
  std::string bytes;
  Encoder out(&bytes);
  for (const uint64_t* number : NumbersOfBackup(record)) out.PutVarint(*number);
  out.PutU8(record.is_running ? 1 : 0);
  out.PutBytes(record.latest.path);
  out.PutBytes(record.error);
  return replication::CatalogChange::Put(std::string(kBackupEntry), std::move(bytes));
}

}  // namespace orrery::server
