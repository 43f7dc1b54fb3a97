#pragma once

#include <bitset>
#include <vector>

#include "orrery/base/status.h"
#include "server/follow/applier.h"

namespace orrery::server::follow {

/// The error for a key whose slot is moving between the source's masters. Its code is kUnavailable.
Status KeyOfOtherMaster(std::string_view key);

/// Turns the commands of one connection to a source into tasks. A command of the stream gets the same
/// position on every node and after every reconnection. An error says why a command cannot be applied. Only
/// after KeyOfOtherMaster may a later full sync succeed by itself.
class Translator {
 public:
  Translator(Applier* applier, const SlotRanges& slots, uint32_t databases);

  /// Removes what the snapshot replaces.
  Status BeginSnapshot();
  Status AddFromSnapshot(uint32_t db, commands::Args args);

  void BeginStream(const StreamPoint& start);
  /// offset: where the command ends. Keeps a transaction back until it is complete.
  Status AddFromStream(uint64_t offset, commands::Args args);
  /// Where the stream must resume if the connection breaks now.
  const StreamPoint& resume_point() const { return resume_point_; }

 private:
  Status Translate(commands::Args args);
  Status TranslateKeys(const commands::CommandSpec& spec, commands::Args args);
  Status TranslateStreamCommand(commands::Args args);
  Status TranslateClusterCommand(commands::Args args);
  void TranslateFlushSlots(std::string_view first, std::string_view last);
  void TranslateFlush(std::optional<uint8_t> db);
  void TranslateCode(std::string_view name, commands::Args args);
  void Deliver();

  Applier& applier_;
  const std::vector<SlotId> slots_;
  std::bitset<kSlotCount> is_ours_;
  const uint32_t databases_;
  uint64_t position_ = 0;
  uint32_t db_ = 0;
  StreamPoint resume_point_;
  bool in_multi_ = false;
  std::vector<Task> tasks_;
  bool last_task_is_open_ = false;  ///< further commands with keys join it
  std::vector<Task> messages_;
};

}  // namespace orrery::server::follow
