#include "server/http/metrics_page.h"

#include <sys/resource.h>

#include "server/config/version.h"
#include "server/metrics/processor_time.h"

namespace orrery::server {
namespace {

struct ClientFigure {
  Counter LoopMetrics::* figure;
  std::string_view name;
  std::string_view help;
};

constexpr ClientFigure kClientFigures[] = {
    {&LoopMetrics::blocked_clients, "orrery_clients_blocked", "Clients that wait in a blocking command."},
    {&LoopMetrics::pending_replies, "orrery_commands_in_flight", "Commands that wait for their result."},
    {&LoopMetrics::connections_received, "orrery_connections_total", "Client connections accepted."},
    {&LoopMetrics::connections_rejected, "orrery_connections_rejected_total", "Client connections refused."},
    {&LoopMetrics::net_input_bytes, "orrery_client_received_bytes_total", "Bytes read from clients."},
    {&LoopMetrics::net_output_bytes, "orrery_client_sent_bytes_total", "Bytes sent to clients."},
    {&LoopMetrics::input_buffer_bytes, "orrery_client_input_buffer_bytes", "Memory for clients' commands."},
    {&LoopMetrics::output_buffer_bytes, "orrery_client_output_buffer_bytes", "Memory for unread replies."},
};

void WriteProcessMetrics(const PageInput& input, const NodeTotals& totals, Exposition* out) {
  const replication::ClusterView& view = *input.health.view;
  const membership::Member* self = view.Find(view.self);
  out->Begin("orrery_node_info", "The node's identity, in labels.");
  out->Sample({{"version", kReleaseVersion},
               {"node_id", view.self.ToHex()},
               {"zone", self == nullptr ? std::string_view() : self->zone}},
              1);
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  out->Single("process_cpu_seconds_total", "Processor time of all threads.",
              SecondsOf(usage.ru_stime) + SecondsOf(usage.ru_utime));
  out->Single("process_resident_memory_bytes", "Resident memory.", totals.files.memory.rss);
  out->Single("orrery_memory_allocated_bytes", "Memory in use, as the allocator counts it.",
              totals.files.memory.allocated);
  out->Single("orrery_start_time_seconds", "When this incarnation of the node began, in Unix time.",
              input.server.started_wall_ms / 1000);
  out->Single("orrery_loops", "Event loops, each with a thread.", input.server.workers.size());
}

void WriteClientMetrics(const PageInput& input, const LoopMetrics& metrics, Exposition* out) {
  out->Single("orrery_clients", "Connected clients.", input.server.clients.count.load());
  out->Single("orrery_clients_limit", "The setting maxclients.", input.config->maxclients);
  for (const ClientFigure& row : kClientFigures)
    out->Single<uint64_t>(row.name, row.help, metrics.*row.figure);
  out->Begin("orrery_clients_dropped_total", "Clients that the node has disconnected.");
  out->Sample<uint64_t>({{"reason", "input_limit"}}, metrics.query_limit_closed);
  out->Sample<uint64_t>({{"reason", "output_limit"}}, metrics.output_limit_closed);
  out->Sample<uint64_t>({{"reason", "memory"}}, metrics.evicted_clients);
  out->Sample<uint64_t>({{"reason", "idle"}}, metrics.timed_out);
  out->Begin("orrery_access_denied_total", "Logins and commands that were refused, as in ACL LOG.");
  for (const std::string_view reason : {"auth", "tls-cert", "command", "key", "channel", "database"})
    out->Sample({{"reason", reason}}, input.server.acl_log.Count(reason));
}

void WriteCertificateMetrics(const TlsContexts& tls, Exposition* out) {
  out->Begin("orrery_certificate_expiry_time_seconds", "When a certificate in use ends, in Unix time.");
  const auto write = [out](std::string_view role, const std::optional<runtime::CertificateFacts>& facts) {
    if (facts) out->Sample({{"role", role}}, facts->expires_s);
  };
  const runtime::TlsContextPtr& accepting = tls.for_clients ? tls.for_clients : tls.for_peers;
  if (accepting) write("server", accepting->certificate());
  if (tls.for_dialling) write("client", tls.for_dialling->certificate());
  if (const auto& either = accepting ? accepting : tls.for_dialling) write("ca", either->authority());
}

}  // namespace

HttpResponse MetricsPage(const PageInput& input) {
  const NodeTotals totals(input.server);
  Exposition out;
  WriteProcessMetrics(input, totals, &out);
  WriteClientMetrics(input, totals.metrics, &out);
  WriteCertificateMetrics(input.config->tls, &out);
  WriteClusterMetrics(input, totals, &out);
  WriteStorageMetrics(input.server, totals, &out);
  WriteErrorMetrics(totals.metrics.errors(), &out);
  WriteCommandMetrics(input.server, &out);
  return {HttpStatus::kOk, std::move(out).Take(), "text/plain; version=0.0.4; charset=utf-8"};
}

}  // namespace orrery::server
