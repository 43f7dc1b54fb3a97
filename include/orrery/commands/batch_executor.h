#pragma once

#include <string>

#include "orrery/commands/batch.h"
#include "orrery/commands/executor.h"

namespace orrery::commands {

/// An Executor that also runs whole batches. A batch whose keys are in one slot thus costs what one command
/// costs: one request, one event, and no hold. One per loop.
class BatchExecutor final : public replication::CommandExecutor {
 public:
  BatchExecutor(Executor* commands, const ScriptHost* host) : commands_(*commands), host_(*host) {}

  void Execute(const replication::Request& request, storage::Transaction* transaction,
               std::string* reply) override;
  uint64_t Prefetch(const replication::Request& request, const storage::RowStore& store) const override;
  bool ReadsWholeKeys(const replication::Request& request) const override {
    return commands_.ReadsWholeKeys(request);
  }

 private:
  Executor& commands_;
  const ScriptHost& host_;
  mutable std::vector<uint64_t> row_hints_;  ///< of the last batch that was prefetched
};

}  // namespace orrery::commands
