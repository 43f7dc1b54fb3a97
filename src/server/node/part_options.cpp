#include "server/node/part_options.h"

#include <algorithm>

#include "server/config/announced_host.h"
#include "server/process/memory_budget.h"

namespace orrery::server {
namespace {

constexpr uint64_t kHeartbeatUs = 100'000;
// The largest size that a frame header can express. The sender limits the contents (ShardOptions). This does
// not depend on settings, because every node must accept whatever another node has accepted.
constexpr size_t kFrameBytesMax = UINT32_MAX;
constexpr size_t kOutputBytesMax = size_t{2} << 30;
// A loop also tracks keys for the clients of other nodes, whose limits may be higher than ours.
constexpr size_t kTrackedKeysMin = 100'000;

replication::SyncPolicy SyncPolicyOf(AppendFsync fsync) {
  switch (fsync) {
    case AppendFsync::kAlways:
      return replication::SyncPolicy::kAlways;
    case AppendFsync::kEverySecond:
      return replication::SyncPolicy::kEverySecond;
    case AppendFsync::kNo:
      break;
  }
  return replication::SyncPolicy::kNo;
}

uint16_t AnnouncedMainPort(const Config& config) {
  const bool is_tls = config.port == 0 && config.tls_port != 0;
  if (is_tls && config.announce_tls_port != 0) return config.announce_tls_port;
  return config.announce_port != 0 ? config.announce_port : config.MainPort();
}

}  // namespace

replication::ClusterOptions ClusterOptionsOf(const Config& config, NodeOrigin origin) {
  replication::ClusterOptions options;
  options.host = AnnouncedHost(config);
  options.client_port = AnnouncedMainPort(config);
  options.peer_port = config.announce_peer_port != 0 ? config.announce_peer_port : config.PeerPort();
  // A node that was reset does not rejoin by itself.
  if (origin == NodeOrigin::kProcess) {
    for (const SeedAddress& seed : config.seeds)
      options.seeds.push_back({seed.host, seed.port, seed.peer_port});
  }
  options.awaits_meeting = origin == NodeOrigin::kTakenOut;
  options.expected_founders = config.expected_founders;
  options.weight = config.weight;
  options.zone = config.zone;
  options.replication_factor = config.replication_factor;
  options.read_quorum = config.read_quorum;
  options.write_quorum = config.write_quorum;
  options.write_zones = config.write_zones;
  options.coordinator_zone = config.coordinator_zone;
  options.transfer = config.slot_transfer;
  options.leave_patience_us = uint64_t{config.leave_timeout_s} * 1'000'000;
  options.failure_detector.heartbeat_interval_us =
      std::min<uint64_t>(kHeartbeatUs, config.failure_detection_timeout_ms * 100);
  options.failure_detector.silence_max_us = uint64_t{config.failure_detection_timeout_ms} * 900;
  // With a long timeout, short pauses must not raise suspicion, however regular the heartbeats were.
  options.failure_detector.deviation_min_us = uint64_t{config.failure_detection_timeout_ms} * 100;
  return options;
}

replication::ShardOptions ShardOptionsOf(const Config& config, size_t index, size_t count,
                                         replication::ShardOptions options) {
  options.loop_index = index;
  options.loop_count = count;
  options.sync = SyncPolicyOf(config.appendfsync);
  options.request_timeout_us = uint64_t{config.request_timeout_ms} * 1000;
  options.anti_entropy_interval_us = config.anti_entropy_interval_ms * 1000;
  options.transfer_latency_target_us = config.transfer_latency_target_ms * 1000;
  options.backlog_bytes_max = config.backlog_bytes / count;
  options.hint_bytes_max = config.hint_store_bytes / count;
  options.key_events = config.key_events;
  if (config.tracking_table_max_keys != 0)
    options.tracked_keys_max = std::max<size_t>(config.tracking_table_max_keys / count, kTrackedKeysMin);
  options.bus_patience_ms = uint64_t{config.failure_detection_timeout_ms} * 7 / 10;
  options.max_clock_ahead_ms = config.max_clock_drift_ms;
  options.forward_age_max_ms =
      std::min<uint64_t>(options.forward_age_max_ms, config.failure_detection_timeout_ms / 2);
  return options;
}

storage::ResidentLimits ResidentLimitsOf(const Config& config, size_t count,
                                         const std::optional<storage::DiskSpace>& disk) {
  uint64_t journal_bytes = config.write_buffer_bytes;
  if (disk) journal_bytes = std::min(journal_bytes, disk->total / 64);
  storage::ResidentLimits limits;
  limits.memory_bytes = RowCacheBytesOf(config) / count;
  limits.journal_bytes = journal_bytes / count;
  return limits;
}

size_t JournalCapOf(uint64_t data_limit, size_t count) {
  return data_limit / 10 / count;
}

runtime::LinkSecurity LinkSecurityOf(const Config& config) {
  return {.secret = config.peer_secret,
          .next_secret = config.next_peer_secret,
          .tls = config.tls_cluster == PeerTls::kNo ? nullptr : config.tls.for_dialling,
          .allows_plain = config.tls_cluster != PeerTls::kYes};
}

runtime::PeerTransportOptions LinkOptionsOf(const Config& config, size_t index, size_t count,
                                            causality::Actor self) {
  runtime::PeerTransportOptions options;
  options.cluster = config.cluster_name;
  options.security = LinkSecurityOf(config);
  options.id = self.node;
  options.incarnation = self.incarnation;
  options.loop_index = static_cast<uint16_t>(index);
  options.loop_count = static_cast<uint16_t>(count);
  options.frame_max_bytes = kFrameBytesMax;
  options.output_max_bytes = kOutputBytesMax;
  return options;
}

}  // namespace orrery::server
