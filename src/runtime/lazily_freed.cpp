#include "orrery/runtime/lazily_freed.h"

#include "orrery/runtime/task_thread.h"

namespace orrery::runtime {

void FreeLazily(std::shared_ptr<const void> garbage) {
  static TaskThread thread;
  thread.Post([kept = std::move(garbage)]() mutable { kept.reset(); });
}

}  // namespace orrery::runtime
