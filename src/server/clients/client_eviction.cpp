// maxmemory-clients: which clients are closed when all together use too much memory.

#include <algorithm>
#include <vector>

#include "server/clients/client_list.h"
#include "server/context/gather.h"

namespace orrery::server {
namespace {

/// How many clients of each loop are considered at a time.
constexpr size_t kCandidatesMax = 64;

struct LargeClient {
  uint64_t bytes = 0;
  uint64_t id = 0;
};

// Spare buffers go first. Otherwise a pool of idle connections would push out the one that is at work.
std::vector<LargeClient> LargestClients(ClientList& list) {
  std::vector<LargeClient> all;
  for (const auto& [id, client] : list.connected()) {
    client->FreeSpareMemory();
    if (!client->session().no_evict) all.push_back({client->memory_bytes(), id});
  }
  const size_t count = std::min(all.size(), kCandidatesMax);
  const auto is_larger = [](const LargeClient& a, const LargeClient& b) { return a.bytes > b.bytes; };
  std::partial_sort(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(count), all.end(), is_larger);
  all.resize(count);
  return all;
}

/// The largest clients that together use at least `excess` bytes.
std::vector<uint64_t> Choose(const std::vector<std::vector<LargeClient>>& by_loop, uint64_t excess) {
  std::vector<LargeClient> all;
  for (const auto& candidates : by_loop) all.append_range(candidates);
  std::sort(all.begin(), all.end(),
            [](const LargeClient& a, const LargeClient& b) { return a.bytes > b.bytes; });
  std::vector<uint64_t> chosen;
  for (const LargeClient& candidate : all) {
    if (excess == 0) break;
    excess -= std::min(excess, candidate.bytes);
    chosen.push_back(candidate.id);
  }
  return chosen;
}

}  // namespace

void ClientList::EvictBeyondLimit() {
  if (memory_limit_ == 0 || all_.memory.bytes() <= memory_limit_ || all_.is_evicting.exchange(true)) return;
  const auto close = [this, limit = memory_limit_](const std::vector<std::vector<LargeClient>>& by_loop) {
    const uint64_t now = all_.memory.bytes();
    const auto evict = [chosen = Choose(by_loop, now - std::min(now, limit))](ClientList& list) {
      for (const uint64_t id : chosen) list.Evict(id);
      return true;
    };
    GatherFrom<bool>(all_.lists, loop(), evict,
                     [this](const std::vector<bool>&) { all_.is_evicting = false; });
  };
  GatherFrom<std::vector<LargeClient>>(all_.lists, loop(), LargestClients, close);
}

void ClientList::Evict(uint64_t id) {
  ClientConnection* client = Find(id);
  if (client == nullptr) return;
  context_.log().Notice("Evicting client: {}", client->Describe());
  ++context_.metrics().evicted_clients;
  client->Close();
}

}  // namespace orrery::server
