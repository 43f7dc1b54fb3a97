#pragma once

#include <cstdint>
#include <string_view>

#include "server/clients/connection.h"

namespace orrery::server {

/// A command that has its reply.
struct FinishedCommand {
  const CommandEntry& entry;
  std::string_view reply;
  uint64_t usec = 0;
  const ArgumentPreview* preview = nullptr;
  commands::Args args;  ///< read only if there is no preview
  size_t request_bytes = 0;
};

inline bool LogsCommands(const Config& config) {
  return config.slowlog_log_slower_than_us >= 0 || config.large_request_bytes >= 0 ||
         config.large_reply_bytes >= 0;
}

/// Keeps the words that SLOWLOG would show, without secrets.
void Preview(const CommandEntry& entry, commands::Args args, ArgumentPreview* preview);

/// What HOTKEYS needs to know of a command.
KeyedCall KeyedCallOf(const CommandEntry& entry, commands::Args args);

/// Adds the command to the statistics and, if it was slow or large, to the latency monitor and the logs.
void RecordCommand(LoopContext& context, const ClientConnection& client, const FinishedCommand& command);

}  // namespace orrery::server
