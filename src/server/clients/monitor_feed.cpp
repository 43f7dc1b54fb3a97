#include "server/clients/monitor_feed.h"

#include <fmt/format.h>

#include <string>
#include <vector>

#include "orrery/base/words.h"

namespace orrery::server {

void FeedMonitors(const LoopContext& context, uint8_t db, std::string_view source, const CommandEntry& entry,
                  commands::Args args) {
  if ((entry.spec->flags & commands::kAdmin) != 0) return;
  std::vector<std::string_view> shown(args.begin(), args.end());
  if (entry.hide_secrets != nullptr) entry.hide_secrets(shown);
  const bool is_unix = source.starts_with('/');
  const uint64_t now_us = context.loop().UnixTimeUs();
  std::string line =
      fmt::format("+{}.{:06} [{} {}{}]", now_us / 1'000'000, now_us % 1'000'000, db, is_unix ? "unix:" : "",
                  is_unix ? source.substr(0, source.rfind(':')) : source);
  for (const std::string_view word : shown) line.append(" ").append(Quoted(word));
  line += "\r\n";
  context.bus().Publish(TopicKind::kMonitor, context.bus().self().node.ToHex(), line);
}

}  // namespace orrery::server
