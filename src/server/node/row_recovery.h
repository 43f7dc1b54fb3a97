#pragma once

#include "orrery/base/status.h"
#include "server/node/node_shared.h"

namespace orrery::server {

/// Loads the row journals that the last run has left. Call this before anything reads rows.
///
/// Each loop goes on with its own journal. The journals of a run with another number of loops are
/// checkpointed. If a journal is damaged, all slots are noted as having lost their state.
[[nodiscard]] Status RecoverRows(NodeShared* shared);

}  // namespace orrery::server
