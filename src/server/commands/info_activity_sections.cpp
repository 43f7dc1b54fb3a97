#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "server/commands/info_data.h"
#include "server/commands/replica_handlers.h"
#include "server/health/stop_safety.h"

namespace orrery::server {
namespace {

constexpr std::string_view kNoReplicationId = "0000000000000000000000000000000000000000";

double KiloBytes(double bytes) {
  return bytes / 1024;
}

template <typename NamedNumbers>
std::string LinesOf(const NamedNumbers& numbers) {
  std::string text;
  for (const auto& [name, value] : numbers)
    text.append(name).append(":").append(std::to_string(value)).append("\r\n");
  return text;
}

/// Over all loops. A cycle is a turn, and its duration is processor time. The commands' share is not
/// measured.
std::string EventLoopLines(const LoopMetrics& metrics) {
  const double turns_rate = metrics.turns_rate;
  return fmt::format(
      "eventloop_cycles:{}\r\neventloop_duration_sum:{}\r\neventloop_duration_cmd_sum:0\r\n"
      "instantaneous_eventloop_cycles_per_sec:{}\r\ninstantaneous_eventloop_duration_usec:{}\r\n",
      metrics.turns, metrics.busy_us, std::llround(turns_rate),
      turns_rate > 0 ? std::llround(metrics.busy_us_rate / turns_rate) : 0);
}

std::string SafeToStopLine(const Worker& worker) {
  const NodeHealthPtr health = worker.node().Health();
  const auto answer = [&](StopScope scope) {
    const auto obstacles = FindStopObstacles(*health, scope, worker.loop().MonotonicUs());
    return obstacles.empty() ? "yes" : obstacles.front().code;
  };
  return fmt::format("safe_to_stop:node={},zone={}\r\n", answer(StopScope::kNode), answer(StopScope::kZone));
}

}  // namespace

// Redis's fields in Redis's order, then ours. Evictions, forks, defragmentation and client tracking do not
// exist here and are reported as 0. So is the cost of purging, which is not measured.
std::string InfoStats(const InfoData& data) {
  const LoopMetrics& metrics = data.metrics;
  const ActivityFacts& activity = data.activity;
  uint64_t errors = 0;
  for (const auto& [word, count] : metrics.errors()) errors += count;
  const bool threaded = data.worker.state().workers.size() > 1;
  std::string text = fmt::format(
      "total_connections_received:{}\r\ntotal_commands_processed:{}\r\ninstantaneous_ops_per_sec:{}\r\n"
      "total_net_input_bytes:{}\r\ntotal_net_output_bytes:{}\r\ntotal_net_repl_input_bytes:{}\r\n"
      "total_net_repl_output_bytes:{}\r\ninstantaneous_input_kbps:{:.2f}\r\ninstantaneous_output_kbps:{:.2f}"
      "\r\n"
      "instantaneous_input_repl_kbps:{:.2f}\r\ninstantaneous_output_repl_kbps:{:.2f}\r\nrejected_connections:"
      "{}\r\n"
      "sync_full:{}\r\nsync_partial_ok:{}\r\nsync_partial_err:0\r\nexpired_keys:{}\r\n",
      metrics.connections_received, metrics.commands,
      std::llround(static_cast<double>(metrics.commands_rate)), metrics.net_input_bytes,
      metrics.net_output_bytes, activity.peer_bytes_received, activity.peer_bytes_sent,
      KiloBytes(metrics.input_rate), KiloBytes(metrics.output_rate), KiloBytes(metrics.peer_input_rate),
      KiloBytes(metrics.peer_output_rate), metrics.connections_rejected, activity.merges, activity.repairs,
      activity.keyspace.expired);
  const auto topics = [&](TopicKind kind) {
    return data.worker.bus().interests().CountTopics(kind, SubscribersSeenBy(data.face));
  };
  text += fmt::format(
      "expired_stale_perc:0.00\r\nexpired_time_cap_reached_count:0\r\nexpire_cycle_cpu_milliseconds:0\r\n"
      "evicted_keys:{}\r\nevicted_clients:{}\r\ntotal_eviction_exceeded_time:0\r\ncurrent_eviction_exceeded_"
      "time:0\r\n"
      "keyspace_hits:{}\r\nkeyspace_misses:{}\r\npubsub_channels:{}\r\npubsub_patterns:{}\r\n"
      "pubsubshard_channels:{}\r\n"
      "latest_fork_usec:0\r\ntotal_forks:0\r\nmigrate_cached_sockets:0\r\nslave_expires_tracked_keys:0\r\n"
      "active_defrag_hits:0\r\nactive_defrag_misses:0\r\nactive_defrag_key_hits:0\r\nactive_defrag_key_"
      "misses:0\r\n"
      "total_active_defrag_time:0\r\ncurrent_active_defrag_time:0\r\ntracking_total_keys:{}\r\n"
      "tracking_total_items:{}\r\ntracking_total_prefixes:{}\r\nunexpected_error_replies:0\r\n",
      activity.evicted_keys, metrics.evicted_clients, activity.keyspace.hits, activity.keyspace.misses,
      topics(TopicKind::kChannel), topics(TopicKind::kPattern), topics(TopicKind::kShardChannel),
      metrics.tracked_keys, metrics.tracked_items, topics(TopicKind::kKeyPrefix));
  text += fmt::format(
      "total_error_replies:{}\r\ndump_payload_sanitizations:0\r\ntotal_reads_processed:{}\r\n"
      "total_writes_processed:{}\r\nio_threaded_reads_processed:{}\r\nio_threaded_writes_processed:{}\r\n"
      "reply_buffer_shrinks:0\r\nreply_buffer_expands:0\r\nclient_query_buffer_limit_disconnections:{}\r\n"
      "client_output_buffer_limit_disconnections:{}\r\nclient_timeout_disconnections:{}\r\npending_replies:{}"
      "\r\n",
      errors, metrics.reads, metrics.writes, threaded ? metrics.reads : Counter(),
      threaded ? metrics.writes : Counter(), metrics.query_limit_closed, metrics.output_limit_closed,
      metrics.timed_out, metrics.pending_replies);
  text += EventLoopLines(metrics);
  constexpr std::pair<std::string_view, std::string_view> kDenials[] = {
      {"auth", "auth"},       {"cmd", "command"},       {"key", "key"},
      {"channel", "channel"}, {"tls_cert", "tls-cert"}, {"db", "database"}};
  for (const auto& [field, reason] : kDenials)
    text += fmt::format("acl_access_denied_{}:{}\r\n", field, data.worker.server().acl_log.Count(reason));
  return text;
}

/// In Redis terms, a node is a master unless the cluster follows a source. The Cluster and Dynamo sections
/// describe its peers.
std::string InfoReplication(const InfoData& data) {
  ReplicaInfo info{"role:master\r\n", data.worker.state().run_id, data.facts.counter("events_applied")};
  if (data.worker.following().is_active()) info = DescribeReplica(data.worker);
  return fmt::format(
      "{}connected_slaves:0\r\nmaster_failover_state:no-failover\r\nmaster_replid:{}\r\nmaster_"
      "replid2:{}\r\n"
      "master_repl_offset:{}\r\nsecond_repl_offset:-1\r\nrepl_backlog_active:1\r\nrepl_backlog_size:{}\r\n"
      "repl_backlog_first_byte_offset:0\r\nrepl_backlog_histlen:{}\r\n",
      info.role_lines, info.replication_id, kNoReplicationId, info.offset, data.worker.config().backlog_bytes,
      data.facts.backlog_bytes);
}

std::string InfoCommandStats(const InfoData& data) {
  std::string text;
  for (const CommandEntry& entry : ServerCommands().entries()) {
    CommandStats stats;
    for (const auto& worker : data.worker.state().workers) stats.AddCounts(worker->metrics().stats(entry.id));
    if (stats.calls == 0 && stats.rejected == 0 && stats.failed == 0) continue;
    const double per_call =
        stats.calls == 0 ? 0 : static_cast<double>(stats.usec) / static_cast<double>(stats.calls);
    text +=
        fmt::format("cmdstat_{}:calls={},usec={},usec_per_call={:.2f},rejected_calls={},failed_calls={}\r\n",
                    entry.full_name, stats.calls, stats.usec, per_call, stats.rejected, stats.failed);
  }
  return text;
}

std::string InfoErrorStats(const InfoData& data) {
  std::string text;
  for (const auto& [word, count] : data.metrics.errors())
    text += fmt::format("errorstat_{}:count={}\r\n", word, count);
  return text;
}

std::string InfoLatencyStats(const InfoData& data) {
  std::string text;
  for (const CommandEntry& entry : ServerCommands().entries()) {
    Histogram latency;
    for (const auto& worker : data.worker.state().workers)
      latency.Merge(worker->metrics().stats(entry.id).latency);
    if (latency.count() == 0) continue;
    std::string percentiles;
    for (double percent : data.worker.config().latency_percentiles) {
      percentiles += fmt::format("{}p{:.10g}={}.000", percentiles.empty() ? "" : ",", percent,
                                 latency.Percentile(percent));
    }
    text += fmt::format("latency_percentiles_usec_{}:{}\r\n", entry.full_name, percentiles);
  }
  return text;
}

// A standalone Redis shows all keys. INFO must never wait for peers, so we extrapolate from the stored slots.
std::string InfoKeyspace(const InfoData& data) {
  const types::KeyTotals totals = CountNodeKeys(data.worker.state(), data.face);
  const uint64_t slots = IsStandalone(data.face) ? totals.slots : kSlotCount;
  const auto shown = [slots](uint64_t count) { return slots == 0 ? count : count * kSlotCount / slots; };
  std::string text;
  for (size_t db = 0; db < totals.databases.size(); ++db) {
    const types::KeyCounts& facts = totals.databases[db];
    if (facts.keys > 0)
      text +=
          fmt::format("db{}:keys={},expires={},avg_ttl=0\r\n", db, shown(facts.keys), shown(facts.expires));
  }
  return text;
}

std::string InfoCluster(const InfoData& data) {
  return IsStandalone(data.face) ? "cluster_enabled:0\r\n" : "cluster_enabled:1\r\n";
}

/// The steps of leaving the cluster (docs/operate/cluster.md).
const char* LeavingText(const replication::ClusterView& view) {
  if (view.is_removed) return view.is_removal_known ? "left" : "redirecting";
  const membership::Member* self = view.Find(view.self);
  if (self == nullptr || self->state != membership::MemberState::kLeaving) return "no";
  switch (view.redirects) {
    case replication::Redirects::kNone:
      return view.is_draining ? "redirecting" : "handing_over";
    case replication::Redirects::kClusterClients:
      return "forwarding";
    case replication::Redirects::kAll:
      break;
  }
  return "redirecting";
}

std::string InfoDynamo(const InfoData& data) {
  const replication::ClusterViewPtr view = data.worker.node().View();
  const HintFacts hints = data.facts.AllHints();
  std::string text = fmt::format(
      "node_id:{}\r\nincarnation:{}\r\nring_fingerprint:{:016x}\r\nmembers:{}\r\nmembers_alive:{}\r\n"
      "leaving:{}\r\n"
      "replication_factor:{}\r\nread_quorum:{}\r\nwrite_quorum:{}\r\neffective_read_quorum:{}\r\n"
      "effective_write_quorum:{}\r\nslots_held:{}\r\nslots_in_service:{}\r\nrows:{}\r\nhints:{}\r\nhint_"
      "bytes:{}\r\n"
      "links_up:{}\r\nbacklog_bytes:{}\r\n",
      view->self.ToName(), data.worker.node().Incarnation(), view->ring->Fingerprint(), view->members.size(),
      view->alive.size(), LeavingText(*view), view->replication_factor, view->read_quorum, view->write_quorum,
      view->R(), view->W(), data.facts.slots_held, data.facts.slots_in_service, data.facts.rows, hints.events,
      hints.bytes, data.facts.links.size(), data.facts.backlog_bytes);
  text += fmt::format("awaits_cluster:{:d}\r\nforeign_nodes:{}\r\n", view->awaits_meeting,
                      view->foreign_nodes.size());
  text += fmt::format("coordinator_rank:{}\r\nwrite_zones:{}\r\n", NameOf(view->roles.RankOf(view->self)),
                      view->write_zones);
  text += SafeToStopLine(data.worker);
  auto counters = data.facts.counters;
  std::ranges::sort(counters);
  return text + LinesOf(counters);
}

std::string InfoRocksdb(const InfoData& data) {
  std::map<std::string, uint64_t> numbers = data.worker.node().StoreCounters();
  numbers.insert(data.files.store.begin(), data.files.store.end());  // keeps those that are there
  return LinesOf(numbers);
}

}  // namespace orrery::server
