#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "orrery/replication/request.h"
#include "orrery/storage/disk_read.h"
#include "replication/context/shard_context.h"

namespace orrery::replication {

/// Has the rows that a request or event will probably read loaded on other threads, so that only its slot
/// waits for the disk. It waits once. If the guess was wrong or the rows are gone again, it reads them on the
/// loop. The Coordinator and CatchUp have one each; used on their loop.
class RowLoader {
 public:
  /// Names a group of reads. 0: none.
  using Ticket = uint64_t;

  /// on_loaded: a request of this slot may be able to run now. Optional.
  explicit RowLoader(const ShardContext* context, std::function<void(SlotId)> on_loaded = nullptr)
      : context_(*context), on_loaded_(std::move(on_loaded)) {}

  /// Call this when the request arrives. It should not run until IsDone.
  Ticket Ask(const Request& request) { return context_.store->MayLack(request.slot) ? AskFor(request) : 0; }
  /// The same for an event of another node. Returns 0 if too many reads are under way: the loop then waits
  /// for the disk, which slows down the sender.
  Ticket Ask(const causality::EncodedEvent& event) {
    return context_.store->MayLack(event.slot) ? AskFor(event) : 0;
  }
  /// Call this after the last Ask of a turn. Both may call on_loaded.
  void Start();
  bool IsDone(Ticket ticket) const { return ticket == 0 || (ticket != open_ && !IsRunning(ticket)); }
  bool IsRunning(Ticket ticket) const { return running_.contains(ticket); }

 private:
  Ticket AskFor(const Request& request);
  Ticket AskFor(const causality::EncodedEvent& event);
  void AddIfLacking(storage::Table table, SlotId slot, std::string_view key);
  Ticket TicketFrom(size_t first);

  const ShardContext& context_;
  const std::function<void(SlotId)> on_loaded_;
  Ticket open_ = 1;
  std::vector<storage::DiskRead> reads_;  ///< of the open group
  std::set<Ticket> running_;
  std::unordered_map<uint64_t, Ticket> asked_;  ///< the reads of all these groups, by their hash
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  ///< the store may outlive this object
};

}  // namespace orrery::replication
