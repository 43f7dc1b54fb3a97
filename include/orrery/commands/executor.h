#pragma once

#include <string>

#include "orrery/commands/command.h"
#include "orrery/replication/request.h"

namespace orrery::commands {

/// Executes client and internal requests at the slot's coordinator. One per loop. Its only state is its
/// counters.
class Executor final : public replication::CommandExecutor {
 public:
  void Execute(const replication::Request& request, storage::Transaction* transaction,
               std::string* reply) override;
  uint64_t Prefetch(const replication::Request& request, const storage::RowStore& store) const override;

  const KeyspaceCounts& counts() const { return counts_; }
  void ResetCounts() { counts_ = {}; }

 private:
  KeyspaceCounts counts_;
};

}  // namespace orrery::commands
