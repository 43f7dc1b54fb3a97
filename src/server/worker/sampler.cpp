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

void Sampler::Tick(const NodeAccess& node, uint64_t commands, uint64_t memory_budget,
                   runtime::TaskThread* reader) {
  if (is_reading_) return;  // tasks must not pile up behind a disk that hangs
  const bool reads_all = ++ticks_since_read_ == kTicksPerFullRead;
  if (std::exchange(commands_, commands) == commands && !reads_all) return;
  if (reads_all) ticks_since_read_ = 0;
  is_reading_ = true;
  reader->Post([this, &node, reads_all, memory_budget] {
    if (IsWorthPurging(reads_all ? Read(node).memory : ReadMemory(), memory_budget)) PurgeMemory();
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
