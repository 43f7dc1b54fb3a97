#include "storage/rocks/space/space_reclaimer.h"

#include <rocksdb/table_properties.h>

#include <algorithm>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "storage/rocks/rocks_options.h"

namespace orrery::storage {
namespace {

// A database that takes fewer entries per second is quiet.
constexpr uint64_t kQuietEntriesPerSecond = 2000;
// Zones that are this close share table files, so one compaction costs less than two.
constexpr uint64_t kJoinedGapBytes = uint64_t{256} << 20;

// The first key of a zone. For the zone after the last one, a key that follows all others.
std::string ZoneKey(size_t zone) {
  return zone < DeadBytes::kZones ? std::string(1, static_cast<char>(zone)) : std::string(64, '\xff');
}

struct ZoneSpan {
  size_t first = 0;
  size_t end = 0;  // excluded
};

uint64_t StoredIn(RocksInstance* instance, Table table, ZoneSpan span) {
  return span.first == span.end ? 0 : StoredBytes(instance, table, ZoneKey(span.first), ZoneKey(span.end));
}

uint64_t DeadIn(const DeadBytes::Zones& dead, ZoneSpan span) {
  return std::accumulate(dead.begin() + span.first, dead.begin() + span.end, uint64_t{0});
}

std::vector<ZoneSpan> FindDueZones(RocksInstance* instance, Table table, const DeadBytes::Zones& dead,
                                   uint64_t stored_per_dead) {
  std::vector<ZoneSpan> due;
  for (size_t zone = 0; zone < DeadBytes::kZones; ++zone) {
    if (dead[zone] == 0 || dead[zone] * stored_per_dead < StoredIn(instance, table, {zone, zone + 1}))
      continue;
    if (due.empty() || StoredIn(instance, table, {due.back().end, zone}) > kJoinedGapBytes)
      due.push_back({zone, zone});
    due.back().end = zone + 1;
  }
  return due;
}

// The share of the table's entries that were deleted before the database was opened, from 0 to 1.
double DeletedShare(RocksInstance* instance, Table table) {
  rocksdb::DB& db = instance->db();
  uint64_t entries = 0, deletions = 0;
  db.GetIntProperty(instance->family(table), rocksdb::DB::Properties::kNumEntriesActiveMemTable, &entries);
  db.GetIntProperty(instance->family(table), rocksdb::DB::Properties::kNumDeletesActiveMemTable, &deletions);
  rocksdb::TablePropertiesCollection files;
  db.GetPropertiesOfAllTables(instance->family(table), &files).PermitUncheckedError();
  for (const auto& [path, file] : files) {
    entries += file->num_entries;
    deletions += file->num_deletions;
  }
  if (deletions == 0) return 0;
  return entries <= 2 * deletions ? 1
                                  : static_cast<double>(deletions) / static_cast<double>(entries - deletions);
}

// The files tell how many entries were deleted, but not which ones, so they count as evenly spread.
void CountEarlierDeletions(RocksInstance* instance, Table table) {
  const double share = DeletedShare(instance, table);
  for (size_t zone = 0; share > 0 && zone < DeadBytes::kZones; ++zone) {
    const auto stored = static_cast<double>(StoredIn(instance, table, {zone, zone + 1}));
    instance->dead_bytes().Add(table, zone, static_cast<uint64_t>(share * stored));
  }
}

// The states of a zone's slots are small. So a large zone has the pieces of an event or a merge, which are
// too few to show in the number of deletions.
void CountEarlierPieces(RocksInstance* instance) {
  constexpr uint64_t kStatesBytesMax = uint64_t{1} << 20;
  for (size_t zone = 0; zone < DeadBytes::kZones; ++zone) {
    const uint64_t stored = StoredIn(instance, Table::kSlots, {zone, zone + 1});
    if (stored > kStatesBytesMax) instance->dead_bytes().Add(Table::kSlots, zone, stored);
  }
}

}  // namespace

SpaceReclaimer::SpaceReclaimer(Hooks hooks, std::chrono::milliseconds interval)
    : hooks_(std::move(hooks)), interval_(interval), thread_([this] { Run(); }) {}

SpaceReclaimer::~SpaceReclaimer() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

bool SpaceReclaimer::RequestFullCompaction() {
  const std::lock_guard lock(mutex_);
  if (requested_at_) return false;
  requested_at_ = Clock::now();
  ++requests_.count;
  wake_.notify_one();
  return true;
}

CompactionRequests SpaceReclaimer::requests() const {
  const std::lock_guard lock(mutex_);
  CompactionRequests requests = requests_;
  if (requested_at_) requests.running_s = (Clock::now() - *requested_at_) / std::chrono::seconds(1);
  return requests;
}

void SpaceReclaimer::SetDataLimit(uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  if (data_limit_.exchange(bytes) == bytes) return;
  has_new_limit_ = true;
  wake_.notify_one();
}

void SpaceReclaimer::Run() {
  while (true) {
    bool is_requested = false;
    {
      std::unique_lock lock(mutex_);
      wake_.wait_for(lock, interval_, [this] { return stopping_ || requested_at_ || has_new_limit_; });
      is_requested = requested_at_.has_value();
      has_new_limit_ = false;
    }
    if (stopping_) return;
    if (is_requested) ServeRequest();
    if (!hooks_.instance->has_failed()) Look(hooks_.instance);
  }
}

void SpaceReclaimer::ServeRequest() {
  const bool has_succeeded = CompactAll(hooks_.instance);
  if (!has_succeeded && !stopping_)
    Log("the requested compaction has failed: the disk may be full or damaged");
  const std::lock_guard lock(mutex_);
  requests_.failures_in_a_row = has_succeeded ? 0 : requests_.failures_in_a_row + 1;
  requests_.last_duration_s = (Clock::now() - *requested_at_) / std::chrono::seconds(1);
  requested_at_.reset();
}

bool SpaceReclaimer::CompactAll(RocksInstance* instance) {
  if (instance->has_failed() || instance->flushes_wait() || !instance->Flush().ok()) return false;
  ManualCompactor compactor(instance, &hooks_.check, &stopping_);
  for (size_t i = 0; i < kTableCount; ++i) {
    const auto table = static_cast<Table>(i);
    const DeadBytes::Zones dead = instance->dead_bytes().Of(table);
    if (!compactor.Compact({table, "", ZoneKey(DeadBytes::kZones)})) return false;
    for (size_t zone = 0; zone < DeadBytes::kZones; ++zone)
      instance->dead_bytes().Remove(table, zone, dead[zone]);
  }
  return true;
}

void SpaceReclaimer::Look(RocksInstance* instance) {
  for (const Table table : hooks_.pauser->TakeNewlyPaused())
    ManualCompactor(instance, &hooks_.check, &stopping_).SpreadLevelZero(table);
  const uint64_t sequence = instance->db().GetLatestSequenceNumber();
  const uint64_t entries = sequence - std::exchange(last_sequence_, sequence);
  if (instance->flushes_wait()) {
    // No compaction can see the deletions before they are flushed.
    if (!instance->TryResumeFlushes()) return;
    Log("the disk has room for flushes again");
  }
  FitDataLimit(instance);
  const bool counts_files = !std::exchange(has_counted_files_, true);
  for (size_t i = 0; i < kTableCount && !stopping_; ++i) {
    const auto table = static_cast<Table>(i);
    if (counts_files)
      table == Table::kSlots ? CountEarlierPieces(instance) : CountEarlierDeletions(instance, table);
    Reclaim(instance, table, ChooseThreshold(table, entries));
  }
}

void SpaceReclaimer::FitDataLimit(RocksInstance* instance) {
  const uint64_t limit = data_limit_;
  if (std::exchange(fitted_data_limit_, limit) != limit) instance->Resize(instance->sizes().ForDataOf(limit));
}

// A busy database compacts by itself, and its clients need the disk.
SpaceReclaimer::Threshold SpaceReclaimer::ChooseThreshold(Table table, uint64_t entries) const {
  constexpr Threshold kShortOfRoom{32, uint64_t{256} << 10};
  constexpr Threshold kQuiet{8, uint64_t{1} << 20};
  constexpr Threshold kBusy{2, uint64_t{1} << 30};
  constexpr Threshold kIdleJournal{kBusy.stored_per_dead, kQuiet.dead_bytes_min};
  if (hooks_.is_short_of_room()) return kShortOfRoom;
  // Every write ends as a deleted record of the journal, so even a trickle would cause flush after flush. In
  // a pause between writes, most records are still needed, but not for long.
  if (table == Table::kJournal) return entries > 0 ? kBusy : kIdleJournal;
  return entries * 1000 <= kQuietEntriesPerSecond * static_cast<uint64_t>(interval_.count()) ? kQuiet : kBusy;
}

void SpaceReclaimer::Reclaim(RocksInstance* instance, Table table, Threshold threshold) {
  const DeadBytes::Zones dead = instance->dead_bytes().Of(table);
  const uint64_t all_dead = DeadIn(dead, {0, DeadBytes::kZones});
  Retry& retry = retries_[table];
  if (all_dead < threshold.dead_bytes_min || (Clock::now() < retry.at && all_dead < retry.dead_bytes)) return;
  const std::vector<ZoneSpan> due = FindDueZones(instance, table, dead, threshold.stored_per_dead);
  uint64_t due_bytes = 0;
  for (const ZoneSpan span : due) due_bytes += DeadIn(dead, span);
  // Flushing all tables also frees the log.
  if (due_bytes < threshold.dead_bytes_min || !instance->Flush().ok()) return;
  ManualCompactor compactor(instance, &hooks_.check, &stopping_);
  for (const ZoneSpan span : due) {
    if (!compactor.Compact({table, ZoneKey(span.first), ZoneKey(span.end)})) {
      retry = {Clock::now() + kWaitWithoutRoom, all_dead + all_dead / 16};
      return;
    }
    for (size_t zone = span.first; zone < span.end; ++zone)
      instance->dead_bytes().Remove(table, zone, dead[zone]);
  }
  retry = {};
}

void SpaceReclaimer::Log(std::string_view line) const {
  if (hooks_.log) hooks_.log(line);
}

}  // namespace orrery::storage
