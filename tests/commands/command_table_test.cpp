#include "orrery/commands/command_table.h"

#include <gtest/gtest.h>

#include <set>

#include "commands/table/argument_syntax.h"
#include "commands/table/command_flags.h"
#include "orrery/commands/command_keys.h"

namespace orrery::commands {
namespace {

std::string ErrorOf(std::vector<std::string_view> args) {
  return CommandTable::Get().Resolve(args).error;
}

/// Every command and subcommand with its full name.
template <typename Visit>
void ForEachSpec(const Visit& visit) {
  for (const CommandSpec* spec : CommandTable::Get().commands()) {
    visit(*spec, FullName(*spec, nullptr));
    for (const CommandSpec& sub : spec->subcommands) visit(sub, FullName(sub, spec));
  }
}

TEST(CommandTableTest, FindsNamesWithoutRegardToCase) {
  const CommandTable& table = CommandTable::Get();
  ASSERT_NE(table.Find("get"), nullptr);
  EXPECT_EQ(table.Find("GeT"), table.Find("get"));
  EXPECT_EQ(table.Find("get")->name, "get");
  EXPECT_EQ(table.Find("ge"), nullptr);
  EXPECT_EQ(table.Find("gett"), nullptr);
  EXPECT_EQ(table.Find(""), nullptr);
  EXPECT_EQ(table.Find(std::string_view("\0get", 4)), nullptr);
  EXPECT_EQ(table.Find("ZRANGEbySCORE")->name, "zrangebyscore");
  EXPECT_EQ(table.Find("zrangebyscorf"), nullptr);
  EXPECT_EQ(table.Find(std::string(10'000, 'x')), nullptr);
}

TEST(CommandTableTest, OnlyAsciiLettersHaveTwoCasesAtAnyPosition) {
  const auto lower = [](int byte) { return byte >= 'A' && byte <= 'Z' ? byte + ('a' - 'A') : byte; };
  for (size_t size = 1; size <= 17; ++size) {
    for (size_t at = 0; at < size; ++at) {
      std::string a(size, 'z'), b(size, 'Z');
      for (int byte = 0; byte < 256; ++byte) {
        for (const int other : {byte, byte ^ 0x20, byte ^ 0x80, byte ^ 1}) {
          a[at] = static_cast<char>(byte);
          b[at] = static_cast<char>(other);
          ASSERT_EQ(EqualsIgnoringCase(a, b), lower(byte) == lower(other))
              << size << " " << at << " " << byte;
        }
      }
    }
  }
}

TEST(CommandTableTest, FindsEveryCommandItHolds) {
  const CommandTable& table = CommandTable::Get();
  EXPECT_GT(table.commands().size(), 80u);
  for (const CommandSpec* spec : table.commands()) {
    EXPECT_EQ(table.Find(spec->name), spec);
    for (const CommandSpec& sub : spec->subcommands) {
      EXPECT_EQ(CommandTable::FindSubcommand(*spec, sub.name), &sub);
    }
  }
}

TEST(CommandTableTest, ResolvesSubcommands) {
  const Resolved found =
      CommandTable::Get().Resolve(std::vector<std::string_view>{"CLIENT", "Kill", "1.2.3.4:5"});
  ASSERT_TRUE(found);
  EXPECT_EQ(found.command->name, "kill");
  ASSERT_NE(found.parent, nullptr);
  EXPECT_EQ(FullName(*found.command, found.parent), "client|kill");
  EXPECT_TRUE(found.error.empty());
}

TEST(CommandTableTest, ContainerThatRunsByItselfResolvesWithoutSubcommand) {
  const Resolved found = CommandTable::Get().Resolve(std::vector<std::string_view>{"command"});
  ASSERT_TRUE(found);
  EXPECT_EQ(found.command->name, "command");
  EXPECT_EQ(found.parent, nullptr);
}

TEST(CommandTableTest, FindsFullNames) {
  const CommandTable& table = CommandTable::Get();
  const CommandSpec* parent = nullptr;
  EXPECT_EQ(table.FindFull("GET", &parent), table.Find("get"));
  EXPECT_EQ(parent, nullptr);
  ASSERT_NE(table.FindFull("Client|ID", &parent), nullptr);
  EXPECT_EQ(parent, table.Find("client"));
  EXPECT_EQ(table.FindFull("client|", &parent), nullptr);
  EXPECT_EQ(table.FindFull("get|x", &parent), nullptr);
  EXPECT_EQ(table.FindFull("nothing|x", &parent), nullptr);
}

TEST(CommandTableTest, ErrorsMatchRedis) {
  EXPECT_EQ(ErrorOf({"foo", "a", "b"}), "ERR unknown command 'foo', with args beginning with: 'a' 'b' ");
  EXPECT_EQ(ErrorOf({"foo"}), "ERR unknown command 'foo', with args beginning with: ");
  EXPECT_EQ(ErrorOf({"GET"}), "ERR wrong number of arguments for 'get' command");
  EXPECT_EQ(ErrorOf({"get", "a", "b"}), "ERR wrong number of arguments for 'get' command");
  EXPECT_EQ(ErrorOf({"client"}), "ERR wrong number of arguments for 'client' command");
  EXPECT_EQ(ErrorOf({"client", "kill"}), "ERR wrong number of arguments for 'client|kill' command");
  EXPECT_EQ(ErrorOf({"client", "xX"}), "ERR unknown subcommand 'xX'. Try CLIENT HELP.");
  EXPECT_EQ(ErrorOf({"client|kill", "x"}),
            "ERR unknown command 'client|kill', with args beginning with: 'x' ");
}

TEST(CommandTableTest, ErrorsQuoteLittleOfWhatWasSent) {
  const std::string name(300, 'n');
  EXPECT_EQ(ErrorOf({name}),
            "ERR unknown command '" + std::string(128, 'n') + "', with args beginning with: ");
  // The 128-byte limit truncates the second argument and omits the third.
  const std::string first(100, 'a');
  const std::string second(100, 'b');
  EXPECT_EQ(ErrorOf({"x", first, second, "c"}), "ERR unknown command 'x', with args beginning with: '" +
                                                    first + "' '" + std::string(25, 'b') + "' ");
  EXPECT_EQ(ErrorOf({"x", std::string_view("a\0b", 3)}),
            "ERR unknown command 'x', with args beginning with: 'a' ");
}

TEST(CommandTableTest, EverySpecIsConsistent) {
  std::set<std::string> names;
  ForEachSpec([&](const CommandSpec& spec, const std::string& name) {
    SCOPED_TRACE(name);
    EXPECT_TRUE(names.insert(name).second);
    EXPECT_FALSE(spec.group.empty() || spec.since.empty() || spec.summary.empty() || spec.complexity.empty());
    EXPECT_NE(spec.arity, 0);
    const bool runs_at_slot =
        spec.routing != RoutingPolicy::kServer && spec.routing != RoutingPolicy::kCluster;
    EXPECT_EQ(spec.handler != nullptr, runs_at_slot);
    const bool has_keys_for_a_batch =
        name == "watch" || name == "migrate" || name.starts_with("eval") || name.starts_with("fcall");
    EXPECT_EQ(spec.keys.step > 0 || spec.key_count_arg > 0 || spec.routing == RoutingPolicy::kStreams,
              runs_at_slot || has_keys_for_a_batch || spec.key_flags == "not_key");
    EXPECT_EQ(spec.cluster_handler != nullptr, spec.routing == RoutingPolicy::kCluster);
    EXPECT_EQ(!spec.awaited_type.empty(), spec.routing == RoutingPolicy::kBlocking);
    if (!runs_at_slot) return;
    // The first key is always there, so that every call has a slot.
    EXPECT_GT(std::abs(spec.arity), spec.key_count_arg > 0 ? spec.key_count_arg + 1 : spec.keys.first);
    EXPECT_EQ(spec.traits.writes, (spec.flags & kWrite) != 0);
    EXPECT_TRUE(spec.traits.writes || spec.traits.idempotent);
  });
}

TEST(CommandTableTest, CommandsThatAreSplitEndWithTheirKeys) {
  ForEachSpec([&](const CommandSpec& spec, const std::string& name) {
    SCOPED_TRACE(name);
    const bool split = spec.routing == RoutingPolicy::kSum || spec.routing == RoutingPolicy::kEach ||
                       spec.routing == RoutingPolicy::kAllOk;
    if (!split) return;
    EXPECT_EQ(spec.keys.first, 1);
    EXPECT_EQ(spec.keys.last, -1);
  });
}

TEST(CommandTableTest, EverySpecHasValidDocumentation) {
  ForEachSpec([&](const CommandSpec& spec, const std::string& name) {
    SCOPED_TRACE(name);
    EXPECT_EQ(ParseArgumentSyntax(spec.syntax).empty(), spec.syntax.empty());
    EXPECT_EQ(spec.key_flags.empty(), KeySpecsOf(spec).empty());
    EXPECT_EQ(spec.key_flags.ends_with("variable_flags"), spec.key_flags_of_call != nullptr);
    for (std::string_view category : Words(spec.categories)) {
      EXPECT_TRUE(category == "-" || IsCategory(category));
    }
  });
}

TEST(CommandTableTest, KeySpecsCoverTheKeyRange) {
  ForEachSpec([&](const CommandSpec& spec, const std::string& name) {
    SCOPED_TRACE(name);
    const std::vector<std::string> words(8, "x");
    const std::vector<std::string_view> args(words.begin(), words.end());
    size_t wanted = 0;
    for (CallKeyWalk walk(spec, args); walk.valid(); walk.Next()) ++wanted;
    EXPECT_EQ(KeysOfCall(spec, args).size(), wanted);
  });
}

}  // namespace
}  // namespace orrery::commands
