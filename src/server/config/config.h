#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/acl/user.h"
#include "orrery/base/status.h"
#include "orrery/commands/atomic_commands.h"
#include "orrery/commands/encoding_limits.h"
#include "orrery/rdb/export_format.h"
#include "orrery/replication/eviction_settings.h"
#include "orrery/runtime/stream.h"
#include "orrery/runtime/tls_context.h"
#include "orrery/storage/key_event.h"
#include "server/config/ordered_pipelines.h"
#include "server/config/version.h"

namespace orrery::server {

enum class LogLevel : uint8_t { kDebug, kVerbose, kNotice, kWarning, kNothing };
enum class LogFormat : uint8_t { kLegacy, kLogfmt, kJson };
enum class LogTimeFormat : uint8_t { kLegacy, kIso8601, kMilliseconds };
/// When a commit counts as durable, as in redis.conf.
enum class AppendFsync : uint8_t { kAlways, kEverySecond, kNo };
enum class DebugCommand : uint8_t { kNo, kYes, kLocal };
/// Which nodes CONFIG SET changes.
enum class ConfigScope : uint8_t { kNode, kCluster };
/// What SAVE makes. kAuto: a checkpoint, and also the RDB file if one exists.
enum class SaveFormat : uint8_t { kAuto, kCheckpoint, kRdb };
enum class Supervised : uint8_t { kNo, kAuto, kSystemd, kUpstart };
/// How the slot map and MOVED name a host.
enum class EndpointType : uint8_t { kIp, kHostname, kUnknown };
/// tls-cluster. With kOptional, a node uses TLS with the peers that speak it, and plain links with the
/// others.
enum class PeerTls : uint8_t { kNo, kYes, kOptional };

/// What was loaded from the files of the TLS settings. A context that the settings do not need is null.
struct TlsContexts {
  runtime::TlsContextPtr for_clients;
  runtime::TlsContextPtr for_peers;     ///< that dial us
  runtime::TlsContextPtr for_dialling;  ///< peers, and the server that we follow
  std::string file_stamps;              ///< TlsFileStamps() at that time
  bool operator==(const TlsContexts&) const = default;
};

/// A limit on a client's unread output. The connection is closed if it exceeds the hard limit, or stays above
/// the soft limit for soft_seconds. 0 means no limit.
struct OutputLimit {
  uint64_t hard_bytes = 0;
  uint64_t soft_bytes = 0;
  uint32_t soft_seconds = 0;
  bool operator==(const OutputLimit&) const = default;
};
enum class ClientClass : uint8_t { kNormal, kReplica, kPubsub };

/// By default, the peer port is the client port plus this offset, like Redis Cluster's bus port.
inline constexpr uint32_t kPeerPortOffset = 10000;

/// Another node's address, written host:port or host:port@peer-port, as CLUSTER NODES writes addresses.
struct SeedAddress {
  std::string host;
  uint16_t port = 0;
  uint16_t peer_port = 0;
  bool operator==(const SeedAddress&) const = default;
};
/// Fails with kInvalid and a one-line reason.
Result<SeedAddress> ParseSeedAddress(std::string_view text);
std::string ToText(const SeedAddress& address);

/// The users that `user` lines or the aclfile declare, by name.
using DeclaredUsers = std::map<std::string, acl::User, std::less<>>;

/// Every setting of a node, with its default. docs/operate/configuration.md and config/orrery.conf say what
/// each one means. Immutable once ConfigStore has published it.
struct Config {
  // Network.
  std::vector<std::string> bind = {"127.0.0.1", "-::1"};
  bool protected_mode = true;
  uint16_t port = 6379;
  uint16_t peer_port = 0;  ///< 0: port + 10000; see PeerPort()
  std::string announce_ip;
  uint16_t announce_port = 0;
  uint16_t announce_peer_port = 0;
  bool cluster_enabled = true;
  uint16_t cluster_client_port = 0;  ///< 0: off
  std::string announce_client_ip;
  uint16_t announce_client_port = 0;
  std::string announce_hostname;
  EndpointType endpoint_type = EndpointType::kIp;
  std::string unixsocket;
  uint32_t unixsocketperm = 0;  ///< 0: use the umask
  uint32_t tcp_backlog = 511;
  uint32_t tcp_keepalive_s = 300;
  uint32_t timeout_s = 0;
  bool disconnect_on_unknown = false;

