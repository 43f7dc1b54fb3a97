#pragma once

#include <functional>

#include "orrery/base/status.h"

namespace orrery::server {

class Worker;

/// What a save has achieved.
struct Saved {
  Status status;  ///< the first failure
  bool has_checkpoint = false;
};

/// Returns false if a save is already in progress.
bool BeginSave(Worker& worker);

/// Makes a checkpoint, an RDB file or both, as `save-format` says. Records the result for LASTSAVE and INFO,
/// and calls done() on the worker's loop. REQUIRES: BeginSave().
void RunSave(Worker& worker, std::function<void(const Saved&)> done);

}  // namespace orrery::server
