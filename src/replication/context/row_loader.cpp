#include "replication/context/row_loader.h"

#include <algorithm>

#include "orrery/base/hash.h"
#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/slot_row_key.h"

namespace orrery::replication {
namespace {

constexpr size_t kReadsForEventsMax = 1024;
constexpr size_t kEventBytesMax = size_t{64} << 10;  // a longer one is not worth decoding twice

bool IsOfStoredRow(const causality::RowChange& change) {
  return !change.removed.empty() || std::ranges::any_of(change.added, [](const causality::Cell& cell) {
    return cell.birth != cell.dot.counter;
  });
}

uint64_t IdOfRead(const storage::DiskRead& read) {
  return Hash64(read.start(), read.rows_max * storage::kTableCount + static_cast<uint64_t>(read.table));
}

}  // namespace

RowLoader::Ticket RowLoader::AskFor(const Request& request) {
  if (reads_.size() >= storage::kReadsPerGroup) Start();
  const size_t before = reads_.size();
  const bool has_collections = context_.slots->At(request.slot).collection_rows() > 0;
  context_.executor->GuessMisses(request, has_collections, *context_.store, &reads_);
  if (reads_.size() == before) return 0;
  ORRERY_MARK("request waits for rows from the disk");
  return TicketFrom(before);
}

// A new row needs no read ahead, because the filters of the table files rule it out.
RowLoader::Ticket RowLoader::AskFor(const causality::EncodedEvent& event) {
  if (event.bytes.size() > kEventBytesMax || asked_.size() >= kReadsForEventsMax) return 0;
  // Most events change one row, and need no decoding if it is in memory.
  const std::string_view first_row = causality::FirstRowKeyOf(event);
  if (!first_row.empty() && causality::CountSteps(event, /*enough=*/2) == 1 &&
      !context_.store->Lacks(storage::Table::kRows, storage::SlotRowKey(event.slot, first_row)))
    return 0;
  if (reads_.size() >= storage::kReadsPerGroup) Start();
  const size_t before = reads_.size();
  const auto add_summary = [&](std::string_view row_key) {
    const size_t size = storage::KeyPrefixSize(row_key);
    if (size > 0) AddIfLacking(storage::Table::kIndex, event.slot, row_key.substr(0, size));
  };
  causality::Event head;
  causality::EventReader reader(event.bytes, &head);
  while (const auto scope = reader.NextScope()) add_summary(scope->prefix);
  for (causality::RowChange change; reader.Next(&change);) {
    if (IsOfStoredRow(change)) AddIfLacking(storage::Table::kRows, event.slot, change.row_key);
    if (storage::IsCollectionRow(change.row_key)) add_summary(change.row_key);
  }
  if (reads_.size() > before) ORRERY_MARK("event waits for rows from the disk");
  return TicketFrom(before);
}

void RowLoader::AddIfLacking(storage::Table table, SlotId slot, std::string_view key) {
  const storage::SlotRowKey stored_key(slot, key);
  if (context_.store->Lacks(table, stored_key)) reads_.push_back({table, std::string(stored_key.view())});
}

// The ticket for the open group's reads from this one on. Drops those that are asked for already: many
// requests may wait for one large value, which must not be read once for each of them.
RowLoader::Ticket RowLoader::TicketFrom(size_t first) {
  Ticket ticket = 0;
  const auto is_asked_for = [&](const storage::DiskRead& read) {
    const auto [entry, is_new] = asked_.try_emplace(IdOfRead(read), open_);
    ticket = std::max(ticket, entry->second);
    return !is_new;
  };
  reads_.erase(std::remove_if(reads_.begin() + static_cast<ptrdiff_t>(first), reads_.end(), is_asked_for),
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
      if (on_loaded_) on_loaded_(storage::LeadingSlot(read.key));
    }
  };
  context_.store->ReadSoon(std::exchange(reads_, {}), std::move(done));
  reads_.reserve(storage::kReadsPerGroup);
}

}  // namespace orrery::replication