  // The Sentinel face. A port of 0 is off.
  uint16_t sentinel_port = 0;
  uint16_t sentinel_tls_port = 0;
  uint16_t sentinel_master_port = 0;
  uint16_t sentinel_master_tls_port = 0;
  std::vector<std::string> sentinel_master_names = {"mymaster"};
  std::string sentinel_password;

  // TLS.
  uint16_t tls_port = 0;                 ///< 0: off
  uint16_t cluster_client_tls_port = 0;  ///< 0: off
  uint16_t announce_tls_port = 0;
  uint16_t announce_client_tls_port = 0;
  PeerTls tls_cluster = PeerTls::kNo;
  bool tls_replication = false;
  std::string tls_cert_file;
  std::string tls_key_file;
  std::string tls_key_password;
  std::string tls_client_cert_file;
  std::string tls_client_key_file;
  std::string tls_client_key_password;
  std::string tls_ca_file;
  std::string tls_ca_dir;
  runtime::TlsProof tls_auth_clients = runtime::TlsProof::kRequired;
  uint32_t tls_reload_interval_s = 0;  ///< 0: off
  std::string tls_protocols;
  std::string tls_ciphers;
  std::string tls_ciphersuites;
  bool tls_prefer_server_ciphers = false;
  std::string tls_dh_params_file;
  bool tls_session_caching = true;
  uint32_t tls_session_cache_size = 20480;
  uint32_t tls_session_cache_timeout_s = 300;
  /// Take it from ConfigStore::Get(). A loop's copy of the settings misses the reloading of changed files.
  TlsContexts tls;

  // Process.
  std::string dir = "./";
  std::string start_folder;  ///< not a setting: the working directory at the start. Empty: the current one
  uint32_t threads = 0;      ///< 0: one per core
  bool daemonize = false;
  std::string pidfile;
  Supervised supervised = Supervised::kNo;
  LogLevel loglevel = LogLevel::kNotice;
  LogFormat log_format = LogFormat::kLegacy;
  LogTimeFormat log_time_format = LogTimeFormat::kLegacy;
  std::string logfile;
  uint32_t shutdown_timeout_s = 10;
  bool jemalloc_bg_thread = true;

  // Clients.
  uint32_t maxclients = 10000;
  uint64_t proto_max_bulk_len = uint64_t{512} << 20;
  uint64_t client_query_buffer_limit = uint64_t{1} << 30;
  std::array<OutputLimit, 3> output_limits = {OutputLimit{},
                                              OutputLimit{uint64_t{256} << 20, uint64_t{64} << 20, 60},
                                              OutputLimit{uint64_t{32} << 20, uint64_t{8} << 20, 60}};
  std::string maxmemory_clients = "0";  ///< bytes, or a percentage of maxmemory
  uint32_t databases = 16;
  std::string reported_version = std::string(kRedisVersion);
  rdb::ExportFormat export_format = rdb::ExportFormat::kAuto;

  // Users.
  std::string requirepass;
  DeclaredUsers users;  ///< if "default" is among them, its passwords count instead of requirepass
  std::string aclfile;
  bool acl_pubsub_default_is_all = false;
  uint64_t acllog_max_len = 128;
  std::optional<runtime::CertificateField> tls_user_field;  ///< tls-auth-clients-user

  // Transactions and scripts.
  commands::AtomicCommands atomic_commands = commands::AtomicCommands::kWrites;
  OrderedPipelines ordered_pipelines = OrderedPipelines::kAdditions;
  uint64_t busy_reply_threshold_ms = 5000;           ///< 0: a script never counts as busy
  uint64_t script_memory_bytes = uint64_t{1} << 30;  ///< per loop; 0: no limit
  storage::KeyEventSettings key_events;
  uint64_t tracking_table_max_keys = 1'000'000;  ///< 0: no limit

  // Monitoring.
  uint16_t http_port = 0;      ///< 0: off
  uint16_t http_tls_port = 0;  ///< 0: off
  std::vector<std::string> http_bind = {"127.0.0.1", "-::1"};
  int64_t slowlog_log_slower_than_us = 10000;
  uint64_t slowlog_max_len = 128;
  int64_t large_request_bytes = int64_t{1} << 20;  ///< -1: none is logged
  uint64_t large_request_log_max_len = 128;
  int64_t large_reply_bytes = int64_t{1} << 20;  ///< -1: none is logged
  uint64_t large_reply_log_max_len = 128;
  uint64_t latency_monitor_threshold_ms = 0;
  bool latency_tracking = true;
  std::vector<double> latency_percentiles = {50, 99, 99.9};
  DebugCommand enable_debug_command = DebugCommand::kNo;

