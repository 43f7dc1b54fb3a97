#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "orrery/resp/reply_scanner.h"
#include "server/scripts/batch_pipeline.h"
#include "server/scripts/script_resolver.h"
#include "server/worker/server_call.h"

namespace orrery::server {

/// One EXEC. The queued data commands and scripts run first, as one batch. The commands that the node answers
/// itself cannot be undone, so they run in order once the batch has committed. The client gets all replies in
/// queue order. A long queue takes several turns, both before and after the batch. Owned by its callbacks, on
/// the client's loop.
class ExecOperation : public std::enable_shared_from_this<ExecOperation> {
 public:
  ExecOperation(Worker* worker, ClientConnection* client, CommandQueue queue, ReplyTicket ticket);

  void Start(WatchList watched);
  /// REQUIRES: MultiState::IsPlain(). No command then runs on the node, so later ones may start early.
  void StartInPipeline();

 private:
  void PrepareBatch();
  void AddStatement(size_t index);
  void HoldOutput();
  bool RefuseWithoutRights(size_t index, commands::Args args);
  void OnBatchReply(std::string reply);
  void Continue();
  void ContinueInNextTurn();
  void PublishMessagesOf(size_t statement);
  void RunOnNode();
  std::string WithinLimit(std::string node_reply);
  void AddReply(std::string_view reply, uint64_t duration_us);
  void Answer();

  Worker& worker_;
  ClientConnection& client_;
  CommandQueue queue_;
  ReplyTicket ticket_;
  BatchPipeline* pipeline_ = nullptr;                ///< if the EXEC is a member of it
  std::shared_ptr<BatchPipeline> delayed_pipeline_;  ///< the same, once it waits for our later turns
  // Until the batch has left.
  WatchList watched_;
  commands::Batch batch_;
  size_t next_prepared_ = 0;
  commands::SessionOptions options_;                                ///< of that command
  const std::shared_ptr<const commands::Restriction> restriction_;  ///< the same for all commands
  ScriptResolver scripts_;

  std::map<size_t, std::string> errors_;  ///< replies of commands that cannot start, by queue index
  commands::ScriptMessages messages_;
  std::string batch_reply_;
  std::optional<resp::ElementWalker> statement_replies_;
  uint64_t started_us_;        ///< of the batch, then of the current node command
  uint64_t statement_us_ = 0;  ///< each statement's share of the batch's time
  size_t next_ = 0;            ///< the first command without a reply in reply_
  size_t next_statement_ = 0;
  bool has_only_batch_reply_ = false;  ///< which then needs no copy in reply_
  bool has_flushed_ = false;           ///< and tracking clients do not know yet
  std::string time_reply_;             ///< of the first TIME, which all later ones repeat
  std::string node_reply_;             ///< of the last node command
  size_t node_reply_bytes_ = 0;        ///< of all so far
  std::string reply_;
  std::string_view uncopied_;  ///< the part of the last command's reply that reply_ lacks
};

}  // namespace orrery::server
