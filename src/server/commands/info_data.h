#pragma once

#include <sys/time.h>

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/metrics/metrics.h"
#include "server/node/node_access.h"
#include "server/process/memory_facts.h"
#include "server/worker.h"

namespace orrery::server {

struct CpuTimes {
  timeval system{};
  timeval user{};
};

/// Facts that come from files. Loops must not block on reading them.
struct FileFacts {
  MemoryFacts memory{};
  std::map<std::string, uint64_t> store{};  ///< NodeAccess::StoreProperties()
  DatabasesFacts databases{};
};
using KeyCounters = std::vector<std::function<DatabasesFacts()>>;  ///< one per loop
FileFacts ReadFileFacts(const NodeAccess& node, const KeyCounters& key_counters);

/// The input for INFO: totals over all loops, and node-wide state.
struct InfoData {
  Worker& worker;
  LoopMetrics metrics{};
  LoopFacts facts{};
  ActivityFacts activity{};
  CpuTimes first_loop{};
  FileFacts files{};
  Face face = Face::kShared;

  uint64_t counter(const std::string& name) const {
    const auto found = facts.counters.find(name);
    return found == facts.counters.end() ? 0 : found->second;
  }
};

/// Adds another loop's facts to the sum.
void AddFacts(const LoopFacts& other, LoopFacts* sum);

/// Which sections the arguments of INFO ask for: names, or default, all, everything.
std::set<std::string> ChosenSections(commands::Args names);
/// The text of the sections, in their fixed order.
std::string WriteInfo(const InfoData& data, const std::set<std::string>& sections);

// Each returns one section without its title, as "name:value\r\n" lines.
std::string InfoServer(const InfoData& data);
std::string InfoClients(const InfoData& data);
std::string InfoMemory(const InfoData& data);
std::string InfoPersistence(const InfoData& data);
std::string InfoStats(const InfoData& data);
std::string InfoReplication(const InfoData& data);
std::string InfoCpu(const InfoData& data);
std::string InfoModules(const InfoData& data);
std::string InfoCommandStats(const InfoData& data);
std::string InfoErrorStats(const InfoData& data);
std::string InfoLatencyStats(const InfoData& data);
std::string InfoCluster(const InfoData& data);
std::string InfoKeyspace(const InfoData& data);
std::string InfoDynamo(const InfoData& data);
std::string InfoRocksdb(const InfoData& data);

}  // namespace orrery::server
