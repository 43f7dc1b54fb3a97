#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <functional>

#include "server/node/loop_watch.h"
#include "server/node/node_shared.h"

namespace orrery::server {

/// Keeps a loop from going silent while it works on something large, and lets it go silent when it hangs.
/// Used on that loop.
class LongSteps {
 public:
  /// sign_of_life: sends heartbeats and pending output.
  LongSteps(NodeShared* shared, size_t loop, std::function<void()> sign_of_life)
      : shared_(*shared), loop_(loop), sign_of_life_(std::move(sign_of_life)) {}

  /// Runs a step that handles this many bytes, and returns when it is done. During a long one, another
  /// thread gives signs of life.
  void Run(size_t bytes, const std::function<void()>& step);
  /// Runs a short step for another loop, on that loop's thread. It gives no sign of life.
  void RunVisit(absl::FunctionRef<void()> step);
  /// Call it from time to time during a long turn.
  void SignOfLife();
  /// The store has passed some thousand rows.
  void OnScanProgress();

  LoopPulse& pulse() { return pulse_; }

 private:
  bool MayTakeLong(size_t bytes);
  void RunAttended(size_t bytes, const std::function<void()>& step);

  NodeShared& shared_;
  const size_t loop_;
  const std::function<void()> sign_of_life_;
  LoopPulse pulse_;
  bool is_step_silent_ = false;  ///< the running step must not use the links
};

}  // namespace orrery::server
