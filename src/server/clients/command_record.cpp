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

/// No cost reaches a threshold of -1.
bool Reaches(uint64_t cost, int64_t threshold) {
  return cost >= static_cast<uint64_t>(threshold);
}

void AddToLog(LoopContext& context, const ClientConnection& client, const FinishedCommand& command,
              uint64_t cost, Slowlog* log, uint64_t length_max) {
  if (command.entry.Has(commands::kSkipSlowlog)) return;
  ArgumentPreview here;
  if (command.preview == nullptr) Preview(command.entry, command.args, &here);
  const ArgumentPreview& preview = command.preview == nullptr ? here : *command.preview;
  if (preview.empty()) return;  // the logs were off when the command arrived
  log->Add(length_max, [&](SlowlogEntry* entry) {
    entry->time_s = context.loop().WallMs() / 1000;
    entry->cost = cost;
    entry->args.CopyFrom(preview);
    entry->address = client.address();
    entry->client_name = client.session().name;
  });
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
  if (config.latency_monitor_threshold_ms != 0 && usec >= config.latency_monitor_threshold_ms * 1000) {
    context.server().latency.Add(command.entry.Has(commands::kFast) ? "fast-command" : "command",
                                 context.loop().WallMs() / 1000, usec / 1000);
  }
  ServerContext& server = context.server();
  if (Reaches(usec, config.slowlog_log_slower_than_us))
    AddToLog(context, client, command, usec, &server.slowlog, config.slowlog_max_len);
  if (const size_t bytes = command.request_bytes; Reaches(bytes, config.large_request_bytes))
    AddToLog(context, client, command, bytes, &server.large_requests, config.large_request_log_max_len);
  if (const size_t bytes = command.reply.size(); Reaches(bytes, config.large_reply_bytes))
    AddToLog(context, client, command, bytes, &server.large_replies, config.large_reply_log_max_len);
}

}  // namespace orrery::server
