#include "server/clients/command_record.h"

#include <fmt/format.h>

#include <vector>

#include "orrery/commands/command_keys.h"

namespace orrery::server {
namespace {

void PreviewWithoutSecrets(const CommandEntry& entry, commands::Args args, ArgumentPreview* preview) {
  std::vector<std::string_view> shown(args.begin(), args.end());
  entry.hide_secrets(shown);
  preview->Assign(shown);
}

void AddToSlowlog(LoopContext& context, const ClientConnection& client, const FinishedCommand& command) {
  if (command.entry.Has(commands::kSkipSlowlog)) return;
  ArgumentPreview here;
  if (command.preview == nullptr) Preview(command.entry, command.args, &here);
  const ArgumentPreview& preview = command.preview == nullptr ? here : *command.preview;
  if (preview.empty()) return;  // the slow log was off when the command arrived
  context.server().slowlog.Add({0, context.loop().WallMs() / 1000, command.usec, preview.Words(),
                                client.address(), client.session().name},
                               context.config().slowlog_max_len);
}

}  // namespace

void Preview(const CommandEntry& entry, commands::Args args, ArgumentPreview* preview) {
  if (entry.hide_secrets != nullptr) return PreviewWithoutSecrets(entry, args, preview);
  preview->Assign(args);
}

KeyedCall KeyedCallOf(const CommandEntry& entry, commands::Args args) {
  const auto header_bytes = [](size_t count) { return fmt::formatted_size("*{}\r\n", count); };
  KeyedCall call{{}, header_bytes(args.size())};
  for (const std::string_view arg : args) call.request_bytes += header_bytes(arg.size()) + arg.size() + 2;
  for (const commands::KeyUse& use : commands::KeysOfCall(*entry.spec, args))
    call.keys.emplace_back(SlotOf(use.key), use.key.substr(0, KeyedCall::kKeyBytesMax));
  return call;
}

void RecordCommand(LoopContext& context, const ClientConnection& client, const FinishedCommand& command) {
  const Config& config = context.config();
  const uint64_t usec = command.usec;
  CommandStats& stats = context.metrics().stats(command.entry.id);
  ++stats.calls;
  stats.usec += usec;
  if (config.latency_tracking) stats.latency.Add(usec);
  if (command.reply.starts_with('-')) {
    ++stats.failed;
    context.metrics().CountError(command.reply);
  }
  if (command.entry.Has(commands::kDropsClientCaches)) context.bus().DropAllCaches();
  if (config.latency_monitor_threshold_ms != 0 && usec >= config.latency_monitor_threshold_ms * 1000) {
    context.server().latency.Add(command.entry.Has(commands::kFast) ? "fast-command" : "command",
                                 context.loop().WallMs() / 1000, usec / 1000);
  }
  if (config.slowlog_log_slower_than_us >= 0 &&
      usec >= static_cast<uint64_t>(config.slowlog_log_slower_than_us))
    AddToSlowlog(context, client, command);
}

}  // namespace orrery::server
