#include "simulation/transactions/batches.h"

#include "orrery/base/check.h"
#include "orrery/base/numbers.h"
#include "orrery/resp/reply_token.h"

namespace orrery::simulation {
namespace {

resp::ReplyToken TakeToken(std::string_view* reply) {
  resp::ReplyToken token;
  ORRERY_CHECK(resp::ReplyTokenReader().Read(*reply, {}, &token) == resp::ReplyTokenReader::Outcome::kDone);
  reply->remove_prefix(token.bytes);
  return token;
}

}  // namespace

Command Multi(const std::vector<Command>& statements) {
  Command multi;
  for (const Command& statement : statements) {
    multi.emplace_back(multi.empty() ? "MULTI" : ";");
    multi.append_range(statement);
  }
  return multi;
}

Command Pipeline(const std::vector<Command>& commands) {
  Command pipeline = Multi(commands);
  pipeline[0] = "PIPELINE";
  return pipeline;
}

std::vector<Command> StatementsOf(const Command& command) {
  if (command[0] != "MULTI" && command[0] != "PIPELINE") return {command};
  std::vector<Command> statements;
  for (const std::string& word : command) {
    if (statements.empty() || word == ";") {
      statements.emplace_back();
    } else {
      statements.back().push_back(word);
    }
  }
  return statements;
}

std::vector<std::string> ElementsOfReply(std::string_view reply) {
  std::vector<std::string> elements(TakeToken(&reply).count);
  for (std::string& element : elements) {
    const std::string_view start = reply;
    for (uint64_t left = 1; left > 0; --left) left += TakeToken(&reply).count;
    element = start.substr(0, start.size() - reply.size());
  }
  return elements;
}

int64_t NumberInReply(std::string_view reply) {
  return ParseInteger(TakeToken(&reply).text).value_or(0);
}

}  // namespace orrery::simulation
