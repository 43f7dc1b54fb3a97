#include <algorithm>
#include <string>

#include "server/commands/acl_change_handlers.h"
#include "server/commands/handler_tools.h"
#include "server/config/cluster_settings.h"
#include "server/config/setting.h"

namespace orrery::server {
namespace {

void Get(ServerCall& call) {
  const auto found = MatchSettings(*call.worker.state().config->Get(), call.args.subspan(2));
  call.reply.Map(found.size());
  for (const auto& [name, value] : found) {
    call.reply.BulkString(name);
    call.reply.BulkString(value);
  }
}

/// Tells every loop to load the current settings, and replies once all have. Each loop reads them when its
/// task runs, so if two loops make changes concurrently, the later change wins everywhere.
void Publish(Worker& asking, const ReplyTicket& ticket, const Status& result) {
  asking.state().Gather<bool>(
      asking,
      [](Worker& worker) {
        worker.LoadConfig();
        return true;
      },
      [ticket, result](const std::vector<bool>&) { AnswerStatus(ticket, result); });
}

void ShareAndPublish(Worker& asking, const ReplyTicket& ticket,
                     std::vector<replication::CatalogChange> shared) {
  if (shared.empty()) return Publish(asking, ticket, Status::Ok());
  asking.node().ChangeCatalog(std::move(shared), [&asking, ticket](const Status& status) {
    // A node outside any cluster changes only its own setting.
    Publish(asking, ticket, status.code() == StatusCode::kUnavailable ? Status::Ok() : status);
  });
}

void Set(ServerCall& call) {
  if (call.argc() % 2 != 0) return call.reply.Error(commands::WrongArityText("config|set"));
  std::vector<std::pair<std::string, std::string>> changes;
  for (size_t i = 2; i < call.argc(); i += 2) changes.emplace_back(call.arg(i), call.arg(i + 1));
  ConfigStore& store = *call.worker.state().config;
  std::string for_log;
  const Status set = store.Set(changes, &for_log);
  if (!for_log.empty()) call.worker.log().Warning("{}", for_log);
  if (!set.ok()) return call.reply.Error(set.message());
  const auto share = [&worker = call.worker, ticket = call.Defer(),
                      shared = ClusterWideChanges(*store.Get(), changes)](const Status& so_far) {
    so_far.ok() ? ShareAndPublish(worker, ticket, shared) : Publish(worker, ticket, so_far);
  };
  const auto password = std::ranges::find_if(
      changes, [](const auto& change) { return FindSetting(change.first)->name == "requirepass"; });
  password != changes.end() ? ShareRequirePass(call.worker, password->second, share) : share(Status::Ok());
}

/// Hides the values of secret settings. Also hides those of unknown settings, because a password may follow a
/// misspelled name.
void HideSecretSettings(std::span<std::string_view> args) {
  for (size_t i = 2; i + 1 < args.size(); i += 2) {
    const Setting* setting = FindSetting(args[i]);
    if (setting == nullptr || setting->has(Setting::kSecret)) args[i + 1] = kHiddenArgument;
  }
}

void Rewrite(ServerCall& call) {
  const Status written = call.worker.state().config->Rewrite();
  if (!written.ok()) {
    call.worker.log().Warning("CONFIG REWRITE failed: {}", written.message());
    return call.reply.Error(written.message());
  }
  call.worker.log().Notice("CONFIG REWRITE executed with success.");
  call.reply.Ok();
}

void ResetStat(ServerCall& call) {
  call.worker.server().acl_log.ResetCounts();
  const ReplyTicket ticket = call.Defer();
  call.worker.state().Gather<bool>(
      call.worker,
      [](Worker& worker) {
        worker.metrics().ResetCounts();
        worker.node().ResetCounts();
        return true;
      },
      [ticket](const std::vector<bool>&) { ticket.Answer("+OK\r\n"); });
}

constexpr ServerCommand kConfigHandlers[] = {
    {"config|get", Get},         {"config|set", Set, true, HideSecretSettings},
    {"config|rewrite", Rewrite}, {"config|resetstat", ResetStat, true},
    {"config|help", Help},
};

}  // namespace

std::span<const ServerCommand> ConfigHandlers() {
  return kConfigHandlers;
}

}  // namespace orrery::server
