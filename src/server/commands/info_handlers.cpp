#include <algorithm>

#include "server/commands/handler_tools.h"
#include "server/commands/info_data.h"

namespace orrery::server {
namespace {

struct Section {
  std::string_view name;
  std::string_view title;
  bool by_default;
  std::string (*write)(const InfoData& data);
};

constexpr Section kSections[] = {
    {"server", "Server", true, InfoServer},
    {"clients", "Clients", true, InfoClients},
    {"memory", "Memory", true, InfoMemory},
    {"persistence", "Persistence", true, InfoPersistence},
    {"stats", "Stats", true, InfoStats},
    {"replication", "Replication", true, InfoReplication},
    {"cpu", "CPU", true, InfoCpu},
    {"modules", "Modules", true, InfoModules},
    {"commandstats", "Commandstats", false, InfoCommandStats},
    {"errorstats", "Errorstats", true, InfoErrorStats},
    {"latencystats", "Latencystats", false, InfoLatencyStats},
    {"cluster", "Cluster", true, InfoCluster},
    {"keyspace", "Keyspace", true, InfoKeyspace},
    {"dynamo", "Dynamo", true, InfoDynamo},
    {"tls", "TLS", false, InfoTls},
    {"rocksdb", "RocksDB", false, InfoRocksdb},
};

constexpr Section kSentinelSections[] = {
    {"server", "Server", true, InfoServer},       {"clients", "Clients", true, InfoClients},
    {"stats", "Stats", true, InfoStats},          {"cpu", "CPU", true, InfoCpu},
    {"sentinel", "Sentinel", true, InfoSentinel},
};

/// names: the arguments of INFO.
bool IsChosen(const Section& section, commands::Args names) {
  if (names.empty()) return section.by_default;
  return std::ranges::any_of(names, [&](std::string_view name) {
    const auto is = [name](std::string_view word) { return commands::EqualsIgnoringCase(name, word); };
    return is(section.name) || is("all") || is("everything") || (section.by_default && is("default"));
  });
}

void Info(ServerCall& call) {
  const InfoData data(call.worker, call.session(), call.connection);
  const bool has_data = TraitsOf(data.face).has_data;
  std::span<const Section> sections = kSections;
  if (!has_data) sections = kSentinelSections;
  std::string text;
  for (const Section& section : sections) {
    if (!IsChosen(section, call.args.subspan(1))) continue;
    if (!text.empty()) text += "\r\n";
    text.append("# ").append(section.title).append("\r\n").append(section.write(data));
  }
  has_data ? call.reply.Verbatim("txt", text) : call.reply.BulkString(text);
}

constexpr ServerCommand kInfoHandlers[] = {{"info", Info, true}};

}  // namespace

InfoData::InfoData(Worker& asking, const Session& session, const ClientConnection* connection)
    : NodeTotals(asking.state()),
      worker(asking),
      client(connection),
      face(session.face),
      uses_tls(session.uses_tls) {}

types::KeyTotals CountNodeKeys(const ServerState& state, Face face) {
  return CountKeysOfNode(state,
                         face == Face::kCluster ? types::SlotShare::kCoordinated : types::SlotShare::kStored);
}

std::span<const ServerCommand> InfoHandlers() {
  return kInfoHandlers;
}

}  // namespace orrery::server
