#include "server/program/node_main.h"

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "orrery/runtime/uv/termination.h"
#include "orrery/storage/rocks_wipe.h"
#include "server/program/http_ports.h"
#include "server/program/node_files.h"
#include "server/program/real_machine.h"

namespace orrery::server {
namespace {

constexpr std::chrono::seconds kWaitForRoom{2};

/// Finishes a pending reset, started by this process or an earlier one. Returns whether the directory may be
/// opened.
bool EndReset(const std::string& dir, Log& log) {
  const auto wiped = storage::FinishWipe(ResetMarkPath(dir), RowsPath(dir));
  if (!wiped.ok()) {
    log.Warning("Cannot finish CLUSTER RESET: {}", wiped.status().message());
    return false;
  }
  if (*wiped) log.Notice("The rows in {} were wiped by CLUSTER RESET", dir);
  return true;
}

// Each incarnation is a new Node on the same directory. It reads everything from disk again, as after a
// restart.
int RunIncarnations(ConfigStore& config, Log& log, const std::function<void()>& on_ready, HttpPorts* http) {
  NodeOrigin origin = NodeOrigin::kProcess;
  for (bool again = true, has_served = false;;) {
    if (!EndReset(config.Get()->dir, log)) return 1;
    auto machine = std::make_unique<RealMachine>(&config, &log);
    if (const Status opened = machine->Open(origin); !opened.ok()) {
      machine.reset();
      log.Warning("Cannot start: {}", opened.message());
      if (has_served && opened.code() == StatusCode::kFull) {
        // A node that has run before does not end because its disk has filled up again.
        std::this_thread::sleep_for(kWaitForRoom);
        if (runtime::WasToldToTerminate()) return 0;
        continue;
      }
      // Retry once, because the next open removes a damaged table file.
      if (opened.code() == StatusCode::kCorruption && std::exchange(again, false)) continue;
      return 1;
    }
    again = has_served = true;
    if (http != nullptr) http->Show(&machine->server().state());
    runtime::CatchTermination();  // whoever learns that the node is ready may stop it at once
    on_ready();
    const NodeEnd end = machine->Run();
    if (http != nullptr) http->Show(nullptr);
    if (end == NodeEnd::kStopped) return 0;
    origin = machine->next_origin();
  }
}

}  // namespace

int RunNode(ConfigStore& config, Log& log, const std::function<void()>& on_ready) {
  if (config.Get()->http_port == 0 && config.Get()->http_tls_port == 0)
    return RunIncarnations(config, log, on_ready, nullptr);
  HttpPorts http(&config, &log);
  const Status started = http.Start();
  if (started.ok()) return RunIncarnations(config, log, on_ready, &http);
  log.Warning("Cannot start: {}", started.message());
  return 1;
}

}  // namespace orrery::server
