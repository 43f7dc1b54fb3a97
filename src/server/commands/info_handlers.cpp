#include <sys/resource.h>

#include <algorithm>
#include <cctype>
#include <iterator>
#include <utility>

#include "server/commands/cluster_map.h"
#include "server/commands/handler_tools.h"
#include "server/commands/info_data.h"

namespace orrery::server {
namespace {

struct Section {
  std::string_view name;
  std::string_view title;
  bool by_default;
  bool shows_files;  ///< needs FileFacts
  std::string (*write)(const InfoData& data);
};

constexpr Section kSections[] = {
    {"server", "Server", true, false, InfoServer},
    {"clients", "Clients", true, false, InfoClients},
    {"memory", "Memory", true, true, InfoMemory},
    {"persistence", "Persistence", true, true, InfoPersistence},
    {"stats", "Stats", true, false, InfoStats},
    {"replication", "Replication", true, false, InfoReplication},
    {"cpu", "CPU", true, false, InfoCpu},
    {"modules", "Modules", true, false, InfoModules},
    {"commandstats", "Commandstats", false, false, InfoCommandStats},
    {"errorstats", "Errorstats", true, false, InfoErrorStats},
    {"latencystats", "Latencystats", false, false, InfoLatencyStats},
    {"cluster", "Cluster", true, false, InfoCluster},
    {"keyspace", "Keyspace", true, true, InfoKeyspace},
    {"dynamo", "Dynamo", true, false, InfoDynamo},
    {"rocksdb", "RocksDB", false, true, InfoRocksdb},
};

struct LoopPart {
  LoopMetrics metrics;
  LoopFacts facts;
  ActivityFacts activity;
  CpuTimes cpu;
  std::function<DatabasesFacts()> key_counter;
};

CpuTimes CpuOfThisThread() {
  rusage usage{};
  getrusage(RUSAGE_THREAD, &usage);
  return {usage.ru_stime, usage.ru_utime};
}

InfoData Sum(Worker& worker, const std::vector<LoopPart>& loops) {
  InfoData data{worker};
  data.first_loop = loops.front().cpu;
  for (const LoopPart& part : loops) {
    data.metrics.Merge(part.metrics);
    AddFacts(part.facts, &data.facts);
    data.activity.Add(part.activity);
  }
  return data;
}

bool ShowFiles(const std::set<std::string>& sections) {
  return std::any_of(std::begin(kSections), std::end(kSections), [&](const Section& section) {
    return section.shows_files && sections.contains(std::string(section.name));
  });
}

KeyCounters KeyCountersOf(const NodeAccess& node, Face face, const std::vector<LoopPart>& loops) {
  if (face == Face::kCluster) return {[&node, own = OwnSlots(node)] { return CountStoredKeys(node, own); }};
  KeyCounters counters;
  for (const LoopPart& part : loops) counters.push_back(part.key_counter);
  return counters;
}

void Info(ServerCall& call) {
  const ReplyTicket ticket = call.Defer();
  const std::set<std::string> sections = ChosenSections(call.args.subspan(1));
  const bool show_files = ShowFiles(sections);
  const auto ask = [show_files](Worker& worker) {
    return LoopPart{worker.SnapshotMetrics(), worker.node().Facts(), worker.node().Activity(),
                    CpuOfThisThread(), show_files ? worker.node().KeyCounter() : nullptr};
  };
  const auto write = [ticket, sections, protocol = call.session().protocol](const InfoData& data) {
    const std::string text = WriteInfo(data, sections);
    ticket.Answer(MakeReply(protocol, [&](resp::ReplyWriter& reply) { reply.Verbatim("txt", text); }));
  };
  const auto done = [show_files, write, face = call.session().face,
                     &worker = call.worker](const std::vector<LoopPart>& loops) {
    InfoData data = Sum(worker, loops);
    data.face = face;
    if (!show_files) return write(data);
    worker.state().ReadAside<FileFacts>(
        worker,
        [&node = worker.node(), counters = KeyCountersOf(worker.node(), face, loops)] {
          return ReadFileFacts(node, counters);
        },
        [write, data](FileFacts files) mutable {
          data.files = std::move(files);
          write(data);
        });
  };
  call.worker.state().Gather<LoopPart>(call.worker, ask, done);
}

constexpr ServerCommand kInfoHandlers[] = {{"info", Info, true}};

}  // namespace

void ActivityFacts::Add(const ActivityFacts& other) {
  keyspace.Add(other.keyspace);
  peer_bytes_received += other.peer_bytes_received;
  peer_bytes_sent += other.peer_bytes_sent;
  merges += other.merges;
  repairs += other.repairs;
}

FileFacts ReadFileFacts(const NodeAccess& node, const KeyCounters& key_counters) {
  FileFacts facts{ReadMemoryFacts(), node.StoreProperties()};
  for (const auto& count_keys : key_counters) {
    const DatabasesFacts databases = count_keys();
    facts.databases.resize(std::max(facts.databases.size(), databases.size()));
    for (size_t i = 0; i < databases.size(); ++i) {
      facts.databases[i].keys += databases[i].keys;
      facts.databases[i].expires += databases[i].expires;
    }
  }
  return facts;
}

void AddFacts(const LoopFacts& other, LoopFacts* sum) {
  for (const HintFacts& hints : other.hints) {
    bool found = false;
    for (HintFacts& mine : sum->hints) {
      if (mine.home != hints.home) continue;
      mine.events += hints.events;
      mine.bytes += hints.bytes;
      found = true;
    }
    if (!found) sum->hints.push_back(hints);
  }
  sum->links.insert(sum->links.end(), other.links.begin(), other.links.end());
  sum->slots_held += other.slots_held;
  sum->slots_in_service += other.slots_in_service;
  sum->rows += other.rows;
  sum->backlog_bytes += other.backlog_bytes;
  sum->writes_stopped = sum->writes_stopped || other.writes_stopped;
  if (!other.writes_stopped_reason.empty()) sum->writes_stopped_reason = other.writes_stopped_reason;
  for (const auto& [name, value] : other.counters) sum->counters[name] += value;
}

std::set<std::string> ChosenSections(commands::Args names) {
  std::set<std::string> chosen;
  const auto choose = [&chosen](bool all) {
    for (const Section& section : kSections) {
      if (all || section.by_default) chosen.emplace(section.name);
    }
  };
  if (names.empty()) choose(false);
  for (std::string_view name : names) {
    std::string lower;
    for (char c : name) lower += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    if (lower == "default") {
      choose(false);
    } else if (lower == "all" || lower == "everything") {
      choose(true);
    } else {
      chosen.insert(lower);
    }
  }
  return chosen;
}

std::string WriteInfo(const InfoData& data, const std::set<std::string>& sections) {
  std::string text;
  for (const Section& section : kSections) {
    if (!sections.contains(std::string(section.name))) continue;
    if (!text.empty()) text += "\r\n";
    text.append("# ").append(section.title).append("\r\n").append(section.write(data));
  }
  return text;
}

std::span<const ServerCommand> InfoHandlers() {
  return kInfoHandlers;
}

}  // namespace orrery::server