  // These decide what OBJECT ENCODING reports.
  uint64_t hash_max_listpack_entries = 512;
  uint64_t hash_max_listpack_value = 64;
  uint64_t set_max_intset_entries = 512;
  uint64_t set_max_listpack_entries = 128;
  uint64_t set_max_listpack_value = 64;
  int32_t list_max_listpack_size = -2;
  uint64_t zset_max_listpack_entries = 128;
  uint64_t zset_max_listpack_value = 64;

  // Cluster.
  std::string cluster_name = "orrery";
  ConfigScope config_scope = ConfigScope::kNode;
  std::string peer_secret;
  std::string next_peer_secret;  ///< empty: none
  std::vector<SeedAddress> seeds;
  uint32_t expected_founders = 0;  ///< 0: all seeds
  std::string node_name;           ///< empty: none
  bool rejoin_after_leaving = false;
  std::string zone;
  uint32_t weight = 1;
  bool slot_transfer = true;                 ///< nodes may join and leave a cluster that has data
  uint32_t leave_timeout_s = 30;             ///< how long a leaving node keeps forwarding commands
  uint64_t transfer_latency_target_ms = 50;  ///< 0: transfer slots at full speed
  uint8_t replication_factor = 3;
  uint8_t read_quorum = 2;
  uint8_t write_quorum = 2;
  uint8_t write_zones = 1;
  std::string coordinator_zone;  ///< empty: any
  uint32_t request_timeout_ms = 5000;
  uint32_t failure_detection_timeout_ms = 1000;
  uint64_t max_clock_drift_ms = 300'000;
  uint64_t anti_entropy_interval_ms = 10'000;

  // Following another server.
  std::string replicaof_host;  ///< empty: none
  uint16_t replicaof_port = 0;
  std::string masteruser;
  std::string masterauth;
  bool replica_read_only = true;
  uint64_t repl_timeout_s = 60;  ///< also for the reader of an export

  // Storage.
  AppendFsync appendfsync = AppendFsync::kEverySecond;
  uint64_t backlog_bytes = uint64_t{64} << 20;
  uint64_t hint_store_bytes = uint64_t{1} << 30;
  std::optional<uint64_t> disk_reserve_bytes;  ///< none: `auto`, which is storage::WorkingRoom
  uint64_t block_cache_bytes = uint64_t{256} << 20;
  uint64_t write_buffer_bytes = uint64_t{128} << 20;
  std::optional<uint64_t> row_cache_bytes;  ///< none: `auto`, which is a quarter of the usable memory
  uint64_t scrub_interval_s = 86'400;       ///< 0: off
  uint64_t scrub_bytes_per_s = uint64_t{16} << 20;

  // Backups.
  std::string backup_dir = "backups";
  uint64_t backup_interval_s = 0;  ///< 0: this node makes none
  uint32_t backup_keep = 7;
  SaveFormat save_format = SaveFormat::kAuto;
  std::string dbfilename = "dump.rdb";

  // Eviction.
  /// None: `auto`, which is yes unless an earlier release has made the cluster.
  std::optional<bool> eviction;
  uint64_t maxmemory_bytes = 0;  ///< 0: no limit
  replication::EvictionPolicy maxmemory_policy;
  uint32_t maxmemory_samples = 5;
  uint32_t lfu_log_factor = 10;
  uint32_t lfu_decay_minutes = 1;

  /// Commands renamed or disabled by rename-command. Maps the name that clients send to the original name, or
  /// to an empty string.
  std::map<std::string, std::string, std::less<>> command_names;

  /// Settings of redis.conf that have no effect here, as they were given: name -> value.
  std::map<std::string, std::string, std::less<>> inert;

