#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/resp/numbers.h"
#include "server/commands/server_commands.h"
#include "server/session/make_reply.h"
#include "server/worker/server_call.h"
#include "server/worker/worker.h"

namespace orrery::server {

// Helpers shared by the handlers. Error texts match Redis.

inline void SyntaxError(ServerCall& call) {
  call.reply.Error("ERR syntax error");
}
inline void NotAnInteger(ServerCall& call) {
  call.reply.Error("ERR value is not an integer or out of range");
}

/// Reports that a subcommand has the wrong number of arguments.
void SubcommandSyntaxError(ServerCall& call);

/// A name must be printable and have no spaces, so that CLIENT LIST can show it.
inline bool IsClientName(std::string_view name) {
  for (char c : name) {
    if (c < '!' || c > '~') return false;
  }
  return true;
}
inline constexpr std::string_view kBadClientName =
    "ERR Client names cannot contain spaces, newlines or special characters.";

// Handlers that have their own source file.
void Wait(ServerCall& call);
void WaitAof(ServerCall& call);
void Debug(ServerCall& call);
void DebugProtocol(ServerCall& call);
void Lolwut(ServerCall& call);
void SlotStats(ServerCall& call);

/// Replies with OK or the error.
void AnswerStatus(const ReplyTicket& ticket, const Status& status);

/// Runs `act` on every loop, then replies with OK.
void AnswerOkAfterAll(ServerCall& call, const std::function<void(Worker&)>& act);

/// Defers the call. The returned callback replies with the error, or else with the value or OK.
std::function<void(Status)> DeferStatus(ServerCall& call, std::optional<std::string> value = {});

/// Asks the node to perform the operation, and replies with OK or the error.
void Operate(ServerCall& call, const NodeAccess::OperationRequest& request);

/// Formats a size like INFO's *_human fields, for example "12.35M".
std::string HumanBytes(uint64_t bytes);

/// Returns a / b, or 0 if b is 0.
double Ratio(uint64_t a, uint64_t b);

}  // namespace orrery::server
