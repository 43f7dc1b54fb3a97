#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "orrery/resp/reply_scanner.h"
#include "server/worker/server_call.h"

namespace orrery::server {

/// One EXEC. The queued data commands and scripts run first, as one batch. The commands that the node answers
/// itself cannot be undone, so they run in order once the batch has committed. The client gets all replies in
/// queue order. Owned by its callbacks, on the client's loop.
class ExecOperation : public std::enable_shared_from_this<ExecOperation> {
 public:
  ExecOperation(Worker* worker, ClientConnection* client, CommandQueue queue, ReplyTicket ticket)
      : worker_(*worker),
        client_(*client),
        queue_(std::move(queue)),
        ticket_(std::move(ticket)),
        started_us_(client->started_us()) {}

  void Start(const WatchList& watched);
  /// REQUIRES: MultiState::IsPlain(). No command then runs on the node, so the EXEC ends with its batch.
  void StartInPipeline();

 private:
  std::vector<commands::Statement> MakeStatements();
  void HoldOutput();
  bool RefuseWithoutRights(size_t index, commands::Args args, uint8_t db);
  void OnBatchReply(std::string reply);
  void Continue();
  void PublishMessagesOf(size_t statement);
  void RunOnNode();
  void AddReply(std::string_view reply, uint64_t duration_us);
  void Answer();

  Worker& worker_;
  ClientConnection& client_;
  CommandQueue queue_;
  ReplyTicket ticket_;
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
  std::string reply_;
};

}  // namespace orrery::server
