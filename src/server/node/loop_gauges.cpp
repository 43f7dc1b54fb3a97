#include "server/node/loop_gauges.h"

namespace orrery::server {
namespace {

void AddTotals(const replication::TransferProgress::Totals& part,
               replication::TransferProgress::Totals* sum) {
  sum->left += part.left;
  sum->done += part.done;
  sum->claimed += part.claimed;
  sum->bytes += part.bytes;
}

}  // namespace

void LoopLoad::Add(const LoopLoad& other) {
  holdings += other.holdings;
  requests += other.requests;
  forwarded += other.forwarded;
  AddTotals(other.taking, &taking);
  AddTotals(other.giving, &giving);
}

void LoopGauges::Measure(const replication::Shard& shard) {
  const replication::ShardStats& stats = shard.stats();
  LoopLoad load;
  load.holdings = shard.Holdings();
  load.requests = shard.pending();
  load.forwarded = stats.forwarded;
  load.taking.left = shard.transfer_target().waiting() + shard.transfer_target().under_way();
  load.taking.done = stats.placements_taken;
  load.taking.claimed = stats.placements_claimed;
  load.taking.bytes = stats.copied_bytes;
  load.giving.left = shard.transfer_source().to_give();
  load.giving.done = stats.placements_given;
  load.giving.bytes = stats.given_bytes;
  const std::lock_guard lock(mutex_);
  latest_ = load;
}

LoopLoad LoopGauges::Latest() const {
  const std::lock_guard lock(mutex_);
  return latest_;
}

}  // namespace orrery::server
