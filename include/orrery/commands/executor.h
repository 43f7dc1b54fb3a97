#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "orrery/commands/command.h"
#include "orrery/commands/databases.h"
#include "orrery/replication/request.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::commands {

/// Executes client and internal requests at the slot's coordinator. One per loop. Between requests, it keeps
/// only counters, settings and hints for prefetching.
class Executor final : public replication::CommandExecutor {
 public:
  /// scripts must outlive the executor. Without it, the executor refuses batches.
  explicit Executor(const ScriptHost* scripts) : scripts_(scripts) {}
  Executor() = default;

  void Execute(const replication::Request& request, storage::Transaction* transaction,
               std::string* reply) override;
  bool TryRead(const replication::Request& request, storage::Transaction* transaction,
               std::string* reply) override;
  bool NotesUses() const override { return usage_ != nullptr; }
  storage::RowHints GuessRows(const replication::Request& request,
                              const storage::RowStore& store) const override;
  void GuessMisses(const replication::Request& request, bool slot_has_collections,
                   const storage::RowStore& store, std::vector<storage::DiskRead>* reads) const override;
  bool ReadsWholeKeys(const replication::Request& request) const override;
  bool MayComputeLong(const replication::Request& request) const override;
  bool IsFast(const replication::Request& request) const override;
  replication::Awaited AwaitedBy(const replication::Request& request, size_t arg) const override;

  /// The hook is told of each key that a request reads for a client's cache.
  using ReadHook = std::function<void(const replication::Request& request, std::string_view key)>;
  void OnCachedRead(ReadHook hook) { on_cached_read_ = std::move(hook); }

  /// This node's setting `databases`. It applies to requests that do not bring that of their entry node.
  void SetDatabases(uint32_t setting) { databases_ = setting; }

  void LimitReplies(size_t bytes_max) { reply_bytes_max_ = bytes_max; }

  /// From now on, notes there which keys the commands use. Not owned. nullptr: nowhere.
  void NoteUseIn(KeyUsage* usage) { usage_ = usage; }

  const KeyspaceCounts& counts() const { return counts_; }
  void ResetCounts() { counts_ = {}; }

 private:
  uint32_t DatabasesOf(const replication::Request& request) const {
    return request.databases != 0 ? request.databases : databases_;
  }
  size_t ReplyLimitOf(const replication::Request& request) const {
    return request.reply_share != 0 ? std::min<size_t>(request.reply_share, reply_bytes_max_)
                                    : reply_bytes_max_;
  }
  void Run(const replication::Request& request, storage::Transaction* transaction, resp::ReplyWriter& writer);
  void ReportReads(const replication::Request& request, const CommandSpec* spec) const;

  const ScriptHost* scripts_ = nullptr;
  KeyUsage* usage_ = nullptr;
  ReadHook on_cached_read_;
  KeyspaceCounts counts_;
  uint32_t databases_ = kDefaultDatabases;
  size_t reply_bytes_max_ = replication::kReplyBytesMax;
};

}  // namespace orrery::commands
