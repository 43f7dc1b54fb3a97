#include "storage/rocks/space/range_deletion_cleaner.h"

#include <rocksdb/table_properties.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/rocks/rocks_status.h"
#include "storage/rocks/space/rocks_compaction.h"

namespace orrery::storage {
namespace {

constexpr std::chrono::seconds kFirstWait{30};
constexpr std::chrono::seconds kLongestWait{3600};
// Compacting after every single range deletion would cost more than the guard.
constexpr std::chrono::seconds kWaitWhenClean{600};

std::string_view NameOf(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

// Returns the names of the files that contain range deletions. Each table is examined at one instant, so a
// running compaction cannot hide any.
Result<std::set<std::string, std::less<>>> FindRangeDeletions(RocksInstance* instance) {
  std::set<std::string, std::less<>> names;
  for (size_t i = 0; i < kTableCount; ++i) {
    rocksdb::TablePropertiesCollection properties;
    const rocksdb::Status read =
        instance->db().GetPropertiesOfAllTables(instance->family(static_cast<Table>(i)), &properties);
    if (!read.ok()) return FromRead(read, "read the properties of table files");
    for (const auto& [path, of_file] : properties) {
      if (of_file->num_range_deletions > 0) names.emplace(NameOf(path));
    }
  }
  return names;
}

}  // namespace

RangeDeletionCleaner::RangeDeletionCleaner(Hooks hooks)
    : hooks_(std::move(hooks)), thread_([this] { Run(); }) {}

RangeDeletionCleaner::~RangeDeletionCleaner() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

// A snapshot or a damaged file can prevent a compaction. It is then tried again, after longer
// and longer waits.
void RangeDeletionCleaner::Run() {
  std::chrono::seconds wait = kFirstWait;
  while (!stopping_) {
    const bool clean = !hooks_.instance->may_have_range_deletions() || Clean(hooks_.instance);
    wait = clean ? kWaitWhenClean : std::min(2 * wait, kLongestWait);
    if (hooks_.after_pass) hooks_.after_pass();
    std::unique_lock lock(mutex_);
    wake_.wait_for(lock, wait, [this] { return stopping_.load(); });
  }
}

/// Compacts all range deletions away. Returns whether none are left.
bool RangeDeletionCleaner::Clean(RocksInstance* instance) {
  const uint64_t written = instance->range_deletions_written();
  // Memtables have range deletions only if some were written since the database was opened.
  if (written > 0 && !instance->Flush().ok()) return false;
  const auto found = FindRangeDeletions(instance);
  if (!found.ok()) return false;
  if (!found->empty() && hooks_.log) {
    hooks_.log("compacting " + std::to_string(found->size()) + " table files that hold range deletions");
  }
  for (const TableFile& file : ListTableFiles(&instance->db())) {
    if (stopping_ || (found->contains(NameOf(file.path)) && !Compact(instance, file))) return false;
  }
  // A compaction keeps a range deletion if an older snapshot exists.
  const auto left = FindRangeDeletions(instance);
  if (!left.ok() || !left->empty()) return false;
  instance->NoteNoneAmongFirst(written);
  return !instance->may_have_range_deletions();
}

bool RangeDeletionCleaner::Compact(RocksInstance* instance, const TableFile& file) {
  const std::vector<TableFile> files = ListTableFiles(&instance->db());
  const bool is_live = std::any_of(files.begin(), files.end(),
                                   [&](const TableFile& live) { return live.number == file.number; });
  if (!is_live) return true;  // compacted together with an earlier file
  return ManualCompactor(instance, &hooks_.check, &stopping_).Compact(file.range);
}

}  // namespace orrery::storage
