#include "server/export/export_operation.h"

#include <utility>

namespace orrery::server {
namespace {

ClusterExport::Contents ContentsFor(const Session& session, const Config& config) {
  return {config.export_format, session.sync.wants_keys, session.sync.wants_functions, session.read_quorum,
          session.write_quorum};
}

}  // namespace

ExportOperation::ExportOperation(Worker* worker, ClientConnection* client, ReplyTicket ticket, bool closes)
    : ClusterExport(worker, ContentsFor(client->session(), worker->config())),
      client_(*client),
      ticket_(std::move(ticket)),
      closes_(closes),
      takes_end_mark_(client->session().sync.takes_end_mark) {}

void ExportOperation::Start() {
  worker().log().Notice("Exporting to {}", client_.address());
  if (takes_end_mark_) {
    // No value may contain these 40 bytes.
    end_mark_ = scripting::Sha1Hex(client_.address() + " " + std::to_string(worker().loop().MonotonicUs()));
    client_.SendPart("$EOF:" + end_mark_ + "\r\n");
  }
  client_.SetDrainListener([self = weak_from_this(), this] {
    if (!self.expired()) ContinueSoon();
  });
  Begin();
}

void ExportOperation::Continue() {
  if (client_.closed()) return Fail("the connection was closed");
  if (stalled_ticks_ > worker().config().repl_timeout_s) {
    client_.Close();
    return Fail("the client has stopped reading");
  }
  if (client_.has_unsent_output()) return;
  is_spool_complete_ ? SendSpooled() : Produce();
}

Status ExportOperation::Write(std::string bytes) {
  if (!takes_end_mark_) return spool_.Append(bytes);
  client_.SendPart(std::move(bytes));
  return Status::Ok();
}

void ExportOperation::OnFileEnd() {
  if (takes_end_mark_) return Succeed();
  is_spool_complete_ = true;
  client_.SendPart("$" + std::to_string(spool_.unread_bytes()) + "\r\n");
  ContinueSoon();
}

void ExportOperation::SendSpooled() {
  if (spool_.unread_bytes() == 0) return Succeed();
  Result<std::string> piece = spool_.Read();
  if (!piece.ok()) return Fail(piece.status().message());
  client_.SendPart(std::move(*piece));
  ContinueSoon();
}

// Ticks are counted instead of time, so that a pause of this node is not blamed on the client.
void ExportOperation::OnTick() {
  const bool has_sent = std::exchange(sent_at_tick_, client_.sent_bytes()) != client_.sent_bytes();
  stalled_ticks_ = has_sent || !client_.has_unsent_output() ? 0 : stalled_ticks_ + 1;
  // Empty lines keep the client waiting for the length.
  if (is_spooling()) client_.SendPart("\n");
}

void ExportOperation::Succeed() {
  Log& log = worker().log();
  log.Notice("Exported {} keys to {}", walk().keys(), client_.address());
  if (format() == rdb::ExportFormat::kRedis74)
    log.Notice("The file needs Redis 7.4 or later. For other servers, set export-format");
  if (walk().hidden_deadlines() > 0) {
    log.Warning(
        "The export has {} expiring hash fields. Redis and Valkey will load them without their expiry. To "
        "keep it, set export-format to redis-7.4 or valkey-9",
        walk().hidden_deadlines());
  }
  for (const uint32_t database : walk().databases_beyond()) {
    log.Warning(
        "The export has keys of database {}, but 'databases' is {}. A server needs more databases to load "
        "them",
        database, databases());
  }
  if (closes_) client_.CloseAfterReplies();
  End();
  ticket_.Answer(end_mark_);
}

void ExportOperation::OnFailure(const std::string& why) {
  worker().log().Warning("The export to {} failed: {}", client_.address(), why);
  // Once the file has begun, the client would take an error for data.
  is_spooling() ? client_.CloseAfterReplies() : client_.Close();
  ticket_.Answer("-ERR The export failed: " + why + "\r\n");
}

}  // namespace orrery::server
