#include "simulation/transactions/transaction_kinds.h"

#include <algorithm>
#include <format>
#include <string_view>
#include <utility>
#include <vector>

#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

// Each script uses keys that it does not declare.
constexpr const char* kTransferScript =
    "redis.call('DECRBY', KEYS[1], ARGV[2]) return redis.call('INCRBY', ARGV[1], ARGV[2])";
// Its second call is deferred and fails, so it starts again.
constexpr const char* kRestartedScript =
    "redis.call('DECRBY', KEYS[1], ARGV[2])\n"
    "if pcall(function()\nredis.call('INCRBY', KEYS[1], 'x')\nend) then return end\n"
    "return redis.call('INCRBY', ARGV[1], ARGV[2])";
constexpr const char* kAuditScript =
    "local all = {} for i, key in ipairs(ARGV) do all[i] = redis.call('GET', key) end return all";
constexpr const char* kMoveScript =
    "local element = redis.call('LPOP', KEYS[1]) return element and redis.call('RPUSH', ARGV[1], element)";
// Some of its deferred writes travel with a read, and the others when it ends.
constexpr const char* kMsetScript =
    "for i = 1, #ARGV, 2 do if i == 5 then redis.call('GET', ARGV[1]) end "
    "redis.call('SET', ARGV[i], ARGV[i + 1]) end return {ok = 'OK'}";
// These plainly use only their KEYS.
constexpr const char* kPushScript = "return {redis.call('RPUSH', KEYS[1], ARGV[1])}";
constexpr const char* kTwoPushesScript =
    "return {redis.call('RPUSH', KEYS[1], ARGV[1]), redis.call('RPUSH', KEYS[2], ARGV[2])}";

enum class Piece : uint8_t {
  kPush,
  kGet,
  kMget,
  kMset,
  kRename,
  kRenameBack,
  kFill,
  kMove,
  kMoveBack,
  kMulti,
  kWideMulti,
  kScript,
  kWideScript
};

// Each pipeline has a mix of its own, because long runs of one kind take other paths than constant switches.
std::vector<Piece> DrawMix(const Draw& draw) {
  using enum Piece;
  const std::vector<Piece> mixes[] = {
      {kMulti},
      {kScript},
      {kPush, kMulti},
      {kPush, kScript},
      {kMulti, kMulti, kWideMulti},
      {kScript, kWideScript},
      {kGet, kGet, kMset, kPush},
      {kMset, kMset, kMulti},
      {kMset, kRename, kRenameBack, kGet, kScript},
      {kMove, kMove, kMove, kMove, kMoveBack},
      {kPush, kGet, kMget, kMset, kRename, kMove, kMulti, kWideMulti, kScript, kWideScript},
  };
  return mixes[draw.random.Below(std::size(mixes))];
}

// The order is random, so that transactions take their slots in conflicting orders.
std::vector<std::string> ShuffledKeys(const Draw& draw, char kind) {
  std::vector<std::string> keys = draw.keys.at(kind);
  for (size_t i = keys.size(); i > 1; --i) std::swap(keys[i - 1], keys[draw.random.Below(i)]);
  return keys;
}

Command ReadAllKeys(const Draw& draw, char kind) {
  std::vector<Command> reads;
  for (const std::string& key : ShuffledKeys(draw, kind)) reads.push_back({"GET", key});
  return Multi(reads);
}

}  // namespace

Command ChooseForAccounts(const Draw& draw, const std::string& key) {
  const uint64_t dice = draw.random.Below(100);
  const std::string amount = std::to_string(draw.number);
  Command script = {"EVAL", dice % 4 == 0 ? kRestartedScript : kTransferScript, "1", key, draw.any_key('r'),
                    amount};
  const Command debit = {"DECRBY", draw.any_key('r'), amount};
  const Command credit = {"INCRBY", draw.any_key('r'), amount};
  if (dice < 30) return Multi({debit, credit});
  if (dice < 45) return Multi({debit, script, credit});
  if (dice < 65) return script;
  if (dice < 75) return {"INCRBY", key, "0"};
  if (dice < 90) return ReadAllKeys(draw, 'r');
  Command audit = {"EVAL", kAuditScript, "0"};
  for (const std::string& account : ShuffledKeys(draw, 'r')) audit.push_back(account);
  return audit;
}

