#include "commands/across_slots/operation.h"

#include "commands/across_slots/malformed.h"

namespace orrery::commands {

struct Operation::Parsing {
  Parsing(std::string rows_reply, OnFetched next)
      : reply(std::move(rows_reply)), on_fetched(std::move(next)) {}

  std::string reply;
  FetchReplyParser parser{reply};
  OnFetched on_fetched;
};

void Operation::Fetch(replication::Request&& request, OnFetched on_fetched) {
  Submit(std::move(request), [this, on_fetched = std::move(on_fetched)](replication::Response response) {
    ParseOn(std::make_shared<Parsing>(TakeReply(std::move(response)), on_fetched));
  });
}

void Operation::ParseOn(const std::shared_ptr<Parsing>& parsing) {
  constexpr size_t kBytesPerTurn = size_t{1} << 20;
  if (!parsing->parser.ParseOn(kBytesPerTurn)) return InNextTurn([this, parsing] { ParseOn(parsing); });
  if (auto rows = parsing->parser.TakeResult()) return parsing->on_fetched({.rows = *std::move(rows)});
  parsing->on_fetched({.error = IsError(parsing->reply) ? parsing->reply : std::string(kMalformedRows)});
}

}  // namespace orrery::commands
