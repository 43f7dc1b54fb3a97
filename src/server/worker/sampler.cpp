#include "server/worker/sampler.h"

#include <algorithm>
#include <utility>

namespace orrery::server {
namespace {

constexpr int kTicksPerFullRead = 10;

}  // namespace

MemoryFacts Sampler::ReadMemory() {
  MemoryFacts memory = ReadMemoryFacts();
  const std::lock_guard lock(mutex_);
  latest_.memory = memory;
  peak_bytes_ = std::max(peak_bytes_, memory.allocated);
  return memory;
}

FileFacts Sampler::Read(const NodeAccess& node) {
  FileFacts facts{ReadMemory(), node.StoreProperties()};
  const std::lock_guard lock(mutex_);
  latest_.store = facts.store;
  return facts;
}

MemoryFacts Sampler::ReadAndFitCaches(NodeAccess* node, const MemoryBudget& budget) {
  FileFacts facts = Read(*node);
  const CacheBytes used{node->StoreCounters()["row_cache_bytes"], facts.store["block_cache_bytes"]};
  const uint64_t known = used.total() + facts.store["memtable_bytes"] + facts.memory.purgeable;
  node->LimitCaches(fitter_.Fit(budget, used, facts.memory.rss - std::min(facts.memory.rss, known)));
  FitHugePages(facts.memory, budget.total());
  return facts.memory;
}

void Sampler::Tick(NodeAccess* node, uint64_t commands, const MemoryBudget& budget,
                   runtime::TaskThread* reader) {
  if (is_reading_) return;  // tasks must not pile up behind a disk that hangs
  const bool reads_all = ++ticks_since_read_ == kTicksPerFullRead;
  if (std::exchange(commands_, commands) == commands && !reads_all) return;
  if (reads_all) ticks_since_read_ = 0;
  is_reading_ = true;
  reader->Post([this, node, reads_all, budget] {
    const MemoryFacts memory = reads_all ? ReadAndFitCaches(node, budget) : ReadMemory();
    if (IsWorthPurging(memory, budget.total())) PurgeMemory();
    is_reading_ = false;
  });
}

FileFacts Sampler::Latest() const {
  const std::lock_guard lock(mutex_);
  return latest_;
}

uint64_t Sampler::peak_bytes() const {
  const std::lock_guard lock(mutex_);
  return peak_bytes_;
}

}  // namespace orrery::server
