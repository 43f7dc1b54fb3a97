#pragma once

#include <string>

#include "orrery/commands/command.h"
#include "orrery/commands/databases.h"
#include "orrery/replication/request.h"

namespace orrery::commands {

/// Executes client and internal requests at the slot's coordinator. One per loop. Its only state is its
/// counters and settings.
class Executor final : public replication::CommandExecutor {
 public:
  void Execute(const replication::Request& request, storage::Transaction* transaction,
               std::string* reply) override;
  uint64_t Prefetch(const replication::Request& request, const storage::RowStore& store) const override;
  bool ReadsWholeKeys(const replication::Request& request) const override;
  /// Like Prefetch, for the string with this key.
  static uint64_t PrefetchString(SlotId slot, uint8_t db, std::string_view key,
                                 const storage::RowStore& store);

  /// The hook is told of each key that a request reads for a client's cache.
  using ReadHook = std::function<void(const replication::Request& request, std::string_view key)>;
  void OnCachedRead(ReadHook hook) { on_cached_read_ = std::move(hook); }

  /// This node's setting `databases`. It applies to requests that do not bring that of their entry node.
  void SetDatabases(uint32_t setting) { databases_ = setting; }
  uint32_t DatabasesOf(const replication::Request& request) const {
    return request.databases != 0 ? request.databases : databases_;
  }

  const KeyspaceCounts& counts() const { return counts_; }
  void ResetCounts() { counts_ = {}; }

 private:
  void ReportReads(const replication::Request& request, const CommandSpec* spec) const;

  ReadHook on_cached_read_;
  KeyspaceCounts counts_;
  uint32_t databases_ = kDefaultDatabases;
};

}  // namespace orrery::commands
