#include "storage/rocks/damage/rocks_rescue.h"

#include <rocksdb/env.h>
#include <rocksdb/ldb_tool.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/utilities/ldb_cmd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <set>
#include <utility>

#include "orrery/base/codec.h"
#include "orrery/base/folder_sync.h"
#include "orrery/storage/disk_space.h"
#include "storage/rocks/damage/read_only_database.h"
#include "storage/rocks/damage/rocks_salvage.h"
#include "storage/rocks/rocks_instance.h"
#include "storage/rocks/rocks_options.h"
#include "storage/rocks/rocks_status.h"

namespace orrery::storage {
namespace {

constexpr std::string_view kSuspect = "/orrery-suspect";
constexpr std::string_view kLost = "/orrery-lost";
constexpr std::string_view kSalvage = "/orrery-salvage-";
constexpr std::string_view kDamaged = "/damaged";
constexpr uint8_t kFormat = 1;
// Begins the file kSuspect, for Copies::kElsewhere.
constexpr std::string_view kCopiesElsewhere = "other nodes have the rows\n";

constexpr std::string_view kAdvice =
    "Restore the directory from a checkpoint, or remove it. The node then starts without data and with a new "
    "id, which must replace the old id in the cluster";

bool IsDigit(char c) {
  return c >= '0' && c <= '9';
}

// The numbers of the table files that a message of RocksDB names, such as "000012.sst". For a missing file,
// the message may have the older extension ".ldb".
std::set<uint64_t> NamedFiles(std::string_view text) {
  std::set<uint64_t> numbers;
  for (size_t dot = text.find('.'); dot != std::string_view::npos; dot = text.find('.', dot + 1)) {
    const std::string_view extension = text.substr(dot + 1, 3);
    if (extension != "sst" && extension != "ldb") continue;
    uint64_t number = 0;
    uint64_t power = 1;
    for (size_t i = dot; i > 0 && IsDigit(text[i - 1]) && dot - i < 18; --i, power *= 10) {
      number += power * static_cast<uint64_t>(text[i - 1] - '0');
    }
    if (power > 1) numbers.insert(number);
  }
  return numbers;
}

void EncodeRange(const LostRange& range, Encoder* out) {
  out->PutU8(static_cast<uint8_t>(range.table));
  out->PutBytes(range.first);
  out->PutBytes(range.last);
}

}  // namespace

std::vector<TableFile> ListTableFiles(rocksdb::DB* db) {
  std::vector<rocksdb::LiveFileMetaData> metadata;
  db->GetLiveFilesMetaData(&metadata);
  std::vector<TableFile> files;
  for (const auto& live : metadata) {
    TableFile file{live.file_number, live.directory + "/" + live.relative_filename, live.size, {}, false};
    for (size_t i = 0; i < kTableCount && !file.is_known_table; ++i) {
      if (FamilyName(static_cast<Table>(i)) != live.column_family_name) continue;
      file.range = {static_cast<Table>(i), live.smallestkey, live.largestkey};
      file.is_known_table = true;
    }
    files.push_back(std::move(file));
  }
  return files;
}

// VerifyChecksum misses the partitions of the filter. The reader checks them when it loads them into a cache.
Status CheckTableFile(const RocksOptions& options, const TableFile& file) {
  const rocksdb::Options reading = OptionsOfLooseFile(options, file.range.table);
  uint64_t bytes = 0;
  Status status = FromRead(reading.env->GetFileSize(file.path, &bytes), file.path);
  if (status.ok() && bytes != file.bytes) {
    status = Status::Corruption(file.path + " has " + std::to_string(bytes) + " bytes instead of " +
                                std::to_string(file.bytes));
  }
  if (!status.ok()) return status;
  rocksdb::SstFileReader reader(reading);
  const rocksdb::Status opened = reader.Open(file.path);
  if (!opened.ok()) return FromRead(opened, "open " + file.path);
  rocksdb::ReadOptions options_of_read;
  options_of_read.fill_cache = false;
  return FromRead(reader.VerifyChecksum(options_of_read), "verify " + file.path);
}

rocksdb::Env* RocksRescue::env() const {
  return options_.env != nullptr ? options_.env : rocksdb::Env::Default();
}

void RocksRescue::Log(const std::string& line) const {
  if (options_.log) options_.log(line);
}

// Writes a file atomically. It is on the disk under its name when this returns.
Status RocksRescue::WriteFile(const std::string& name, std::string_view bytes) const {
  const std::string path = options_.path + name;
  rocksdb::Status written =
      rocksdb::WriteStringToFile(env(), rocksdb::Slice(bytes.data(), bytes.size()), path + ".new", true);
  if (written.ok()) written = env()->RenameFile(path + ".new", path);
  return written.ok() ? SyncFolder(options_.path) : FromRocks(written, "write " + path);
}

Status RocksRescue::Suspect(std::string_view why, Copies copies) const {
  const std::string_view head = copies == Copies::kElsewhere ? kCopiesElsewhere : "";
  return WriteFile(std::string(kSuspect), std::string(head).append(why));
}

bool RocksRescue::IsSuspected() const {
  return env()->FileExists(options_.path + std::string(kSuspect)).ok();
}

Result<size_t> RocksRescue::Run(std::string_view why) {
  const std::string lock_path = options_.path + "/LOCK";
  rocksdb::FileLock* lock = nullptr;
  if (const rocksdb::Status locked = env()->LockFile(lock_path, &lock); !locked.ok()) {
    return Status::IoError("lock " + lock_path + ": " + locked.ToString());
  }
  auto taken_out = RunLocked(why);
  env()->UnlockFile(lock).PermitUncheckedError();
  return taken_out;
}

Result<size_t> RocksRescue::RunLocked(std::string_view why) {
  std::string noted;
  if (!rocksdb::ReadFileToString(env(), options_.path + std::string(kSuspect), &noted).ok()) noted.clear();
  const Copies copies = noted.starts_with(kCopiesElsewhere) ? Copies::kElsewhere : Copies::kUnknown;
  const auto files = List();
  if (!files.ok()) return files.status();
  const std::vector<TableFile> damaged = FindDamaged(*files, std::string(why) + noted, copies);
  for (const TableFile& file : damaged) {
    if (file.range.table == Table::kNode) {
      return Status::Corruption("The file " + file.path + " is damaged. It has this node's identity. " +
                                std::string(kAdvice));
    }
  }
  if (Status s = Salvage(damaged); !s.ok()) return s;
  for (const TableFile& file : damaged) {
    if (Status s = TakeOut(file); !s.ok()) return s;
  }
  if (copies == Copies::kElsewhere) DeleteIfShortOfRoom(damaged);
  env()->DeleteFile(options_.path + std::string(kSuspect)).PermitUncheckedError();
  return damaged.size();
}

// The table files according to the MANIFEST, whether they exist or not.
Result<std::vector<TableFile>> RocksRescue::List() const {
  const auto database = ReadOnlyDatabase::Open(options_, ReadOnlyDatabase::Use::kListFiles);
  if (database.ok()) return ListTableFiles(&(*database)->db());
  return Status::Corruption("The database in " + options_.path + " cannot be read at all (" +
                            database.status().message() + "): its CURRENT or MANIFEST file is damaged. " +
                            std::string(kAdvice));
}

// First checks the files that `why` names, and those that are missing or have the wrong size. If none of
// these is damaged, it reads all others. With copies elsewhere, it always reads some, because a failing disk
// has often damaged more, and each would cost a restart.
std::vector<TableFile> RocksRescue::FindDamaged(std::vector<TableFile> files, std::string_view why,
                                                Copies copies) const {
  const std::set<uint64_t> named = NamedFiles(why);
  const auto others = std::ranges::partition(files, [&](const TableFile& file) {
    uint64_t bytes = 0;
    return named.contains(file.number) || !env()->GetFileSize(file.path, &bytes).ok() || bytes != file.bytes;
  });
  std::vector<TableFile> damaged;
  const auto is_sound = [&](const TableFile& file) {
    const Status status = CheckTableFile(options_, file);
    if (status.code() != StatusCode::kCorruption) return true;
    Log("a table file is damaged: " + status.message());
    damaged.push_back(file);
    return false;
  };
  std::for_each(files.begin(), others.begin(), is_sound);
  if (damaged.empty()) {
    std::ranges::for_each(others, is_sound);
  } else if (copies == Copies::kElsewhere) {
    // Files of about the same age are likely to be neighbours on the disk.
    std::ranges::sort(others, {}, [first = damaged.front().number](const TableFile& file) {
      return std::max(file.number, first) - std::min(file.number, first);
    });
    uint64_t sound_bytes = 0;
    for (auto file = others.begin(); file != others.end() && sound_bytes < options_.rescue_sound_bytes;
         ++file)
      sound_bytes = is_sound(*file) ? sound_bytes + file->bytes : 0;
  }
  return damaged;
}

// The whole ranges count as lost until Restore() is done, so a crash or a full disk leaves nothing unnoticed.
Status RocksRescue::Salvage(const std::vector<TableFile>& files) {
  if (files.empty()) return Status::Ok();
  const auto earlier = Lost();
  if (!earlier.ok()) return earlier.status();
  std::vector<LostRange> whole = *earlier;
  std::vector<std::string> paths;
  for (const TableFile& file : files) {
    if (file.is_known_table && !std::ranges::contains(whole, file.range)) whole.push_back(file.range);
    paths.push_back(file.path);
  }
  if (Status s = Remember(whole); !s.ok()) return s;

  holes_.reset();
  const auto salvage = RocksSalvage::Open(options_, paths);
  if (!salvage.ok()) {
    Log("cannot save anything of the damaged files: " + salvage.status().message());
    return Status::Ok();
  }
  std::vector<LostRange>& holes = holes_.emplace(*earlier);
  for (const TableFile& file : files) {
    if (!file.is_known_table) continue;
    Log("saving the readable part of " + file.path);
    const auto hole =
        (*salvage)->Save(file.range, SalvagePrefix(file.range.table) + std::to_string(file.number));
    if (!hole.ok()) Log("cannot " + hole.status().message());
    if (!hole.ok() || *hole) holes.push_back(hole.ok() ? **hole : file.range);
  }
  return Status::Ok();
}

std::string RocksRescue::SalvagePrefix(Table table) const {
  return options_.path + std::string(kSalvage) + std::string(FamilyName(table)) + "-";
}

// A saved file would undo later writes, so none may be left when this returns. For the same reason, the files
// are useless without `orrery-lost`: an earlier version has then run on the database.
Status RocksRescue::Restore(RocksInstance* instance) {
  std::vector<std::string> names;
  if (const rocksdb::Status listed = env()->GetChildren(options_.path, &names); !listed.ok())
    return FromRocks(listed, "list " + options_.path);
  const bool is_current = env()->FileExists(options_.path + std::string(kLost)).ok();
  for (const std::string& name : names) {
    const std::string path = options_.path + "/" + name;
    for (size_t i = 0; i < kTableCount; ++i) {
      const auto table = static_cast<Table>(i);
      if (!path.starts_with(SalvagePrefix(table))) continue;
      if (is_current && IsDigit(path.back())) Ingest(instance, table, path);
      if (const rocksdb::Status deleted = env()->DeleteFile(path); !deleted.ok() && !deleted.IsPathNotFound())
        return FromRocks(deleted, "delete " + path);
      if (Status s = SyncFolder(options_.path); !s.ok()) return s;
    }
  }
  return holes_ ? Remember(*std::exchange(holes_, std::nullopt)) : Status::Ok();
}

// RocksDB first flushes the memtable. If that failed, so would the whole database.
void RocksRescue::Ingest(RocksInstance* instance, Table table, const std::string& path) {
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  options.write_global_seqno = false;
  options.allow_blocking_flush = !instance->flushes_wait();
  const rocksdb::Status ingested =
      instance->db().IngestExternalFile(instance->family(table), {path}, options);
  if (ingested.ok()) return;
  Log("cannot put " + path + " into the database: " + ingested.ToString());
  holes_.reset();
}

Status RocksRescue::Remember(const std::vector<LostRange>& lost) const {
  if (lost.empty()) return ForgetLost();
  std::string bytes;
  Encoder out(&bytes);
  out.PutU8(kFormat);
  out.PutVarint(lost.size());
  for (const LostRange& range : lost) EncodeRange(range, &out);
  return WriteFile(std::string(kLost), bytes);
}

// RocksDB's own tool removes the file from the MANIFEST and changes nothing else. If the file exists, the
// tool tries to read it, so it is moved away first.
Status RocksRescue::TakeOut(const TableFile& file) {
  const std::string db = "--db=" + options_.path;
  const std::string number = std::to_string(file.number);
  env()->CreateDirIfMissing(options_.path + std::string(kDamaged)).PermitUncheckedError();
  // This fails if the file is missing.
  env()->RenameFile(file.path, KeptPath(file)).PermitUncheckedError();
  const std::array<const char*, 4> words = {"ldb", db.c_str(), "unsafe_remove_sst_file", number.c_str()};
  rocksdb::Options tool_options;
  tool_options.env = env();
  const int code = rocksdb::LDBCommandRunner::RunCommand(static_cast<int>(words.size()), words.data(),
                                                         tool_options, rocksdb::LDBOptions(), nullptr);
  if (code != 0) return Status::IoError("cannot remove " + file.path + " from the database");
  Log("took the damaged table file " + file.path +
      " out of the database; what could not be read must come from other nodes");
  return Status::Ok();
}

std::string RocksRescue::KeptPath(const TableFile& file) const {
  return options_.path + std::string(kDamaged) + "/" + std::to_string(file.number) + ".sst";
}

// The repair may have to fetch as much as these files hold.
void RocksRescue::DeleteIfShortOfRoom(const std::vector<TableFile>& taken_out) const {
  const std::optional<DiskSpace> disk = MeasureDisk(options_.path);
  if (!disk || taken_out.empty()) return;
  uint64_t needed = WorkingRoom(disk->total, options_.write_buffer_bytes);
  for (const TableFile& file : taken_out) needed += file.bytes;
  if (disk->free >= needed) return;
  Log("the damaged files are not kept, because the repair needs their room");
  for (const TableFile& file : taken_out) env()->DeleteFile(KeptPath(file)).PermitUncheckedError();
}

Result<std::vector<LostRange>> RocksRescue::Lost() const {
  std::vector<LostRange> lost;
  const std::string path = options_.path + std::string(kLost);
  std::string bytes;
  const rocksdb::Status read = rocksdb::ReadFileToString(env(), path, &bytes);
  if (env()->FileExists(path).IsNotFound()) return lost;
  if (!read.ok()) return FromRocks(read, "read " + path);
  Decoder in(bytes);
  const uint8_t format = in.GetU8();
  const uint64_t count = in.GetCount(3);
  for (uint64_t i = 0; i < count && in.ok(); ++i) {
    LostRange range;
    const uint8_t table = in.GetU8();
    if (table >= kTableCount) in.Fail();
    range.table = static_cast<Table>(table);
    range.first = in.GetBytes();
    range.last = in.GetBytes();
    lost.push_back(std::move(range));
  }
  if (!in.done() || format != kFormat) {
    return Status::Corruption(path + " is damaged. It lists the data that the database has lost. " +
                              std::string(kAdvice));
  }
  return lost;
}

Status RocksRescue::ForgetLost() const {
  const std::string path = options_.path + std::string(kLost);
  if (env()->FileExists(path).IsNotFound()) return Status::Ok();
  return FromRocks(env()->DeleteFile(path), "delete " + path);
}

size_t RocksRescue::damaged_files() const {
  std::vector<std::string> names;
  if (!env()->GetChildren(options_.path + std::string(kDamaged), &names).ok()) return 0;
  return static_cast<size_t>(std::count_if(names.begin(), names.end(),
                                           [](const std::string& name) { return name.ends_with(".sst"); }));
}

}  // namespace orrery::storage
