#include "orrery/commands/string_row.h"

#include "commands/across_slots/internal_requests.h"
#include "commands/handlers/fetch_commands.h"
#include "commands/table/spec_builder.h"
#include "orrery/replication/internal_request.h"

namespace orrery::commands {

const CommandSpec& StringRowCommand() {
  static constexpr CommandSpec kSpec =
      Command(SpecOf(replication::InternalRequest::kPick).name, 3, kReadonly, PickRows)
          .Keys(kFirstKey, "RO access")
          .Docs("server", "1.0.0", "O(N) with N bytes", "The stored row of a string");
  return kSpec;
}

// The chunks of a large string follow its row.
std::optional<causality::Row> ParseStringRow(std::string_view reply) {
  const std::optional<FetchedRows> rows = ParseFetchReply(reply);
  causality::Row row;
  if (!rows || (!rows->empty() && !causality::DecodeRow(rows->front().second, &row))) return std::nullopt;
  return row;
}

}  // namespace orrery::commands