bool IsAudit(const Command& command) {
  if (command[0] == "EVAL") return command[1] == kAuditScript;
  return command[0] == "MULTI" && command[1] == "GET" && command[2][0] == 'r';
}

Command ChooseForMovedElements(const Draw& draw, const std::string& key) {
  const uint64_t dice = draw.random.Below(100);
  const std::string other = draw.any_key('s');
  if (dice < 25) return {"RPUSH", key, std::to_string(draw.number)};
  if (dice < 55) return {"LMOVE", key, other, "LEFT", "RIGHT"};
  if (dice < 70) return {"BLMOVE", key, other, "LEFT", "LEFT", "0.1"};
  if (dice < 85) return {"EVAL", kMoveScript, "1", key, other};
  return Multi({{"RPOPLPUSH", key, other}, {"RPOPLPUSH", other, draw.any_key('s')}});
}

Command ChooseForTwins(const Draw& draw, const std::string& key) {
  const uint64_t dice = draw.random.Below(100);
  if (dice < 65) return {"GET", key};
  if (dice < 75) return ReadAllKeys(draw, 't');
  Command set = dice < 88 ? Command{"MSET"} : Command{"EVAL", kMsetScript, "0"};
  for (const std::string& twin : ShuffledKeys(draw, 't'))
    set.insert(set.end(), {twin, std::to_string(draw.number)});
  return set;
}

bool IsMsetScript(const Command& command) {
  return command[0] == "EVAL" && command[1] == kMsetScript;
}

Command ChooseForWatched(const Draw& draw, const std::string& key) {
  return {"CAS", key, "x" + draw.any_key('w').substr(1)};
}

Command ChooseForMixedBatches(const Draw& draw, const std::string& key) {
  constexpr std::string_view kMixed = "afghlm";
  std::vector<Command> statements = {{"INCR", key}};
  const char letter = kMixed[draw.random.Below(kMixed.size())];
  for (uint64_t left = 1 + draw.random.Below(4); left > 0; --left) {
    Command command = ChooseCommand(draw, draw.any_key(letter));
    // Commands without a key may visit slots that have no homes in this run.
    if (command.size() > 1) statements.push_back(std::move(command));
  }
  return Multi(statements);
}

Command ChooseForPipelines(const Draw& draw, const std::string& /*key*/) {
  using enum Piece;
  const std::vector<Piece> mix = DrawMix(draw);
  const std::vector<std::string> lists = ShuffledKeys(draw, 'z');
  const std::string own = std::format("{}:{}", lists[0], draw.number);
  const std::string other = std::format("{}:{}", lists[1], draw.number);
  uint64_t number = 1000 * draw.number;
  const auto next = [&] { return std::to_string(++number); };
  const auto push = [&] { return Command{"RPUSH", draw.any_key('z'), next()}; };
  const auto commands_of = [&](Piece piece) -> std::vector<Command> {
    const std::string value = next();
    switch (piece) {
      case kPush:
        return {push()};
      case kGet:
        return {{"GET", own}};
      case kMget:
        return {{"MGET", own, other}};
      case kMset:
        return {{"MSET", own, value, other, value}};
      case kRename:
        return {{"RENAME", own, other}};
      case kRenameBack:
        return {{"RENAME", other, own}};
      case kFill:
        return {{"LPUSH", own + ":queue", value}};
      case kMove:
        return {{"RPOPLPUSH", own + ":queue", other + ":queue"}};
      case kMoveBack:
        return {{"RPOPLPUSH", other + ":queue", own + ":queue"}};
      case kMulti:
        return {{"MULTI"}, push(), {"EXEC"}};
      case kWideMulti:
        return {{"MULTI"}, push(), push(), {"EXEC"}};
      case kScript:
        return {{"EVAL", kPushScript, "1", draw.any_key('z'), value}};
      case kWideScript:
        return {{"EVAL", kTwoPushesScript, "2", draw.any_key('z'), draw.any_key('z'), value, next()}};
    }
    std::unreachable();
  };
  std::vector<Command> commands;
  while (std::ranges::contains(mix, kMove) && commands.size() < 4) commands.append_range(commands_of(kFill));
  for (uint64_t left = 2 + draw.random.Below(14); left > 0; --left)
    commands.append_range(commands_of(mix[draw.random.Below(mix.size())]));
  return Pipeline(commands);
}

}  // namespace orrery::simulation