  /// The port by which operators and other nodes name this node.
  uint16_t MainPort() const { return port != 0 ? port : tls_port; }
  uint16_t PeerPort() const;
  bool HasClusterPort() const { return cluster_client_port != 0 || cluster_client_tls_port != 0; }
  bool HasTlsPort() const { return tls_port != 0 || cluster_client_tls_port != 0; }
  bool HasSentinelPort() const { return sentinel_port != 0 || sentinel_tls_port != 0; }
  bool HasSentinelMasterPort() const { return sentinel_master_port != 0 || sentinel_master_tls_port != 0; }
  /// Like HasTlsPort(), but also counts the ports of the Sentinel face.
  bool TakesTlsClients() const {
    return HasTlsPort() || sentinel_tls_port != 0 || sentinel_master_tls_port != 0;
  }
  bool UsesTls() const { return TakesTlsClients() || tls_cluster != PeerTls::kNo || tls_replication; }
  commands::EncodingLimits Encodings() const {
    return {hash_max_listpack_entries, hash_max_listpack_value, set_max_intset_entries,
            zset_max_listpack_entries, zset_max_listpack_value, set_max_listpack_entries,
            set_max_listpack_value,    list_max_listpack_size};
  }
  const OutputLimit& output_limit(ClientClass c) const { return output_limits[static_cast<size_t>(c)]; }
  bool operator==(const Config&) const = default;
};
using ConfigPtr = std::shared_ptr<const Config>;

/// What the command line asks for.
struct Startup {
  enum class Action : uint8_t { kRun, kHelp, kVersion, kCheckSystem, kTestMemory };
  Action action = Action::kRun;
  int64_t test_megabytes = 0;  ///< for kTestMemory; 0 or less if not given
  Config config;
  std::string file;  ///< absolute path of the configuration file; empty without one
  /// One line for each given setting that has no effect here, with the reason. Omits settings whose value
  /// matches Redis's stock files.
  std::vector<std::string> notes;
};

/// Parses the command line as redis-server does: [config-file] [--setting value ...] [-], where `-` is
/// standard input. defaults: configuration lines that any of these sources can override. Fails with kInvalid
/// and a complete message for the user, formatted like redis-server's fatal configuration errors.
Result<Startup> LoadStartup(std::span<const std::string> args, std::istream& standard_input,
                            std::string_view defaults = {});
/// Parses settings from a string. Used by tests and to check `config/orrery.conf`.
Result<Config> ParseConfig(std::string_view text);
std::string UsageText();
std::string VersionText();

/// Holds the current settings. Get() returns an immutable snapshot. Each loop keeps a copy of the pointer and
/// is notified when there is a new one. Thread-safe.
class ConfigStore {
 public:
  /// defaults: as for LoadStartup.
  explicit ConfigStore(Config initial, std::string file = {}, std::string defaults = {});
  ConfigStore(const ConfigStore&) = delete;
  ConfigStore& operator=(const ConfigStore&) = delete;

  ConfigPtr Get() const;
  /// A check that must pass before settings change. It gets the current and the proposed settings, and runs
  /// under the store's lock on the thread that calls Set. A refusal rejects all changes and is reported as an
  /// error in the named setting. Install it before the loops run; nullptr means no check.
  struct Refusal {
    std::string_view setting;
    std::string reason;
  };
  using Check = std::function<std::optional<Refusal>(const Config& now, const Config& next)>;
  void SetCheck(Check check) { check_ = std::move(check); }
  /// Applies all changes or none. The error message is the reply for CONFIG SET, including the error code.
  /// If that refers to the log, *for_log receives the line.
  Status Set(std::span<const std::pair<std::string, std::string>> changes, std::string* for_log = nullptr);
  /// Puts reloaded files in force. Returns false, and does nothing, if `old` is no longer current.
  bool ReplaceTls(const TlsContexts& old, const TlsContexts& reloaded);
  /// The observer gets each new snapshot under the store's lock, on the thread that has made the change.
  /// nullptr removes it.
  void SetObserver(std::function<void(const Config&)> observer);
  /// Writes the current settings to the configuration file, preserving its comments and order. The error
  /// message is the reply for CONFIG REWRITE.
  Status Rewrite() const;
  const std::string& file() const { return file_; }

 private:
  void Publish(Config next);

  mutable std::mutex mutex_;
  ConfigPtr config_;
  std::string file_;
  std::string defaults_;
  Check check_;
  std::function<void(const Config&)> observer_;
};

/// Names and values of the settings that match one of the patterns, for CONFIG GET. Any thread.
std::vector<std::pair<std::string, std::string>> MatchSettings(const Config& config,
                                                               std::span<const std::string_view> patterns);

}  // namespace orrery::server
