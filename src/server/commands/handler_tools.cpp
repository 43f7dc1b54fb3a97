#include "server/commands/handler_tools.h"

#include <fmt/format.h>

namespace orrery::server {

void SubcommandSyntaxError(ServerCall& call) {
  std::string container(call.arg(0));
  for (char& c : container) c = static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  call.reply.Error("ERR unknown subcommand or wrong number of arguments for '" +
                   std::string(call.arg(1).substr(0, 128)) + "'. Try " + container + " HELP.");
}

std::string HumanBytes(uint64_t bytes) {
  static constexpr std::string_view kUnits = "KMGTP";
  if (bytes < 1024) return fmt::format("{}B", bytes);
  auto value = static_cast<double>(bytes) / 1024;
  size_t unit = 0;
  while (value >= 1024 && unit + 1 < kUnits.size()) {
    value /= 1024;
    ++unit;
  }
  return fmt::format("{:.2f}{}", value, kUnits[unit]);
}

void AnswerStatus(const ReplyTicket& ticket, const Status& status) {
  if (status.ok()) return ticket.Answer("+OK\r\n");
  ticket.Answer(MakeReply(resp::Protocol::kResp2,
                          [&](resp::ReplyWriter& reply) { reply.Error("ERR " + status.message()); }));
}

std::function<void(Status)> DeferStatus(ServerCall& call, std::optional<std::string> value) {
  return [ticket = call.Defer(), value = std::move(value)](const Status& status) {
    if (!status.ok() || !value) return AnswerStatus(ticket, status);
    ticket.Answer(
        MakeReply(resp::Protocol::kResp2, [&](resp::ReplyWriter& reply) { reply.BulkString(*value); }));
  };
}

void Operate(ServerCall& call, const NodeAccess::OperationRequest& request) {
  call.worker.node().Operate(request, DeferStatus(call));
}

void AnswerOkAfterAll(ServerCall& call, const std::function<void(Worker&)>& act) {
  const ReplyTicket ticket = call.Defer();
  const auto ask = [act](Worker& worker) {
    act(worker);
    return true;
  };
  call.worker.state().Gather<bool>(call.worker, ask,
                                   [ticket](const std::vector<bool>&) { ticket.Answer("+OK\r\n"); });
}

double Ratio(uint64_t a, uint64_t b) {
  return b == 0 ? 0 : static_cast<double>(a) / static_cast<double>(b);
}

}  // namespace orrery::server
