#include "server/config/inert_table.h"

#include <vector>

#include "server/config/setting.h"

namespace orrery::server {
namespace {

using Kind = InertValue::Kind;

constexpr int64_t kIntMax = INT32_MAX;

constexpr InertValue Of(Kind kind) {
  InertValue value;
  value.kind = kind;
  return value;
}
constexpr InertValue kText = Of(Kind::kText);
constexpr InertValue kYesNo = Of(Kind::kYesNo);
constexpr InertValue Integer(int64_t min, int64_t max, int64_t used_min = INT64_MIN,
                             int64_t used_max = INT64_MAX) {
  return {Kind::kInteger, min, max, used_min, used_max};
}
constexpr InertValue Memory(int64_t min = 0, int64_t used_min = INT64_MIN) {
  return {Kind::kMemory, min, INT64_MAX, used_min};
}
constexpr InertValue Choice(std::span<const InertChoice> choices) {
  InertValue value;
  value.kind = Kind::kChoice;
  value.choices = choices;
  return value;
}

constexpr InertValue Choices(std::span<const InertChoice> choices) {
  InertValue value = Choice(choices);
  value.kind = Kind::kChoices;
  return value;
}

constexpr InertChoice kPropagationErrors[] = {{"ignore"}, {"panic"}, {"panic-on-replicas"}};
constexpr InertChoice kSanitizing[] = {{"no"}, {"yes"}, {"clients"}};
constexpr InertChoice kDisklessLoads[] = {{"disabled"}, {"on-empty-db"}, {"swapdb"}, {"flushdb"}};
constexpr InertChoice kOomScoreKinds[] = {{"no"}, {"yes"}, {"relative", "yes"}, {"absolute"}};

constexpr InertChoice kAllowed[] = {{"no"}, {"yes"}, {"local"}};
constexpr InertChoice kFacilities[] = {{"user"},   {"local0"}, {"local1"}, {"local2"}, {"local3"},
                                       {"local4"}, {"local5"}, {"local6"}, {"local7"}};
constexpr InertChoice kShutdowns[] = {{"default"}, {"save"}, {"nosave"}, {"now"}, {"force"}};

constexpr std::string_view kNoSnapshots =
    "every write goes to the write-ahead log; backup-interval schedules RDB files";
constexpr std::string_view kNoAof = "the write-ahead log is always on; appendfsync says when it is synced";
constexpr std::string_view kNoEncodings = "rows on disk have one encoding";
constexpr std::string_view kNoReplicaOf = "all nodes are equal; replication-factor says how many hold a key";
constexpr std::string_view kAlwaysCluster = "every node is a member of a cluster that needs no set-up";
constexpr std::string_view kNoLazyFree = "deleting never walks memory";
constexpr std::string_view kNoDefrag = "jemalloc gives memory back by itself";
constexpr std::string_view kNoTimer = "there is no periodic task whose pace it could set";
constexpr std::string_view kSystem = "it is left to the operating system";
constexpr std::string_view kNodeNames = "the log names nodes by their ids";
constexpr std::string_view kNoChildren = "there is no such thread or process";
constexpr std::string_view kNoDelays = "it delays or watches Redis's own code, for its tests";
constexpr std::string_view kObsolete = "Redis itself ignores it";
constexpr std::string_view kFixedSandbox = "the Lua sandbox is not configurable";
constexpr std::string_view kAcceptsAll = "all connections that wait are accepted";
constexpr std::string_view kSyslog = "the log goes to logfile, or to standard output";
constexpr std::string_view kIsOnDisk = "all writes are on disk when a node ends";
constexpr std::string_view kFixedDir = "dir cannot change while a node runs";
constexpr std::string_view kThreads = "threads sets the number of loops, each with its own clients";
constexpr std::string_view kFailureTimeout = "failure-detection-timeout is the setting here";

constexpr Inert kInert[] = {
    {"save", Of(Kind::kSavePoints), "", kNoSnapshots, {}, 0, "900 1 300 10 60 10000|3600 1 300 100 60 10000"},
    {"rdbcompression", kYesNo, "yes", kNoSnapshots},
    {"rdbchecksum", kYesNo, "yes", kNoSnapshots, {}, Setting::kImmutable},
    {"rdb-del-sync-files", kYesNo, "no", kNoSnapshots},
    {"rdb-save-incremental-fsync", kYesNo, "yes", kNoSnapshots},
    {"stop-writes-on-bgsave-error", kYesNo, "yes", kNoSnapshots},
    {"appendonly", kYesNo, "yes", kNoAof, {}, 0, "no|yes"},
    {"appendfilename", Of(Kind::kFileName), "appendonly.aof", kNoAof, {}, Setting::kImmutable},
    {"appenddirname", Of(Kind::kDirectoryName), "appendonlydir", kNoAof, {}, Setting::kImmutable},
    {"no-appendfsync-on-rewrite", kYesNo, "no", kNoAof},
    {"auto-aof-rewrite-percentage", Integer(0, kIntMax), "100", kNoAof},
    {"auto-aof-rewrite-min-size", Memory(), "67108864", kNoAof},
    {"aof-load-truncated", kYesNo, "yes", kNoAof},
    {"aof-use-rdb-preamble", kYesNo, "yes", kNoAof},
    {"aof-timestamp-enabled", kYesNo, "no", kNoAof},
    {"aof-rewrite-incremental-fsync", kYesNo, "yes", kNoAof},
    {"maxmemory-eviction-tenacity", Integer(0, 100), "10", "eviction keeps pace with the writes"},
    {"active-expire-effort", Integer(1, 10), "1",
     "expired keys are hidden at once and purged in the background"},
    {"activerehashing", kYesNo, "yes", kNoTimer},
    {"activedefrag", kYesNo, "no", kNoDefrag},
    {"active-defrag-ignore-bytes", Memory(1), "104857600", kNoDefrag},
    {"active-defrag-threshold-lower", Integer(0, 1000), "10", kNoDefrag},
    {"active-defrag-threshold-upper", Integer(0, 1000), "100", kNoDefrag},
    {"active-defrag-cycle-min", Integer(1, 99), "1", kNoDefrag},
    {"active-defrag-cycle-max", Integer(1, 99), "25", kNoDefrag},
    {"active-defrag-max-scan-fields", Integer(1, INT64_MAX), "1000", kNoDefrag},
    {"hz", Integer(0, kIntMax, 1, 500), "10", kNoTimer},
    {"dynamic-hz", kYesNo, "yes", kNoTimer},
    {"io-threads", Integer(1, 128), "1", kThreads, {}, Setting::kImmutable},
    {"io-threads-do-reads", kYesNo, "no", kThreads, {}, Setting::kImmutable},
    {"lazyfree-lazy-eviction", kYesNo, "no", kNoLazyFree},
    {"lazyfree-lazy-expire", kYesNo, "no", kNoLazyFree},
    {"lazyfree-lazy-server-del", kYesNo, "no", kNoLazyFree},
    {"lazyfree-lazy-user-del", kYesNo, "no", kNoLazyFree},
    {"lazyfree-lazy-user-flush", kYesNo, "no", kNoLazyFree},
    {"list-compress-depth", Integer(0, kIntMax), "0", kNoEncodings},
    {"hll-sparse-max-bytes", Memory(), "3000", kNoEncodings},
    {"stream-node-max-bytes", Memory(), "4096", kNoEncodings},
    {"stream-node-max-entries", Integer(0, INT64_MAX), "100", kNoEncodings},
    {"replica-serve-stale-data", kYesNo, "yes", kNoReplicaOf, "slave-serve-stale-data"},
    {"replica-priority", Integer(0, kIntMax), "100", kNoReplicaOf, "slave-priority"},
    {"replica-lazy-flush", kYesNo, "no", kNoReplicaOf, "slave-lazy-flush"},
    {"replica-announced", kYesNo, "yes", kNoReplicaOf},
    {"replica-announce-ip", kText, "", "cluster-announce-ip is the setting here", "slave-announce-ip"},
    {"replica-announce-port", Integer(0, 65535), "0", "cluster-announce-port is the setting here",
     "slave-announce-port"},
    {"replica-ignore-maxmemory", kYesNo, "yes", kNoReplicaOf, "slave-ignore-maxmemory"},
    {"replica-ignore-disk-write-errors", kYesNo, "no", kNoReplicaOf},
    {"propagation-error-behavior", Choice(kPropagationErrors), "ignore", kNoReplicaOf},
    {"repl-ping-replica-period", Integer(1, kIntMax), "10", kNoReplicaOf, "repl-ping-slave-period"},
    {"repl-diskless-sync", kYesNo, "yes", kNoReplicaOf, {}, 0, "no|yes"},
    {"repl-diskless-sync-delay", Integer(0, kIntMax), "5", kNoReplicaOf},
    {"repl-diskless-sync-max-replicas", Integer(0, kIntMax), "0", kNoReplicaOf},
    {"repl-diskless-load", Choice(kDisklessLoads), "disabled", kNoReplicaOf},
    {"repl-disable-tcp-nodelay", kYesNo, "no", kNoReplicaOf},
    {"repl-backlog-size", Memory(1, 16384), "1048576", "backlog-size is the setting here"},
    {"repl-backlog-ttl", Integer(0, INT64_MAX), "3600", kNoReplicaOf},
    {"min-replicas-to-write", Integer(0, kIntMax), "0", "write-quorum is the setting here",
     "min-slaves-to-write"},
    {"min-replicas-max-lag", Integer(0, kIntMax), "10", "write-quorum is the setting here",
     "min-slaves-max-lag"},
    {"cluster-config-file", kText, "nodes.conf", kAlwaysCluster, {}, Setting::kImmutable},
    {"cluster-node-timeout", Integer(0, INT64_MAX), "1000", kFailureTimeout, {}, 0, "15000"},
    {"cluster-require-full-coverage", kYesNo, "no", kAlwaysCluster, {}, 0, "yes"},
    {"cluster-migration-barrier", Integer(0, kIntMax), "1", kAlwaysCluster},
    {"cluster-allow-reads-when-down", kYesNo, "no", "read-quorum 1 is the setting here"},
    {"cluster-replica-validity-factor", Integer(0, kIntMax), "10", kAlwaysCluster,
     "cluster-slave-validity-factor"},
    {"cluster-replica-no-failover", kYesNo, "no", kAlwaysCluster, "cluster-slave-no-failover"},
    {"cluster-allow-replica-migration", kYesNo, "yes", kAlwaysCluster},
    {"cluster-link-sendbuf-limit", Memory(), "0", kAlwaysCluster},
    {"always-show-logo", kYesNo, "no", "there is no logo", {}, Setting::kImmutable, "no|yes"},
    {"set-proc-title", kYesNo, "yes", kSystem, {}, Setting::kImmutable},
    {"proc-title-template", Of(Kind::kTitleTemplate), "{title} {listen-addr} {server-mode}", kSystem},
    {"oom-score-adj", Choice(kOomScoreKinds), "no", kSystem},
    {"oom-score-adj-values", Of(Kind::kOomScores), "0 200 800", kSystem},
    {"disable-thp", kYesNo, "yes", kSystem, {}, Setting::kImmutable},
    {"crash-log-enabled", kYesNo, "yes", kSystem},
    {"crash-memcheck-enabled", kYesNo, "yes", kSystem},
    {"sanitize-dump-payload", Choice(kSanitizing), "no", "RESTORE checks all of what it is given"},

    // Access control and identity.
    {"cluster-announce-human-nodename", Of(Kind::kHostName), "", kNodeNames},
    {"cluster-allow-pubsubshard-when-down", kYesNo, "yes", kAlwaysCluster},
    {"enable-module-command", Choice(kAllowed), "no", "there are no modules", {}, Setting::kImmutable},
    {"enable-protected-configs", Choice(kAllowed), "no", kFixedDir, {}, Setting::kImmutable},

    // The process and its sockets.
    {"bind-source-addr", kText, "", "the system chooses the address from which a node connects to others"},
    {"socket-mark-id", Integer(0, UINT32_MAX), "0", kSystem},
    {"max-new-connections-per-cycle", Integer(1, 1000), "10", kAcceptsAll, {}, Setting::kHidden},
    {"max-new-tls-connections-per-cycle", Integer(1, 1000), "1", kAcceptsAll, {}, Setting::kHidden},
    {"server_cpulist", kText, "", kSystem, "server-cpulist", Setting::kImmutable},
    {"bio_cpulist", kText, "", kNoChildren, "bio-cpulist", Setting::kImmutable},
    {"aof_rewrite_cpulist", kText, "", kNoChildren, "aof-rewrite-cpulist", Setting::kImmutable},
    {"bgsave_cpulist", kText, "", kNoChildren, "bgsave-cpulist", Setting::kImmutable},
    {"shutdown-on-sigint", Choices(kShutdowns), "default", kIsOnDisk},
    {"shutdown-on-sigterm", Choices(kShutdowns), "default", kIsOnDisk},
    {"syslog-enabled", kYesNo, "no", kSyslog, {}, Setting::kImmutable},
    {"syslog-ident", kText, "redis", kSyslog, {}, Setting::kImmutable},
    {"syslog-facility", Choice(kFacilities), "local0", kSyslog, {}, Setting::kImmutable},
    {"hide-user-data-from-log", kYesNo, "no", "the log does not show values", {}, Setting::kHidden},
    {"locale-collate", kText, "", "texts are compared byte by byte"},
    {"ignore-warnings", kText, "", "what it silences is not checked here"},
    {"aof-disable-auto-gc", kYesNo, "no", kNoAof},

    // Settings from Redis versions before or after 7.2.
    {"gopher-enabled", kYesNo, "no", "nothing speaks Gopher here", {}, Setting::kHidden},
    {"lua-replicate-commands", kText, "yes", kObsolete, {}, Setting::kHidden},
    {"list-max-ziplist-entries", kText, "512", kObsolete, {}, Setting::kHidden},
    {"list-max-ziplist-value", kText, "64", kObsolete, {}, Setting::kHidden},
    {"lua-enable-deprecated-api", kYesNo, "no", kFixedSandbox, {}, Setting::kHidden | Setting::kImmutable},
    {"use-exit-on-panic", kYesNo, "no", kSystem, {}, Setting::kHidden},
    {"watchdog-period", Integer(0, kIntMax), "0", kNoDelays, {}, Setting::kHidden},
    {"rdb-key-save-delay", Integer(INT32_MIN, kIntMax), "0", kNoDelays, {}, Setting::kHidden},
    {"key-load-delay", Integer(INT32_MIN, kIntMax), "0", kNoDelays, {}, Setting::kHidden},
    {"loading-process-events-interval-bytes",
     Integer(1024, kIntMax),
     "2097152",
     kNoDelays,
     {},
     Setting::kHidden},
};

constexpr InertChoice kSlotStatistics[] = {{"no"}, {"yes"}, {"cpu"}, {"net"}, {"mem"}};
constexpr InertChoice kSaveBehaviors[] = {{"sync"}, {"best-effort"}};
constexpr InertChoice kVersionChecks[] = {{"strict"}, {"relaxed"}};

constexpr std::string_view kOwnTransfer = "slots move by themselves; transfer-latency-target sets the pace";
constexpr std::string_view kNoArrays = "there is no array type";
constexpr std::string_view kFixedSlowlog = "the slow log keeps 32 arguments of 128 bytes";
constexpr std::string_view kNoIdempotence = "XADD does not detect repeated messages";
constexpr std::string_view kFixedStatistics = "the statistics are not configurable";
constexpr std::string_view kOnlyTcp = "connections use plain TCP";
constexpr std::string_view kOwnTuning = "it tunes code that is not part of Orrery";
constexpr std::string_view kClientAddress = "cluster-announce-client-ip is the setting here";

/// Redis 7.2 has none of these, so all of them are hidden.
constexpr Inert kNewerInert[] = {
    // Redis, up to 8.8.
    {"cluster-ping-interval", Integer(0, INT64_MAX), "0", kFailureTimeout},
    {"aof-load-corrupt-tail-max-size", Integer(0, INT64_MAX), "0", kNoAof},
    {"array-slice-size", Integer(256, 65536), "4096", kNoArrays},
    {"array-sparse-kmax", Integer(0, 256), "10", kNoArrays},
    {"array-sparse-kmin", Integer(0, 256), "5", kNoArrays},
    {"cluster-compatibility-sample-ratio", Integer(0, 100), "0", kFixedStatistics},
    {"cluster-slot-stats-enabled", Choices(kSlotStatistics), "no", kFixedStatistics},
    {"key-memory-histograms", kYesNo, "no", kFixedStatistics},
    {"cluster-slot-migration-handoff-max-lag-bytes", Memory(), "1048576", kOwnTransfer},
    {"cluster-slot-migration-write-pause-timeout", Integer(0, INT64_MAX), "10000", kOwnTransfer},
    {"cluster-slot-migration-max-archived-tasks", Integer(1, kIntMax), "32", kOwnTransfer},
    {"cluster-slot-migration-sync-buffer-drain-timeout", Integer(0, INT64_MAX), "60000", kOwnTransfer},
    {"lookahead", Integer(1, kIntMax), "16", kOwnTuning},
    {"prefetch-batch-max-size", Integer(0, 128), "16", kOwnTuning},
    {"lazyexpire-nested-arbitrary-keys", kYesNo, "yes", kOwnTuning},
    {"replica-full-sync-buffer-limit", Memory(), "0", kOwnTuning},
    {"repl-rdb-channel", kYesNo, "yes", kOwnTuning},
    {"slowlog-entry-max-argc", Integer(2, kIntMax), "32", kFixedSlowlog},
    {"slowlog-entry-max-string-len", Integer(1, INT64_MAX), "128", kFixedSlowlog},
    {"stream-idmp-duration", Integer(1, 86400), "100", kNoIdempotence},
    {"stream-idmp-maxsize", Integer(1, 10000), "100", kNoIdempotence},
    {"vset-force-single-threaded-execution", kYesNo, "no", "there are no vector sets"},

    // Valkey, up to 9.1.
    {"active-defrag-cycle-us", Integer(0, 100000), "500", kNoDefrag},
    {"cluster-announce-client-ipv4", kText, "", kClientAddress},
    {"cluster-announce-client-ipv6", kText, "", kClientAddress},
    {"cluster-blacklist-ttl", Integer(0, INT64_MAX), "60", "the removal of a node is final"},
    {"cluster-config-save-behavior", Choice(kSaveBehaviors), "sync", kAlwaysCluster},
    {"cluster-manual-failover-timeout", Integer(1, kIntMax), "5000", kAlwaysCluster},
    {"cluster-message-gossip-perc", Integer(1, 100), "10", kAlwaysCluster},
    {"cluster-databases", Integer(1, kIntMax), "1", "databases is the setting here"},
    {"cluster-slot-migration-log-max-len", Integer(0, INT64_MAX), "1000", kOwnTransfer},
    {"slot-migration-max-failover-repl-bytes", kText, "0", kOwnTransfer},
    {"dual-channel-replication-enabled", kYesNo, "no", kOwnTuning},
    {"extended-redis-compatibility", kYesNo, "no", "a node always presents itself as Redis"},
    {"hash-seed", kText, "", "all nodes scan keys in the same order"},
    {"import-mode", kYesNo, "no", "keys also expire during an import"},
    {"mptcp", kYesNo, "no", kOnlyTcp},
    {"repl-mptcp", kYesNo, "no", kOnlyTcp},
    {"rdma-bind", Of(Kind::kWords), "", kOnlyTcp},
    {"rdma-completion-vector", Integer(-1, 1024), "-1", kOnlyTcp},
    {"rdma-rx-size", Memory(), "1048576", kOnlyTcp},
    {"rdma-port",
     Integer(0, 65535),
     "0",
     "there is no RDMA here: its clients could not connect",
     {},
     Setting::kRefused},
    {"rdb-version-check", Choice(kVersionChecks), "strict", "the version check is not configurable"},
    {"unixsocketgroup", kText, "", "the socket gets the group of the process, or of a setgid directory"},
    {"debug-context", kText, "", kOwnTuning},
    {"enable-debug-assert", kYesNo, "no", kOwnTuning},
    {"events-per-io-thread", Integer(0, kIntMax), "2", kThreads},
    {"io-threads-always-active", kYesNo, "no", kThreads},
    {"min-io-threads-avoid-copy-reply", Integer(0, kIntMax), "7", kOwnTuning},
    {"min-string-size-avoid-copy-reply", Memory(), "16384", kOwnTuning},
    {"min-string-size-avoid-copy-reply-threaded", Memory(), "65536", kOwnTuning},
};

}  // namespace

std::span<const Inert> InertTable() {
  static const std::vector<Inert> table = [] {
    std::vector<Inert> all(std::begin(kInert), std::end(kInert));
    for (const Inert& newer : kNewerInert) all.emplace_back(newer).flags |= Setting::kHidden;
    return all;
  }();
  return table;
}

}  // namespace orrery::server
