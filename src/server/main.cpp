// orrery-server: reads the command line and the configuration, prepares the process, and runs a node.

#include <clocale>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/importer/import_main.h"
#include "server/config/announced_host.h"
#include "server/config/config.h"
#include "server/config/declared_users.h"
#include "server/config/redis_data.h"
#include "server/config/system_check.h"
#include "server/config/tls_contexts.h"
#include "server/config/version.h"
#include "server/export/dump_file.h"
#include "server/process/daemon.h"
#include "server/process/file_limit.h"
#include "server/process/log.h"
#include "server/process/process.h"
#include "server/process/signals.h"
#include "server/program/node_main.h"

namespace orrery::server {
namespace {

int Fail(const std::string& text) {
  std::fprintf(stderr, "%s\n", text.c_str());
  return 1;
}

/// The container image uses this for defaults that the user's configuration file can override.
std::string DefaultSettings() {
  const char* lines = std::getenv("ORRERY_DEFAULTS");
  return lines == nullptr ? "" : lines;
}

bool StartTls(Config* config, Log& log) {
  const Result<TlsContexts> loaded = LoadTlsContexts(*config);
  if (!loaded.ok()) {
    log.Warning("{}", loaded.status().message());
    log.Warning("Failed to configure TLS. Check logs for more info.");
    return false;
  }
  config->tls = *loaded;
  if (config->TakesTlsClients() && config->tls_cluster != PeerTls::kYes)
    log.Warning("Clients have TLS, but the peer port takes links without it. See tls-cluster");
  return true;
}

int RunWith(Startup startup) {
  Config& config = startup.config;
  if (const Status status = EnterDirectory(&config.dir, {&config.logfile, &config.pidfile}); !status.ok())
    return Fail(status.message());
  if (const Status status = DeclareUsersOfAclFile(&config); !status.ok()) return Fail(status.message());
  auto log = Log::Open(config.logfile, config.loglevel);  // while a failure still reaches the terminal
  if (!log.ok()) return Fail(log.status().message());
  Daemon daemon;
  if (config.daemonize) {
    const std::string_view reason = ReasonToStay(config.supervised);
    if (!reason.empty()) {
      startup.notes.push_back("'daemonize' has no effect: " + std::string(reason));
    } else if (const Status status = daemon.Start(); !status.ok()) {
      return Fail(status.message());
    }
  }
  IgnoreHarmlessSignals();
  ReportCrashesTo(config.logfile);
  (*log)->Configure(config);
  (*log)->Notice("Orrery {} is starting, {} loops, configuration {}", kReleaseVersion, LoopCount(config),
                 startup.file.empty() ? "by command line" : startup.file);
  for (const std::string& note : startup.notes) (*log)->Notice("{}", note);
  if (const Status status = FitClientsToFileLimit(LoopCount(config), &config, log->get()); !status.ok()) {
    (*log)->Warning("{}", status.message());
    return 1;
  }
  if (!StartTls(&config, **log)) return 1;
  if (AnnouncesLoopbackForAll(config)) {
    (*log)->Warning(
        "No address of this machine but loopback was found: clients and other nodes are told 127.0.0.1. If "
        "they are on other machines, set cluster-announce-ip");
  }
  if (const auto path = FindRedisData(config)) {
    if (IsExportOfOrrery(*path)) {
      (*log)->Notice("{} is an export. The node does not load it; 'orrery-server --import' does", *path);
    } else {
      (*log)->Warning("{} holds the data of a Redis server. Only 'orrery-server --import' loads it", *path);
    }
  }
  ConfigStore store(config, startup.file, DefaultSettings());
  std::optional<PidFile> pid_file;
  std::optional<StartInProgress> start(std::in_place, config.supervised);
  const int code = RunNode(store, **log, [&] {
    if (pid_file) return;  // a new incarnation in the same process
    start.reset();
    pid_file.emplace(config.pidfile);
    if (!pid_file->status().ok()) (*log)->Warning("{}", pid_file->status().message());
    daemon.OnReady();
    NotifyReady(config.supervised);
  });
  (*log)->Warning("Orrery is now ready to exit, bye bye...");
  return code;
}

/// Prints the report and returns the same exit code as Redis.
int Report(bool well, const std::string& report) {
  std::fputs(report.c_str(), stdout);
  return well ? 0 : 1;
}

int Main(int argc, char** argv) {
  OpenClosedStandardStreams();
  std::setlocale(LC_ALL, "C");
  const std::vector<std::string> args(argv + 1, argv + argc);
  if (importer::AsksForImport(args)) return importer::RunImport(args);
  const auto startup = LoadStartup(args, std::cin, DefaultSettings());
  if (!startup.ok()) return Fail(startup.status().message());
  std::string report;
  switch (startup->action) {
    case Startup::Action::kHelp:
      std::fputs(UsageText().c_str(), stdout);
      return 0;
    case Startup::Action::kVersion:
      std::fputs(VersionText().c_str(), stdout);
      return 0;
    case Startup::Action::kCheckSystem:
      return Report(CheckSystem(&report), report);
    case Startup::Action::kTestMemory:
      if (startup->test_megabytes <= 0)
        return Fail("Please specify the amount of memory to test in megabytes.");
      return Report(TestMemory(static_cast<size_t>(startup->test_megabytes), &report), report);
    case Startup::Action::kRun:
      break;
  }
  return RunWith(*startup);
}

}  // namespace
}  // namespace orrery::server

// Default options for jemalloc; the MALLOC_CONF environment variable overrides them. Memory accesses are
// scattered across slots and rows, so 4 KB pages waste much time on TLB misses. Freed memory is kept for five
// minutes, because tables and logs soon need it again and the kernel zeroes every page that it hands back. A
// turn allocates a thousand requests before it frees one, so a thread's cache must hold as many.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf =
    "thp:always,dirty_decay_ms:300000,lg_tcache_nslots_mul:5,tcache_nslots_small_min:512,tcache_nslots_small_"
    "max:2048";
}

int main(int argc, char** argv) {
  return orrery::server::Main(argc, argv);
}
