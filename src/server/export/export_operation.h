#pragma once

#include <string>

#include "server/export/cluster_export.h"
#include "server/export/spool_file.h"
#include "server/worker/server_call.h"

namespace orrery::server {

/// Sends one RDB file of the whole cluster to a client, no faster than the client reads it. A client that
/// cannot take a file of unknown length gets it from a temporary file. After a failure, the connection closes
/// before the end of the file. Owned by its callbacks, on the client's loop.
class ExportOperation final : public ClusterExport {
 public:
  /// `closes`: whether the connection ends after the file.
  ExportOperation(Worker* worker, ClientConnection* client, ReplyTicket ticket, bool closes);

  void Start();

 private:
  // ClusterExport
  void Continue() override;
  Status Write(std::string bytes) override;
  void OnFileEnd() override;
  void OnFailure(const std::string& why) override;
  void OnTick() override;

  bool is_spooling() const { return !takes_end_mark_ && !is_spool_complete_; }
  void SendSpooled();
  void Succeed();

  ClientConnection& client_;  ///< may be gone once the export has ended
  const ReplyTicket ticket_;
  const bool closes_;
  const bool takes_end_mark_;
  std::string end_mark_;
  SpoolFile spool_;
  bool is_spool_complete_ = false;
  uint64_t sent_at_tick_ = 0;
  uint64_t stalled_ticks_ = 0;  ///< in a row; a tick is a second
};

}  // namespace orrery::server
