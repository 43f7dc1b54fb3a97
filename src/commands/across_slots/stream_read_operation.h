#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "commands/across_slots/part_window.h"
#include "commands/across_slots/read_instants.h"
#include "commands/across_slots/waiting_operation.h"
#include "commands/table/stream_read_arguments.h"

namespace orrery::commands {

/// Runs an XREAD or XREADGROUP that may wait, or whose keys are in several slots. It has up to three steps:
///
/// 1. Check each stream. This resolves "$" once, and finds errors before any slot delivers entries.
/// 2. Read all streams, and join their replies. XREAD does that again if a stream has expired meanwhile.
/// 3. If there was nothing, wait. Then read the stream that has news. For XREAD, the coordinator usually
///    does that at once.
class StreamReadOperation final : public WaitingOperation {
 public:
  using WaitingOperation::WaitingOperation;

  /// False if a single request can answer the call.
  static bool IsNeeded(const CommandSpec& spec, Args args);
  /// Without may_wait, BLOCK has no effect. `blocked` may be null.
  void Start(const CommandSpec& spec, Args args, bool may_wait, std::shared_ptr<BlockedCall> blocked);

 private:
  struct Stream {
    std::string_view key;
    SlotId slot = 0;
    std::string id;
  };

  /// The requests of one step.
  struct Round {
    replication::Request (StreamReadOperation::*build)(size_t index) const = nullptr;
    void (StreamReadOperation::*then)() = nullptr;
    replication::Instant instant = {};
    PartWindow window = {};
    bool sends_all = false;  ///< after an error
  };

  /// Sends `count` requests, many at a time. Calls `then` once replies_ has all their replies, or only the
  /// error that they are too large.
  void SubmitAll(Round round, size_t count, bool may_repeat);
  void SubmitMore();
  void OnReply(PartWindow::Part part, std::string reply);
  void GiveWay();
  replication::Request ReadRequest(std::span<const Stream> streams, bool has_waited) const;
  bool has_one_slot() const { return by_slot_.size() == 1; }
  void Check();
  replication::Request BuildCheck(size_t index) const;
  void OnChecked();
  void Read();
  replication::Request BuildRead(size_t index) const;
  void OnRead();
  uint64_t Demand() const;
  uint64_t CountAfterWaiting() const;
  void BuildBlocked(replication::Request* request) const override;
  void OnReady(SlotId slot, const std::string& news) override;
  void OnReadAfterWaiting(std::string reply, bool was_group_gone);

  const CommandSpec* spec_ = nullptr;
  replication::Arguments args_;
  StreamReadArguments read_;  ///< points into args_
  std::vector<Stream> streams_;
  std::map<SlotId, std::vector<size_t>> by_slot_;  ///< indexes of streams
  ReadInstants instants_;
  std::vector<std::string> replies_;
  Round round_;
  Gathering gathering_{&environment().gathered_replies};
};

}  // namespace orrery::commands
