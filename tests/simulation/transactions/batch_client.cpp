#include "simulation/transactions/batch_client.h"

#include <memory>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/numbers.h"
#include "orrery/resp/reply_token.h"

namespace orrery::simulation {
namespace {

commands::Batch BatchOf(const Command& command) {
  commands::Batch batch;
  batch.is_exec = command[0] == "MULTI";
  for (const Command& words : StatementsOf(command)) {
    const std::vector<std::string_view> args(words.begin(), words.end());
    commands::Statement& statement = batch.statements.emplace_back();
    const commands::CommandSpec* parent = nullptr;
    statement.spec = commands::CommandTable::Get().Lookup(args, &parent);
    statement.args = replication::Arguments(args);
    if (words[0] != "EVAL") continue;
    statement.script = {scripting::Sha1Hex(words[1]), std::make_shared<const std::string>(words[1]), "",
                        false};
  }
  return batch;
}

resp::ReplyToken TakeToken(std::string_view* reply) {
  resp::ReplyToken token;
  ORRERY_CHECK(resp::ReplyTokenReader().Read(*reply, {}, &token) == resp::ReplyTokenReader::Outcome::kDone);
  reply->remove_prefix(token.bytes);
  return token;
}

}  // namespace

bool BatchClient::Handles(const Command& command) {
  return command[0] == "MULTI" || command[0] == "EVAL" || command[0] == "CAS";
}

void BatchClient::Run(const Command& command, Done done) {
  if (command[0] != "CAS") return runner_.Run({}, BatchOf(command), std::move(done));
  runner_.Watch({}, command[1], [this, command, done](const std::string& version) {
    version.starts_with('-') ? done(version) : ReadAndSet({0, command[1], version}, command[2], done);
  });
}

void BatchClient::ReadAndSet(const commands::WatchedKey& watched, const std::string& other,
                             const Done& done) {
  const std::vector<std::string_view> get = {"GET", watched.key};
  dispatcher_.Dispatch({}, get, [this, watched, other, done](const std::string& value) {
    if (value.starts_with('-')) return done(value);
    const std::string next = std::to_string(NumberInReply(value) + 1);
    commands::Batch batch = BatchOf(Multi({{"SET", watched.key, next}, {"SET", other, next}}));
    batch.watched = {watched};
    runner_.Run({}, std::move(batch), [done, next](const std::string& reply) {
      done(reply.starts_with("*2") ? ":" + next + "\r\n" : reply);
    });
  });
}

Command Multi(const std::vector<Command>& statements) {
  Command multi;
  for (const Command& statement : statements) {
    multi.emplace_back(multi.empty() ? "MULTI" : ";");
    multi.insert(multi.end(), statement.begin(), statement.end());
  }
  return multi;
}

std::vector<Command> StatementsOf(const Command& command) {
  if (command[0] != "MULTI") return {command};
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
