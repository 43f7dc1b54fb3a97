#include "replication/coordinator/row_loader.h"

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {
namespace {

// One thread reads a group, so its slots wait for each other. Smaller groups wake more threads.
constexpr size_t kReadsPerGroup = 16;

}  // namespace

RowLoader::Ticket RowLoader::AskFor(const Request& request) {
  if (reads_.size() >= kReadsPerGroup) Start();
  const size_t before = reads_.size();
  const bool has_collections = context_.slots->At(request.slot).collection_rows() > 0;
  context_.executor->GuessMisses(request, has_collections, *context_.store, &reads_);
  if (reads_.size() == before) return 0;
  ORRERY_MARK("request waits for rows from the disk");
  return open_;
}

void RowLoader::Start() {
  if (reads_.empty()) return;
  const Ticket ticket = open_++;
  running_.insert(ticket);
  auto done = [this, ticket, alive = std::weak_ptr(alive_)](const std::vector<storage::DiskRead>& reads) {
    if (alive.expired()) return;
    running_.erase(ticket);
    for (const storage::DiskRead& read : reads) on_loaded_(storage::LeadingSlot(read.key));
  };
  context_.store->ReadSoon(std::exchange(reads_, {}), std::move(done));
  reads_.reserve(kReadsPerGroup);
}

}  // namespace orrery::replication
