// SYNC, PSYNC and REPLCONF. They send a snapshot, but never a stream of commands (docs/operate/migration.md).

#include <algorithm>

#include "orrery/base/text.h"
#include "server/commands/handler_tools.h"
#include "server/export/export_operation.h"

namespace orrery::server {
namespace {

/// A replica that has loaded one of our files names this id when it asks to continue.
constexpr std::string_view kExportReplicationId = "6f72726572792d736e617073686f742d6f6e6c79";

void StartExport(ServerCall& call, bool is_psync) {
  if (!call.worker.node().View()->Supports(kExportLevel))
    return call.reply.Error("ERR Upgrade all nodes before you export the cluster");
  if (HasPartialCopy(call.worker))
    return call.reply.Error("NOMASTERLINK Cannot export: " + std::string(kPartialCopy));
  // A replica may write while it loads. Closing then would reset the connection, so we wait for its ACK.
  const bool closes = !is_psync || call.session().sync.wants_only_file;
  call.AnswerAnyway();
  const auto operation =
      std::make_shared<ExportOperation>(&call.worker, &call.client(), call.Defer(), closes);
  if (is_psync) call.client().SendPart("+FULLRESYNC " + std::string(kExportReplicationId) + " 0\r\n");
  call.session().sync.has_synced = true;
  operation->Start();
}

void Sync(ServerCall& call) {
  StartExport(call, false);
}

// After this error code, a replica keeps its data and reports that its link is down. After others, it would
// fetch the whole cluster again and again.
void Psync(ServerCall& call) {
  // A master that hands over to us would load our export and stay read-only. After an error, it stays master.
  if (call.argc() > 3 && call.ArgIs(3, "failover"))
    return call.reply.Error("ERR Orrery cannot take over by FAILOVER. Cut over with REPLICAOF NO ONE");
  if (call.arg(1) != kExportReplicationId) return StartExport(call, true);
  call.reply.Error(
      "NOMASTERLINK Orrery sends one snapshot and no later writes. This replica has it: run REPLICAOF NO "
      "ONE");
}

/// Returns the error, or an empty string.
std::string SetSyncOption(std::string_view option, std::string_view text, SyncOptions* options) {
  constexpr std::string_view kIgnored[] = {"listening-port", "ip-address", "version", "rdb-no-compress",
                                           "rdb-no-checksum"};
  const std::string name = LowerCase(option), value = LowerCase(text);
  if (name == "capa") {
    if (value == "orrery") return "ERR Orrery cannot follow an Orrery node";
    options->takes_end_mark |= value == "eof";
  } else if (name == "rdb-only") {
    if (value != "0" && value != "1") return "ERR value is out of range, must be between 0 and 1";
    options->wants_only_file = value == "1";
  } else if (name == "rdb-filter-only") {
    if (!value.empty() && value != "functions")
      return "ERR Unsupported rdb-filter-only option: " + std::string(text);
    options->wants_keys = false;
    options->wants_functions = !value.empty();
  } else if (!std::ranges::contains(kIgnored, name)) {
    return "ERR Unrecognized REPLCONF option: " + std::string(option);
  }
  return {};
}

// REPLCONF [option value ...]
void Replconf(ServerCall& call) {
  if (call.argc() % 2 == 0) return SyntaxError(call);
  for (size_t i = 1; i < call.argc(); i += 2) {
    if (call.ArgIs(i, "ack") || call.ArgIs(i, "getack")) {
      if (call.is_nested()) break;
      if (call.session().sync.has_synced) call.client().CloseAfterReplies();
      return call.SuppressReply();
    }
    const std::string error = SetSyncOption(call.arg(i), call.arg(i + 1), &call.session().sync);
    if (!error.empty()) return call.reply.Error(error);
  }
  call.reply.Ok();
}

constexpr ServerCommand kSyncHandlers[] = {
    {"sync", Sync, true}, {"psync", Psync, true}, {"replconf", Replconf}};

}  // namespace

std::span<const ServerCommand> SyncHandlers() {
  return kSyncHandlers;
}

}  // namespace orrery::server
