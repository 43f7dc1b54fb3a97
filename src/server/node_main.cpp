#include "server/node_main.h"

#include <chrono>
#include <string>
#include <thread>
#include <utility>

#include "orrery/storage/rocks_wipe.h"
#include "server/node/node.h"
#include "server/node/node_files.h"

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

}  // namespace

// Each incarnation is a new Node on the same directory. It reads everything from disk again, as after a
// restart.
int RunNode(ConfigStore& config, Log& log, const std::function<void()>& on_ready) {
  NodeOrigin origin = NodeOrigin::kProcess;
  for (bool again = true, has_served = false;;) {
    if (!EndReset(config.Get()->dir, log)) return 1;
    auto node = Node::Open(&config, &log, origin);
    if (!node.ok()) {
      log.Warning("Cannot start: {}", node.status().message());
      if (has_served && node.status().code() == StatusCode::kFull) {
        // A node that has run before does not end because its disk has filled up again.
        std::this_thread::sleep_for(kWaitForRoom);
        if (WasToldToTerminate()) return 0;
        continue;
      }
      // Retry once, because the next open removes a damaged table file.
      if (node.status().code() == StatusCode::kCorruption && std::exchange(again, false)) continue;
      return 1;
    }
    again = has_served = true;
    on_ready();
    if ((*node)->Run() == NodeEnd::kStopped) return 0;
    origin = (*node)->next_origin();
  }
}

}  // namespace orrery::server
