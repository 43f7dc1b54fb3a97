#include "replication/coordinator/row_loader.h"

#include <algorithm>

#include "orrery/base/hash.h"
#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {
namespace {

// One thread reads a group, so its slots wait for each other. Smaller groups wake more threads.
constexpr size_t kReadsPerGroup = 16;

uint64_t IdOfRead(const storage::DiskRead& read) {
  return Hash64(read.key, read.rows_max * storage::kTableCount + static_cast<uint64_t>(read.table));
}

}  // namespace

RowLoader::Ticket RowLoader::AskFor(const Request& request) {
  if (reads_.size() >= kReadsPerGroup) Start();
  const size_t before = reads_.size();
  const bool has_collections = context_.slots->At(request.slot).collection_rows() > 0;
  context_.executor->GuessMisses(request, has_collections, *context_.store, &reads_);
  if (reads_.size() == before) return 0;
  ORRERY_MARK("request waits for rows from the disk");
  // Many requests may wait for one large value, which must not be read once for each of them.
  Ticket ticket = 0;
  const auto is_asked_for = [&](const storage::DiskRead& read) {
    const auto [entry, is_new] = asked_.try_emplace(IdOfRead(read), open_);
    ticket = std::max(ticket, entry->second);
    return !is_new;
  };
  reads_.erase(std::remove_if(reads_.begin() + static_cast<ptrdiff_t>(before), reads_.end(), is_asked_for),
               reads_.end());
  return ticket;
}

void RowLoader::Start() {
  if (reads_.empty()) return;
  const Ticket ticket = open_++;
  running_.insert(ticket);
  auto done = [this, ticket, alive = std::weak_ptr(alive_)](const std::vector<storage::DiskRead>& reads) {
    if (alive.expired()) return;
    running_.erase(ticket);
    for (const storage::DiskRead& read : reads) {
      asked_.erase(IdOfRead(read));
      on_loaded_(storage::LeadingSlot(read.key));
    }
  };
  context_.store->ReadSoon(std::exchange(reads_, {}), std::move(done));
  reads_.reserve(kReadsPerGroup);
}

}  // namespace orrery::replication
