#include "server/program/rocks_disk.h"

#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "orrery/replication/slot_loss.h"
#include "orrery/storage/rocks_wipe.h"
#include "server/process/file_limit.h"
#include "server/process/process.h"
#include "server/program/node_files.h"

namespace orrery::server {
namespace {

constexpr size_t kDiskProbeBytes = size_t{1} << 20;

std::string CheckpointsPath(const std::string& dir) {
  return dir + "/checkpoints";
}

// RocksDB builds a checkpoint as NAME.tmp. After a crash, the links in that folder would keep deleted table
// files on the disk.
void RemoveUnfinishedCheckpoints(const std::string& dir) {
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator it(CheckpointsPath(dir), error), end; !error && it != end;
       it.increment(error)) {
    if (it->path().extension() == ".tmp") std::filesystem::remove_all(it->path(), ignored);
  }
}

}  // namespace

Status RocksDisk::Open(const Config& config, Log* log, OnDamage on_damage) {
  dir_ = config.dir;
  log_ = log;
  // The spare file exists for a start on a full disk.
  if (const auto space = Measure(); space && space->free < storage::SpareFile::BytesFor(space->total))
    ReleaseSpare();
  storage::RocksOptions options;
  options.path = RowsPath(dir_);
  options.block_cache_bytes = config.block_cache_bytes;
  options.write_buffer_bytes = config.write_buffer_bytes;
  options.max_open_files = TableFilesThatFit(LoopCount(config));
  options.log = [log](std::string_view text) { log->Warning("rocksdb: {}", text); };
  options.on_damage = std::move(on_damage);
  auto opened = storage::RocksDatabase::Open(options);
  if (!opened.ok()) return opened.status();
  database_ = std::move(*opened);
  RemoveUnfinishedCheckpoints(dir_);
  return NoteLosses();
}

Status RocksDisk::NoteLosses() {
  if (database_->lost_ranges().empty()) return Status::Ok();
  log_->Warning("Table files were damaged or missing: what was lost is made anew from other nodes");
  const std::unique_ptr<storage::RowStore> store = database_->OpenShard();
  if (Status s = replication::NoteLosses(database_->lost_ranges(), store.get()); !s.ok()) return s;
  return database_->ForgetLostRanges();
}

bool RocksDisk::Suspect(const std::string& why, storage::Copies copies) {
  if (database_ == nullptr) return false;
  const Status noted = database_->Suspect(why, copies);
  if (!noted.ok()) log_->Warning("{}", noted.message());
  return noted.ok();
}

void RocksDisk::StopBackgroundWork() {
  checkpoints_.Stop();
  if (database_ != nullptr) database_->StopScrub();
}

std::optional<storage::DiskSpace> RocksDisk::Measure() {
  return storage::MeasureDisk(RowsPath(dir_));
}

void RocksDisk::KeepSpare(const storage::DiskSpace& space) {
  storage::SpareFile(RowsPath(dir_)).Keep(space.total);
}

void RocksDisk::ReleaseSpare() {
  storage::SpareFile(RowsPath(dir_)).Release();
}

bool RocksDisk::TakesWrites() {
  const std::string path = dir_ + "/disk-probe";
  std::FILE* file = std::fopen(path.c_str(), "w");
  if (file == nullptr) return false;
  const std::string block(kDiskProbeBytes, 'x');
  bool written = std::fwrite(block.data(), 1, block.size(), file) == block.size();
  written = std::fflush(file) == 0 && written;
  written = ::fsync(::fileno(file)) == 0 && written;
  std::fclose(file);
  std::remove(path.c_str());
  return written;
}

void RocksDisk::Checkpoint(const std::string& name, std::function<void(const Status&)> done) {
  checkpoints_.Post([this, name, done = std::move(done)] {
    const std::string folder = CheckpointsPath(dir_);
    std::error_code ignored;  // if the folder cannot be made, the checkpoint says why
    std::filesystem::create_directories(folder, ignored);
    done(database_->Checkpoint(folder + "/" + name));
  });
}

Status RocksDisk::MarkForReset() {
  return storage::MarkForWipe(ResetMarkPath(dir_));
}

}  // namespace orrery::server
