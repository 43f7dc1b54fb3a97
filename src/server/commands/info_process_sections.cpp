#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <climits>

#include "server/commands/handler_tools.h"
#include "server/commands/info_data.h"
#include "server/config/eviction_settings.h"
#include "server/config/version.h"
#include "server/export/backup_rule.h"
#include "server/metrics/processor_time.h"

namespace orrery::server {
namespace {

std::string SystemName() {
  utsname name{};
  if (uname(&name) != 0) return "unknown";
  return fmt::format("{} {} {}", name.sysname, name.release, name.machine);
}

std::string_view SupervisedName(Supervised supervised) {
  switch (supervised) {
    case Supervised::kNo:
      return "no";
    case Supervised::kAuto:
      return "auto";
    case Supervised::kSystemd:
      return "systemd";
    case Supervised::kUpstart:
      break;
  }
  return "upstart";
}

uint64_t Minus(uint64_t a, uint64_t b) {
  return a - std::min(a, b);
}

std::string ScriptMemory(const InfoData& data) {
  const ScriptRegistry::Totals code = data.worker.scripts().Count();
  const uint64_t code_bytes = code.script_bytes + code.library_bytes;
  const uint64_t eval_bytes = data.metrics.script_vm_bytes;
  const uint64_t vm_bytes = eval_bytes + data.metrics.function_vm_bytes;
  return fmt::format(
      "used_memory_lua:{}\r\nused_memory_vm_eval:{}\r\nused_memory_lua_human:{}\r\n"
      "used_memory_scripts_eval:{}\r\n"
      "number_of_cached_scripts:{}\r\nnumber_of_functions:{}\r\nnumber_of_libraries:{}\r\n"
      "used_memory_vm_functions:{}\r\nused_memory_vm_total:{}\r\nused_memory_vm_total_human:{}\r\n"
      "used_memory_functions:{}\r\nused_memory_scripts:{}\r\nused_memory_scripts_human:{}\r\n",
      eval_bytes, eval_bytes, HumanBytes(eval_bytes), code.script_bytes, code.scripts, code.functions,
      code.libraries, data.metrics.function_vm_bytes, vm_bytes, HumanBytes(vm_bytes), code.library_bytes,
      code_bytes, HumanBytes(code_bytes));
}

std::string CertificateLines(std::string_view role, const std::optional<runtime::CertificateFacts>& facts,
                             int64_t now_s) {
  if (!facts) return {};
  return fmt::format("tls_{0}_cert_serial:{1}\r\ntls_{0}_cert_expires_in_seconds:{2}\r\n", role,
                     facts->serial, facts->expires_s - now_s);
}

uint16_t PortOfFace(const InfoData& data) {
  const Config& config = data.worker.config();
  switch (data.face) {
    case Face::kCluster:
      return data.uses_tls ? config.cluster_client_tls_port : config.cluster_client_port;
    case Face::kSentinel:
      return data.uses_tls ? config.sentinel_tls_port : config.sentinel_port;
    case Face::kSentinelMaster:
      return data.uses_tls ? config.sentinel_master_tls_port : config.sentinel_master_port;
    default:
      return data.worker.state().port;
  }
}

std::string BackupLines(const NodeAccess& node) {
  const BackupRecord record = ReadBackupRecord(*node.Catalog());
  const auto one_line = [](std::string text) {
    std::ranges::replace_if(text, [](char c) { return c == '\r' || c == '\n'; }, ' ');
    return text;
  };
  const FinishedBackup& latest = record.latest;
  const char* status = !record.error.empty() ? "err" : latest.started_ms != 0 ? "ok" : "none";
  return fmt::format(
      "backup_in_progress:{:d}\r\nbackup_last_status:{}\r\nbackup_last_error:{}\r\nbackup_last_time:{}\r\n"
      "backup_last_node:{}\r\nbackup_last_file:{}\r\nbackup_last_keys:{}\r\nbackup_last_bytes:{}\r\n",
      IsBackupRunning(record, *node.View()), status, one_line(record.error), latest.started_ms / 1000,
      latest.node ? latest.node.ToName() : "", one_line(latest.path), latest.keys, latest.bytes);
}

/// Redis numbers them by their kind.
std::string ListenerLines(const Config& config, uint16_t main_port) {
  std::string binds;
  for (const std::string& address : config.bind) binds += ",bind=" + address;
  std::string text;
  if (config.port != 0 || config.tls_port == 0)
    text += fmt::format("listener0:name=tcp{},port={}\r\n", binds, main_port);
  if (!config.unixsocket.empty()) text += fmt::format("listener1:name=unix,bind={}\r\n", config.unixsocket);
  if (config.tls_port != 0) text += fmt::format("listener2:name=tls{},port={}\r\n", binds, config.tls_port);
  return text;
}

}  // namespace

std::string InfoServer(const InfoData& data) {
  Worker& worker = data.worker;
  const ServerState& state = worker.state();
  const uint64_t uptime_s = (worker.loop().MonotonicUs() - state.started_us) / 1'000'000;
  const uint64_t now_ms = worker.loop().WallMs();
  const Config& config = worker.config();
  const replication::ClusterViewPtr view = worker.node().View();
  return fmt::format(
      "redis_version:{}\r\norrery_version:{}\r\nredis_git_sha1:00000000\r\nredis_git_dirty:0\r\nredis_build_"
      "id:orrery-{}"
      "\r\nredis_mode:{}\r\nos:{}\r\narch_bits:{}\r\nmonotonic_clock:POSIX "
      "clock_gettime\r\nmultiplexing_api:epoll"
      "\r\natomicvar_api:c11-builtin\r\ngcc_version:{}.{}.{}\r\nprocess_id:{}\r\nprocess_supervised:{}"
      "\r\nrun_id:{}\r\n"
      "tcp_port:{}\r\nserver_time_usec:{}\r\nuptime_in_seconds:{}\r\nuptime_in_days:{}\r\nhz:1\r\nconfigured_"
      "hz:1\r\n"
      "lru_clock:{}\r\nexecutable:{}\r\nconfig_file:{}\r\nio_threads_active:{}\r\n{}threads:{}\r\n"
      "availability_zone:{}\r\n",
      config.reported_version, kReleaseVersion, kReleaseVersion, TraitsOf(data.face).mode, SystemName(),
      sizeof(void*) * CHAR_BIT, __GNUC__, __GNUC_MINOR__, __GNUC_PATCHLEVEL__, getpid(),
      SupervisedName(config.supervised), state.run_id, PortOfFace(data), now_ms * 1000, uptime_s,
      uptime_s / 86400, now_ms / 1000 % (1 << 24), state.executable, state.config->file(),
      state.workers.size() > 1 ? 1 : 0, ListenerLines(config, state.port), state.workers.size(),
      view->ZoneOf(view->self));
}

std::string InfoClients(const InfoData& data) {
  return fmt::format(
      "connected_clients:{}\r\ncluster_connections:{}\r\nmaxclients:{}\r\nclient_recent_max_input_buffer:{}"
      "\r\n"
      "client_recent_max_output_buffer:{}\r\nblocked_clients:{}\r\ntracking_clients:{}\r\nclients_in_timeout_"
      "table:0\r\ntotal_blocking_keys:0\r\ntotal_blocking_keys_on_nokey:0\r\n",
      data.worker.state().clients.count.load(), data.facts.links.size(), data.worker.config().maxclients,
      data.metrics.input_buffer_max, data.metrics.output_buffer_max, data.metrics.blocked_clients,
      data.metrics.tracking_clients);
}

std::string InfoMemory(const InfoData& data) {
  const MemoryFacts& memory = data.files.memory;
  const EvictionFacts eviction = data.worker.node().Eviction();
  // Tools compare this figure with maxmemory.
  const uint64_t used = eviction.policy.evicts() ? eviction.bytes : memory.allocated;
  const uint64_t peak = data.worker.state().sampler.peak_bytes();
  const uint64_t startup = data.worker.state().startup_memory_bytes;
  const uint64_t clients = data.metrics.input_buffer_bytes + data.metrics.output_buffer_bytes;
  uint64_t links = 0;
  for (const LinkFacts& link : data.facts.links) links += link.queued_bytes;
  const uint64_t overhead = startup + clients + links + data.facts.backlog_bytes;
  const uint64_t dataset = Minus(memory.allocated, overhead);
  std::string text = fmt::format(
      "used_memory:{}\r\nused_memory_human:{}\r\nused_memory_rss:{}\r\nused_memory_rss_human:{}\r\nused_"
      "memory_peak:{}\r\n"
      "used_memory_peak_human:{}\r\nused_memory_peak_perc:{:.2f}%\r\nused_memory_overhead:{}\r\nused_memory_"
      "startup:{}\r\n"
      "used_memory_dataset:{}\r\nused_memory_dataset_perc:{:.2f}%\r\nallocator_allocated:{}\r\nallocator_"
      "active:{}\r\n"
      "allocator_resident:{}\r\ntotal_system_memory:{}\r\ntotal_system_memory_human:{}\r\n",
      used, HumanBytes(used), memory.rss, HumanBytes(memory.rss), peak, HumanBytes(peak),
      100 * Ratio(memory.allocated, peak), overhead, startup, dataset,
      100 * Ratio(dataset, Minus(memory.allocated, startup)), memory.allocated, memory.active,
      memory.resident, memory.total_system, HumanBytes(memory.total_system));
  text += ScriptMemory(data);
  text += fmt::format("maxmemory:{}\r\nmaxmemory_human:{}\r\nmaxmemory_policy:{}\r\n", eviction.bytes_max,
                      HumanBytes(eviction.bytes_max), NameOf(eviction.policy));
  if (eviction.policy.evicts()) {
    text += fmt::format("maxmemory_of_disk:{}\r\nused_memory_uncounted_slots:{}\r\n", eviction.disk_bytes_max,
                        eviction.uncounted_slots);
  }
  text += fmt::format(
      "allocator_frag_ratio:{:.2f}\r\nallocator_frag_bytes:{}\r\nallocator_rss_ratio:{:.2f}\r\nallocator_rss_"
      "bytes:{}\r\n"
      "rss_overhead_ratio:{:.2f}\r\nrss_overhead_bytes:{}\r\nmem_fragmentation_ratio:{:.2f}\r\n"
      "mem_fragmentation_bytes:{}\r\nmem_not_counted_for_evict:0\r\nmem_replication_backlog:{}\r\n"
      "mem_total_replication_buffers:{}\r\nmem_clients_slaves:0\r\nmem_clients_normal:{}\r\nmem_cluster_"
      "links:{}\r\n"
      "mem_aof_buffer:0\r\nmem_allocator:{}\r\nactive_defrag_running:0\r\nlazyfree_pending_objects:0\r\n"
      "lazyfreed_objects:0\r\n",
      Ratio(memory.active, memory.allocated), Minus(memory.active, memory.allocated),
      Ratio(memory.resident, memory.active), Minus(memory.resident, memory.active),
      Ratio(memory.rss, memory.resident), Minus(memory.rss, memory.resident),
      Ratio(memory.rss, memory.allocated), Minus(memory.rss, memory.allocated), data.facts.backlog_bytes,
      data.facts.backlog_bytes + links, clients, links, memory.allocator);
  return text;
}

std::string InfoPersistence(const InfoData& data) {
  SaveState& save = data.worker.state().save;
  const std::lock_guard lock(save.mutex);
  const uint64_t now_us = data.worker.loop().MonotonicUs();
  const int64_t running_s =
      save.in_progress ? static_cast<int64_t>((now_us - save.started_us) / 1'000'000) : -1;
  const auto wal = data.files.store.find("wal_bytes");
  std::string text = fmt::format(
      "loading:0\r\nasync_loading:0\r\ncurrent_cow_peak:0\r\ncurrent_cow_size:0\r\ncurrent_cow_size_age:0\r\n"
      "current_fork_perc:0.00\r\ncurrent_save_keys_processed:0\r\ncurrent_save_keys_total:0\r\n"
      "rdb_changes_since_last_save:0\r\nrdb_bgsave_in_progress:{}\r\nrdb_last_save_time:{}\r\n"
      "rdb_last_bgsave_status:{}\r\nrdb_last_bgsave_time_sec:{}\r\nrdb_current_bgsave_time_sec:{}\r\nrdb_"
      "saves:{}\r\n"
      "rdb_last_cow_size:0\r\nrdb_last_load_keys_expired:0\r\nrdb_last_load_keys_loaded:0\r\n",
      save.in_progress ? 1 : 0, save.last_save_s, save.last_ok ? "ok" : "err", save.last_duration_s,
      running_s, save.saves);
  // The write-ahead log serves as the append-only file, and a requested compaction as its rewrite.
  const storage::CompactionRequests rewrites = data.worker.node().Compactions();
  text += fmt::format(
      "aof_enabled:1\r\naof_rewrite_in_progress:{:d}\r\naof_rewrite_scheduled:0\r\n"
      "aof_last_rewrite_time_sec:{}\r\naof_current_rewrite_time_sec:{}\r\naof_last_bgrewrite_status:{}\r\n"
      "aof_rewrites:{}\r\naof_rewrites_consecutive_failures:{}\r\n",
      rewrites.running_s >= 0, rewrites.last_duration_s, rewrites.running_s,
      rewrites.failures_in_a_row == 0 ? "ok" : "err", rewrites.count, rewrites.failures_in_a_row);
  const DiskFacts disk = data.worker.node().DiskSpace();
  text += fmt::format(
      "aof_last_write_status:{}\r\naof_last_cow_size:0\r\n"
      "module_fork_in_progress:0\r\nmodule_fork_last_cow_size:0\r\naof_current_size:{}\r\naof_base_size:0\r\n"
      "aof_pending_rewrite:0\r\naof_buffer_length:0\r\naof_pending_bio_fsync:0\r\naof_delayed_fsync:{}\r\n"
      "writes_stopped:{}\r\nwrites_stopped_reason:{}\r\n",
      data.facts.writes_stopped ? "err" : "ok", wal == data.files.store.end() ? 0 : wal->second,
      disk.write_holds, data.facts.writes_stopped ? 1 : 0, data.facts.writes_stopped_reason);
  text += fmt::format(
      "disk_state:{}\r\ndisk_total_bytes:{}\r\ndisk_free_bytes:{}\r\ndisk_reserve_bytes:{}\r\n"
      "disk_refuses_growth:{:d}\r\n",
      NameOf(disk.state), disk.total_bytes, disk.free_bytes, disk.reserve_bytes,
      data.worker.node().View()->is_out_of_room);
  return text + BackupLines(data.worker.node());
}

std::string InfoCpu(const InfoData& data) {
  const LoopMetrics& first_loop = data.worker.state().workers.front()->metrics();
  rusage self{};
  rusage children{};
  getrusage(RUSAGE_SELF, &self);
  getrusage(RUSAGE_CHILDREN, &children);
  return fmt::format(
      "used_cpu_sys:{:.6f}\r\nused_cpu_user:{:.6f}\r\nused_cpu_sys_children:{:.6f}\r\nused_cpu_user_children:"
      "{:.6f}\r\n"
      "used_cpu_sys_main_thread:{:.6f}\r\nused_cpu_user_main_thread:{:.6f}\r\n",
      SecondsOf(self.ru_stime), SecondsOf(self.ru_utime), SecondsOf(children.ru_stime),
      SecondsOf(children.ru_utime), first_loop.system_seconds, first_loop.user_seconds);
}

std::string InfoTls(const InfoData& data) {
  const ConfigPtr config = data.worker.state().config->Get();
  const runtime::TlsContextPtr& dialling = config->tls.for_dialling;
  const runtime::TlsContextPtr& accepting =
      config->TakesTlsClients() ? config->tls.for_clients : config->tls.for_peers;
  const auto now_s = static_cast<int64_t>(data.worker.loop().WallMs() / 1000);
  std::string text;
  if (accepting) text += CertificateLines("server", accepting->certificate(), now_s);
  if (dialling) text += CertificateLines("client", dialling->certificate(), now_s);
  if (const auto& either = accepting ? accepting : dialling)
    text += CertificateLines("ca", either->authority(), now_s);
  return text;
}

std::string InfoModules(const InfoData&) {
  return {};
}

}  // namespace orrery::server
