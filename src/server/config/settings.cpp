#include <algorithm>
#include <cctype>
#include <charconv>
#include <limits>
#include <unordered_map>

#include "orrery/base/text.h"
#include "orrery/base/words.h"
#include "orrery/commands/command_table.h"
#include "orrery/commands/databases.h"
#include "server/config/eviction_settings.h"
#include "server/config/follow_settings.h"
#include "server/config/inert_value.h"
#include "server/config/key_event_setting.h"
#include "server/config/sentinel_settings.h"
#include "server/config/setting.h"
#include "server/config/setting_kinds.h"
#include "server/config/tls_settings.h"
#include "server/config/user_settings.h"

namespace orrery::server {
namespace {

constexpr int64_t kInt32Max = std::numeric_limits<int32_t>::max();
constexpr int64_t kUint32Max = std::numeric_limits<uint32_t>::max();
constexpr int64_t kInt64Max = std::numeric_limits<int64_t>::max();
constexpr uint32_t kImmutable = Setting::kImmutable;
constexpr std::string_view kClassNames[] = {"normal", "slave", "pubsub"};

std::string Join(const std::vector<std::string>& words) {
  std::string joined;
  for (const std::string& word : words) joined += (joined.empty() ? "" : " ") + word;
  return joined;
}

Setting Bind(std::string_view name, std::vector<std::string> Config::* member) {
  Setting setting{name, {}, Setting::kManyWords | kImmutable, {}, {}};
  setting.parse = [=](std::span<const std::string> words, Config* config) -> std::string {
    if (words.size() > 16) return "wrong number of arguments";
    if (words.size() == 1 && words[0].empty())
      return std::string(name) + " needs an address; * stands for all";
    (config->*member).assign(words.begin(), words.end());
    return {};
  };
  setting.format = [=](const Config& config) { return Join(config.*member); };
  setting.lines = [=](const Config& config) { return std::vector<std::string>{Join(config.*member)}; };
  return setting;
}

Setting Seeds() {
  Setting setting{"seeds", {}, Setting::kManyWords | kImmutable, {}, {}};
  setting.parse = [](std::span<const std::string> words, Config* config) -> std::string {
    std::vector<SeedAddress> seeds;
    for (const std::string& word : words) {
      if (word.empty()) continue;
      auto seed = ParseSeedAddress(word);
      if (!seed.ok()) return seed.status().message();
      seeds.push_back(std::move(*seed));
    }
    config->seeds = std::move(seeds);
    return {};
  };
  setting.format = [](const Config& config) {
    std::string text;
    for (const SeedAddress& seed : config.seeds) text += (text.empty() ? "" : " ") + ToText(seed);
    return text;
  };
  return setting;
}

std::optional<size_t> ClassIndex(std::string_view name) {
  if (commands::EqualsIgnoringCase(name, "replica")) return 1;
  for (size_t i = 0; i < std::size(kClassNames); ++i) {
    if (commands::EqualsIgnoringCase(name, kClassNames[i])) return i;
  }
  return std::nullopt;
}

std::string ParseOutputLimits(std::span<const std::string> words, Config* config) {
  if (words.empty() || words.size() % 4 != 0)
    return "Wrong number of arguments in buffer limit configuration.";
  for (size_t i = 0; i < words.size(); i += 4) {
    const auto index = ClassIndex(words[i]);
    if (!index) return "Invalid client class specified in buffer limit configuration.";
    OutputLimit limit;
    const auto seconds = resp::ParseInteger(words[i + 3]);
    if (!ParseMemory(words[i + 1], &limit.hard_bytes) || !ParseMemory(words[i + 2], &limit.soft_bytes) ||
        !seconds || *seconds < 0 || *seconds > kInt32Max) {
      return "Error in hard, soft or soft_seconds setting in buffer limit configuration.";
    }
    limit.soft_seconds = static_cast<uint32_t>(*seconds);
    config->output_limits[*index] = limit;
  }
  return {};
}

Setting OutputLimits() {
  Setting setting{"client-output-buffer-limit", {}, Setting::kManyWords, ParseOutputLimits, {}};
  setting.format = [](const Config& config) {
    std::vector<std::string> words;
    for (size_t i = 0; i < config.output_limits.size(); ++i) {
      const OutputLimit& limit = config.output_limits[i];
      words.insert(words.end(), {std::string(kClassNames[i]), std::to_string(limit.hard_bytes),
                                 std::to_string(limit.soft_bytes), std::to_string(limit.soft_seconds)});
    }
    return Join(words);
  };
  setting.lines = [](const Config& config) {
    std::vector<std::string> lines;
    for (size_t i = 0; i < config.output_limits.size(); ++i) {
      const OutputLimit& limit = config.output_limits[i];
      lines.push_back((i == 1 ? "replica" : std::string(kClassNames[i])) + " " +
                      FormatMemory(limit.hard_bytes) + " " + FormatMemory(limit.soft_bytes) + " " +
                      std::to_string(limit.soft_seconds));
    }
    return lines;
  };
  return setting;
}

/// Tools select each database that CONFIG GET counts, so it shows only the usable ones.
Setting Databases() {
  Setting setting = Number("databases", &Config::databases, 1, kInt32Max, kImmutable);
  setting.lines = [as_given = setting.format](const Config& config) {
    return std::vector<std::string>{as_given(config)};
  };
  setting.format = [](const Config& config) {
    return std::to_string(commands::UsableDatabases(config.databases));
  };
  return setting;
}

/// Clients split the version at its dots, and some pack each number into a byte.
bool IsVersionNumber(std::string_view text) {
  for (int dots = 2; dots >= 0; --dots) {
    const size_t end = dots > 0 ? text.find('.') : text.size();
    const int64_t number = resp::ParseInteger(text.substr(0, end)).value_or(-1);
    if (end == std::string_view::npos || number < 0 || number > UINT8_MAX) return false;
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return true;
}

Setting ReportedVersion() {
  Setting setting = Text("reported-redis-version", &Config::reported_version);
  setting.parse = [](std::span<const std::string> words, Config* config) -> std::string {
    if (!IsVersionNumber(words[0])) return "argument must be three numbers from 0 to 255, such as 7.2.4";
    config->reported_version = words[0];
    return {};
  };
  return setting;
}

Setting MaxmemoryClients() {
  static constexpr InertValue kBytesOrPercent{InertValue::Kind::kMemoryOrPercent};
  Setting setting = Text("maxmemory-clients", &Config::maxmemory_clients);
  setting.parse = [](std::span<const std::string> words, Config* config) -> std::string {
    if (std::string error = CheckInert(kBytesOrPercent, "maxmemory-clients", words); !error.empty())
      return error;
    config->maxmemory_clients = ShowInert(kBytesOrPercent, words, {});
    return {};
  };
  return setting;
}

Setting MemoryOrAuto(std::string_view name, std::optional<uint64_t> Config::* field, uint32_t flags = 0) {
  Setting setting{name, {}, flags, {}, {}};
  setting.parse = [field](std::span<const std::string> words, Config* config) -> std::string {
    uint64_t bytes = 0;
    const bool is_auto = LowerCase(words[0]) == "auto";
    if (!is_auto && (!ParseMemory(words[0], &bytes) || bytes > INT64_MAX))
      return "argument must be a memory value or 'auto'";
    config->*field = is_auto ? std::nullopt : std::optional(bytes);
    return {};
  };
  setting.format = [field](const Config& config) {
    return config.*field ? std::to_string(*(config.*field)) : "auto";
  };
  return setting;
}

/// A size, or -1.
Setting MemoryOrNone(std::string_view name, int64_t Config::* field) {
  Setting setting = Number(name, field, -1, kInt64Max);
  setting.parse = [field, number = setting.parse](std::span<const std::string> words,
                                                  Config* config) -> std::string {
    uint64_t bytes = 0;
    if (!ParseMemory(words[0], &bytes) || bytes > INT64_MAX) return number(words, config);
    config->*field = static_cast<int64_t>(bytes);
    return {};
  };
  return setting;
}

Setting Percentiles() {
  Setting setting{"latency-tracking-info-percentiles", {}, Setting::kManyWords, {}, {}};
  setting.parse = [](std::span<const std::string> words, Config* config) -> std::string {
    std::vector<double> percentiles;
    for (const std::string& word : words) {
      if (word.empty() && words.size() == 1) break;
      const auto value = resp::ParseDouble(word);
      if (!value) return "Invalid latency percentile";
      if (*value < 0 || *value > 100) return "latency percentiles must be between 0.0 and 100.0";
      percentiles.push_back(*value);
    }
    config->latency_percentiles = std::move(percentiles);
    return {};
  };
  setting.format = [](const Config& config) {
    std::vector<std::string> words;
    for (double value : config.latency_percentiles) {
      char text[32];
      std::snprintf(text, sizeof(text), "%.10g", value);
      words.emplace_back(text);
    }
    return Join(words);
  };
  return setting;
}

/// A single word without spaces, for names that nodes send each other.
Setting Name(std::string_view name, std::string Config::* member, size_t length_max, bool may_be_empty,
             uint32_t flags = kImmutable) {
  Setting setting = Text(name, member, flags);
  setting.parse = [=](std::span<const std::string> words, Config* config) -> std::string {
    const std::string& word = words[0];
    const bool plain =
        std::all_of(word.begin(), word.end(), [](char c) { return c > ' ' && c <= '~' && c != ','; });
    if (!plain) return "argument must be printable, without blanks and commas";
    if (word.size() > length_max) return "argument must not be longer than " + std::to_string(length_max);
    if (word.empty() && !may_be_empty) return "argument must not be empty";
    config->*member = word;
    return {};
  };
  return setting;
}

Setting SocketRights() {
  Setting setting{"unixsocketperm", {}, kImmutable, {}, {}};
  setting.parse = [](std::span<const std::string> words, Config* config) -> std::string {
    uint32_t rights = 0;
    const char* end = words[0].data() + words[0].size();
    const auto [stop, error] = std::from_chars(words[0].data(), end, rights, 8);
    if (error != std::errc() || stop != end) return "argument couldn't be parsed as an octal number";
    if (rights > 0777) return "argument must be between 0 and 777 inclusive";
    config->unixsocketperm = rights;
    return {};
  };
  setting.format = [](const Config& config) {
    char text[16];
    std::snprintf(text, sizeof(text), "%o", config.unixsocketperm);
    return std::string(text);
  };
  return setting;
}

/// Also accepts "nothing". The error text does not list it, and stays as it was released.
Setting Level() {
  Setting setting = OneOf<LogLevel>("loglevel", &Config::loglevel,
                                    {{"debug", LogLevel::kDebug},
                                     {"verbose", LogLevel::kVerbose},
                                     {"notice", LogLevel::kNotice},
                                     {"warning", LogLevel::kWarning}});
  setting.parse = [known = setting.parse](std::span<const std::string> words, Config* config) -> std::string {
    if (!commands::EqualsIgnoringCase(words[0], "nothing")) return known(words, config);
    config->loglevel = LogLevel::kNothing;
    return {};
  };
  setting.format = [known = setting.format](const Config& config) {
    return config.loglevel == LogLevel::kNothing ? "nothing" : known(config);
  };
  return setting;
}

std::vector<Setting> NetworkSettings() {
  return {
      Bind("bind", &Config::bind),
      YesNo("protected-mode", &Config::protected_mode),
      Number("port", &Config::port, 0, 65535, kImmutable),
      Number("peer-port", &Config::peer_port, 0, 65535, kImmutable, "cluster-port"),
      Text("cluster-announce-ip", &Config::announce_ip, kImmutable),
      Number("cluster-announce-port", &Config::announce_port, 0, 65535, kImmutable),
      Number("cluster-announce-bus-port", &Config::announce_peer_port, 0, 65535, kImmutable),
      Text("unixsocket", &Config::unixsocket, kImmutable),
      SocketRights(),
      Number("tcp-backlog", &Config::tcp_backlog, 0, kInt32Max, kImmutable),
      Number("tcp-keepalive", &Config::tcp_keepalive_s, 0, kInt32Max),
      Number("timeout", &Config::timeout_s, 0, kInt32Max),
      YesNo("disconnect-on-unknown", &Config::disconnect_on_unknown),
  };
}

Setting AnnouncedHostname() {
  static constexpr InertValue kHostName{InertValue::Kind::kHostName};
  Setting setting = Text("cluster-announce-hostname", &Config::announce_hostname, Setting::kPerNode);
  setting.parse = [](std::span<const std::string> words, Config* config) -> std::string {
    if (words[0].size() > 255) return "Hostnames must be less than 256 characters";
    std::string error = CheckInert(kHostName, "cluster-announce-hostname", words);
    if (error.empty()) config->announce_hostname = words[0];
    return error;
  };
  return setting;
}

std::vector<Setting> FaceSettings() {
  return {
      YesNo("cluster-enabled", &Config::cluster_enabled, kImmutable),
      Number("cluster-client-port", &Config::cluster_client_port, 0, 65535, kImmutable),
      Name("cluster-announce-client-ip", &Config::announce_client_ip, 255, true),
      Number("cluster-announce-client-port", &Config::announce_client_port, 0, 65535, kImmutable),
      AnnouncedHostname(),
      OneOf<EndpointType>("cluster-preferred-endpoint-type", &Config::endpoint_type,
                          {{"ip", EndpointType::kIp},
                           {"hostname", EndpointType::kHostname},
                           {"unknown-endpoint", EndpointType::kUnknown}}),
  };
}

Setting DbFileName() {
  Setting setting = Text("dbfilename", &Config::dbfilename, Setting::kProtected);
  setting.parse = [store = setting.parse](std::span<const std::string> words, Config* config) -> std::string {
    const bool is_path = words[0].contains('/');
    return is_path ? "dbfilename can't be a path, just a filename" : store(words, config);
  };
  return setting;
}

std::vector<Setting> ProcessSettings() {
  return {
      Text("dir", &Config::dir, Setting::kProtected),
      Number("threads", &Config::threads, 0, 128, kImmutable),
      YesNo("daemonize", &Config::daemonize, kImmutable),
      Text("pidfile", &Config::pidfile, kImmutable),
      OneOf<Supervised>("supervised", &Config::supervised,
                        {{"no", Supervised::kNo},
                         {"auto", Supervised::kAuto},
                         {"systemd", Supervised::kSystemd},
                         {"upstart", Supervised::kUpstart}},
                        kImmutable),
      Level(),
      OneOf<LogFormat>(
          "log-format", &Config::log_format,
          {{"legacy", LogFormat::kLegacy}, {"logfmt", LogFormat::kLogfmt}, {"json", LogFormat::kJson}}),
      OneOf<LogTimeFormat>("log-timestamp-format", &Config::log_time_format,
                           {{"legacy", LogTimeFormat::kLegacy},
                            {"iso8601", LogTimeFormat::kIso8601},
                            {"milliseconds", LogTimeFormat::kMilliseconds}}),
      Text("logfile", &Config::logfile, kImmutable),
      Number("shutdown-timeout", &Config::shutdown_timeout_s, 0, kInt32Max),
      YesNo("jemalloc-bg-thread", &Config::jemalloc_bg_thread),
  };
}

std::vector<Setting> ClientSettings() {
  return {
      Number("maxclients", &Config::maxclients, 1, kUint32Max),
      Memory("proto-max-bulk-len", &Config::proto_max_bulk_len, uint64_t{1} << 20),
      Memory("client-query-buffer-limit", &Config::client_query_buffer_limit, uint64_t{1} << 20),
      OutputLimits(),
      MaxmemoryClients(),
      OneOf<rdb::ExportFormat>("export-format", &Config::export_format,
                               {{"auto", rdb::ExportFormat::kAuto},
                                {"redis-7.0", rdb::ExportFormat::kRedis70},
                                {"redis-7.4", rdb::ExportFormat::kRedis74},
                                {"valkey-9", rdb::ExportFormat::kValkey9}}),
      Databases(),
      ReportedVersion(),
  };
}

std::vector<Setting> TransactionSettings() {
  using commands::AtomicCommands;
  return {
      OneOf<AtomicCommands>("atomic-commands", &Config::atomic_commands,
                            {{"none", AtomicCommands::kNone},
                             {"writes", AtomicCommands::kWrites},
                             {"all", AtomicCommands::kAll}}),
      OneOf<OrderedPipelines>("ordered-pipelines", &Config::ordered_pipelines,
                              {{"none", OrderedPipelines::kNone},
                               {"additions", OrderedPipelines::kAdditions},
                               {"writes", OrderedPipelines::kWrites},
                               {"all", OrderedPipelines::kAll}}),
      Number("busy-reply-threshold", &Config::busy_reply_threshold_ms, 0, kInt64Max, 0, "lua-time-limit"),
      Memory("script-memory-limit", &Config::script_memory_bytes, 0),
      KeyEventSetting(),
      Number("tracking-table-max-keys", &Config::tracking_table_max_keys, 0, kInt64Max),
  };
}

std::vector<Setting> ObservationSettings() {
  return {
      Number("http-port", &Config::http_port, 0, UINT16_MAX, kImmutable),
      Number("http-tls-port", &Config::http_tls_port, 0, UINT16_MAX, kImmutable),
      Bind("http-bind", &Config::http_bind),
      Number("slowlog-log-slower-than", &Config::slowlog_log_slower_than_us, -1, kInt64Max),
      Number("slowlog-max-len", &Config::slowlog_max_len, 0, kInt64Max),
      MemoryOrNone("commandlog-request-larger-than", &Config::large_request_bytes),
      Number("commandlog-large-request-max-len", &Config::large_request_log_max_len, 0, kInt64Max),
      MemoryOrNone("commandlog-reply-larger-than", &Config::large_reply_bytes),
      Number("commandlog-large-reply-max-len", &Config::large_reply_log_max_len, 0, kInt64Max),
      Number("latency-monitor-threshold", &Config::latency_monitor_threshold_ms, 0, kInt64Max),
      YesNo("latency-tracking", &Config::latency_tracking),
      Percentiles(),
      OneOf<DebugCommand>(
          "enable-debug-command", &Config::enable_debug_command,
          {{"no", DebugCommand::kNo}, {"yes", DebugCommand::kYes}, {"local", DebugCommand::kLocal}},
          kImmutable),
  };
}

std::vector<Setting> EncodingSettings() {
  return {
      Number("hash-max-listpack-entries", &Config::hash_max_listpack_entries, 0, kInt64Max, 0,
             "hash-max-ziplist-entries"),
      Memory("hash-max-listpack-value", &Config::hash_max_listpack_value, 0, 0, "hash-max-ziplist-value"),
      Number("set-max-intset-entries", &Config::set_max_intset_entries, 0, kInt64Max),
      Number("set-max-listpack-entries", &Config::set_max_listpack_entries, 0, kInt64Max),
      Memory("set-max-listpack-value", &Config::set_max_listpack_value, 0),
      Number("list-max-listpack-size", &Config::list_max_listpack_size, INT32_MIN, kInt32Max, 0,
             "list-max-ziplist-size"),
      Number("zset-max-listpack-entries", &Config::zset_max_listpack_entries, 0, kInt64Max, 0,
             "zset-max-ziplist-entries"),
      Memory("zset-max-listpack-value", &Config::zset_max_listpack_value, 0, 0, "zset-max-ziplist-value"),
  };
}

std::vector<Setting> ClusterSettings() {
  return {
      Name("cluster-name", &Config::cluster_name, 64, false),
      OneOf<ConfigScope>("config-scope", &Config::config_scope,
                         {{"node", ConfigScope::kNode}, {"cluster", ConfigScope::kCluster}},
                         Setting::kClusterWide),
      Text("peer-secret", &Config::peer_secret, Setting::kSecret),
      Text("peer-secret-next", &Config::next_peer_secret, Setting::kSecret),
      Seeds(),
      Number("expected-founders", &Config::expected_founders, 0, 1000),
      Name("node-name", &Config::node_name, 255, true),
      YesNo("rejoin-after-leaving", &Config::rejoin_after_leaving, kImmutable),
      Name("zone", &Config::zone, 64, true),
      Number("weight", &Config::weight, 0, 10000, kImmutable),
      YesNo("slot-transfer", &Config::slot_transfer, kImmutable),
      Number("leave-timeout", &Config::leave_timeout_s, 0, kInt32Max),
      Number("transfer-latency-target", &Config::transfer_latency_target_ms, 0, 3'600'000),
      Number("replication-factor", &Config::replication_factor, 1, 16, kImmutable),
      Number("read-quorum", &Config::read_quorum, 1, 16),
      Number("write-quorum", &Config::write_quorum, 1, 16),
      Number("write-zones", &Config::write_zones, 1, 16, Setting::kClusterWide),
      Name("coordinator-zone", &Config::coordinator_zone, 64, true, Setting::kClusterWide),
      Number("request-timeout", &Config::request_timeout_ms, 1, 3'600'000),
      Number("failure-detection-timeout", &Config::failure_detection_timeout_ms, 100, 60'000, kImmutable),
      Number("max-clock-drift", &Config::max_clock_drift_ms, 1, kInt64Max, kImmutable),
      Number("anti-entropy-interval", &Config::anti_entropy_interval_ms, 100, kInt64Max),
  };
}

std::vector<Setting> StorageSettings() {
  return {
      OneOf<AppendFsync>("appendfsync", &Config::appendfsync,
                         {{"everysec", AppendFsync::kEverySecond},
                          {"always", AppendFsync::kAlways},
                          {"no", AppendFsync::kNo}}),
      Memory("backlog-size", &Config::backlog_bytes, uint64_t{1} << 20, kImmutable),
      Memory("hint-store-size", &Config::hint_store_bytes, uint64_t{1} << 20, kImmutable),
      MemoryOrAuto("disk-reserve", &Config::disk_reserve_bytes),
      Memory("block-cache-size", &Config::block_cache_bytes, 0, kImmutable),
      Memory("write-buffer-size", &Config::write_buffer_bytes, uint64_t{1} << 20, kImmutable),
      MemoryOrAuto("row-cache-size", &Config::row_cache_bytes, kImmutable),
      Number("scrub-interval", &Config::scrub_interval_s, 0, kInt32Max),
      Memory("scrub-rate", &Config::scrub_bytes_per_s, uint64_t{64} << 10),
      Text("backup-dir", &Config::backup_dir, Setting::kProtected),
      Number("backup-interval", &Config::backup_interval_s, 0, kInt32Max),
      Number("backup-keep", &Config::backup_keep, 1, 100'000),
      DbFileName(),
      OneOf<SaveFormat>(
          "save-format", &Config::save_format,
          {{"auto", SaveFormat::kAuto}, {"checkpoint", SaveFormat::kCheckpoint}, {"rdb", SaveFormat::kRdb}}),
  };
}

/// Valkey's names and ours. Unlike an alias, these are not shown by CONFIG GET.
constexpr std::pair<const char*, const char*> kValkeyNames[] = {
    {"availability-zone", "zone"},
    {"commandlog-execution-slower-than", "slowlog-log-slower-than"},
    {"commandlog-slow-execution-max-len", "slowlog-max-len"},
    {"lua-enable-insecure-api", "lua-enable-deprecated-api"},
    {"primaryauth", "masterauth"},
    {"primaryuser", "masteruser"},
};

std::unordered_map<std::string, const Setting*> IndexSettings() {
  std::unordered_map<std::string, const Setting*> index;
  for (const Setting& setting : AllSettings()) {
    index.emplace(setting.name, &setting);
    if (!setting.alias.empty()) index.emplace(setting.alias, &setting);
  }
  for (const auto& [theirs, ours] : kValkeyNames) index.emplace(theirs, index.at(ours));
  return index;
}

}  // namespace

const std::vector<Setting>& AllSettings() {
  static const std::vector<Setting> settings = [] {
    std::vector<Setting> all;
    for (auto* part :
         {&NetworkSettings, &ProcessSettings, &ClientSettings, &UserSettings, &TransactionSettings,
          &ObservationSettings, &EncodingSettings, &ClusterSettings, &FaceSettings, &SentinelSettings,
          &TlsSettings, &FollowSettings, &StorageSettings, &EvictionSettings, &InertSettings}) {
      for (Setting& setting : (*part)()) all.push_back(std::move(setting));
    }
    return all;
  }();
  return settings;
}

const Setting* FindSetting(std::string_view name) {
  static const std::unordered_map<std::string, const Setting*> index = IndexSettings();
  const auto found = index.find(LowerCase(name));
  return found == index.end() ? nullptr : found->second;
}

std::string ApplySetting(const Setting& setting, std::span<const std::string> words, Config* config) {
  if (words.empty() || (words.size() != 1 && !setting.has(Setting::kManyWords)))
    return "wrong number of arguments";
  if (words.size() > 1 || words[0].empty() || !setting.has(Setting::kManyWords))
    return setting.parse(words, config);
  std::vector<std::string> split;  // `--save "900 1"` and CONFIG SET pass all words as one
  if (!SplitWords(words[0], &split)) return "Unbalanced quotes in configuration line";
  if (split.empty()) split.emplace_back();
  return setting.parse(split, config);
}

}  // namespace orrery::server
