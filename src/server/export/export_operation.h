#pragma once

#include <memory>
#include <string>

#include "server/export/export_walk.h"
#include "server/export/spool_file.h"
#include "server/worker/server_call.h"

namespace orrery::server {

/// Whether the cluster follows a server whose snapshot it has not loaded yet.
bool HasPartialCopy(Worker& worker);
inline constexpr std::string_view kPartialCopy =
    "the cluster has not loaded the snapshot of its own master yet";

/// Sends one RDB file of the whole cluster to a client, no faster than the client reads it. A client that
/// cannot take a file of unknown length gets it from a temporary file. After a failure, the connection closes
/// before the end of the file. Owned by its callbacks, on the client's loop.
class ExportOperation : public std::enable_shared_from_this<ExportOperation> {
 public:
  /// `closes`: whether the connection ends after the file.
  ExportOperation(Worker* worker, ClientConnection* client, ReplyTicket ticket, bool closes);

  void Start();

 private:
  bool is_spooling() const { return !options_.takes_end_mark && !is_spool_complete_; }
  void BeginFile(rdb::ExportFormat format);
  void ContinueSoon();
  void Continue();
  void Ask(const ExportWalk::Read& read);
  Status Write(std::string bytes);
  void SendKeys();
  void EndFile();
  void SendSpooled();
  void ScheduleTick();
  void Succeed();
  void Fail(const std::string& why);

  ClientConnection* client_;  ///< nullptr once the operation has ended
  Worker& worker_;
  const ReplyTicket ticket_;
  const bool closes_;
  const SyncOptions options_;
  const uint32_t databases_;
  rdb::ExportFormat format_;  ///< kAuto during a first walk, which only looks for expiring fields
  const bool may_hide_deadlines_ = format_ == rdb::ExportFormat::kRedis70;
  rdb::Writer writer_;
  ExportWalk walk_;
  std::string end_mark_;
  SpoolFile spool_;
  bool is_spool_complete_ = false;
  bool is_continuation_posted_ = false;
};

}  // namespace orrery::server
