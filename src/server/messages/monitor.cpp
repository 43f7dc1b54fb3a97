#include "server/messages/monitor.h"

#include <fmt/format.h>

#include <string>
#include <vector>

#include "server/config/setting.h"
#include "server/messages/bus_access.h"

namespace orrery::server {

void Monitor(ServerCall& call) {
  if (call.is_nested()) return call.reply.Error("ERR MONITOR isn't allowed for DENY BLOCKING client");
  if (call.session().subscriptions.Has(TopicKind::kMonitor)) return call.SuppressReply();
  call.worker.subscribers().Add(call.client(), TopicKind::kMonitor, call.worker.bus().self().node.ToHex());
  AnswerAfterSync(call.worker, call.Defer(), "+OK\r\n");
}

void FeedMonitors(Worker& worker, uint8_t db, std::string_view source, const CommandEntry& entry,
                  commands::Args args) {
  if ((entry.spec->flags & commands::kAdmin) != 0) return;
  std::vector<std::string_view> shown(args.begin(), args.end());
  if (entry.hide_secrets != nullptr) entry.hide_secrets(shown);
  const bool is_unix = source.starts_with('/');
  const uint64_t now_us = worker.loop().WallUs();
  std::string line =
      fmt::format("+{}.{:06} [{} {}{}]", now_us / 1'000'000, now_us % 1'000'000, db, is_unix ? "unix:" : "",
                  is_unix ? source.substr(0, source.rfind(':')) : source);
  for (const std::string_view word : shown) line.append(" ").append(Quoted(word));
  line += "\r\n";
  worker.bus().Publish(TopicKind::kMonitor, worker.bus().self().node.ToHex(), line);
}

}  // namespace orrery::server
