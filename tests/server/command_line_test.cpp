// Compares command-line parsing with a real redis-server. The same arguments must give the same settings or
// the same error.

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <sstream>

#include "real_redis/real_redis.h"
#include "resp/value_parser.h"
#include "server/config/config.h"
#include "server/config/setting.h"

namespace orrery::server {
namespace {

using Words = std::vector<std::string>;

struct CommandLineCase {
  Words args;
  std::string input = {};
};

const CommandLineCase kCases[] = {
    {{"--maxmemory 128mb"}},
    {{"--maxmemory", "128mb"}},
    {{"--maxmemory=128mb"}},
    {{"--maxmemory", "1mb", "--maxmemory", "2mb"}},
    {{"--MaxMemory", "1GB"}},
    {{"--save", ""}},
    {{"--save"}},
    {{"--save", "--timeout", "3"}},
    {{"--save", "60", "1000", "300", "10"}},
    {{"--save", "60 1000 300 10"}},
    {{"--save 60 1000", "--save 300 10"}},
    {{"--save 60 1000", "300", "10"}},
    {{"--save", "60 1000", "300 10"}},
    {{"--requirepass", "--timeout"}},
    {{"--requirepass", "-x"}},
    {{"--timeout", "--tcp-keepalive", "5"}},
    {{"--timeout"}},
    {{"--timeout", "3", "4"}},
    {{"--timeout", "3", "-x"}},
    {{"--timeout", "3", ""}},
    {{"--timeout", "3", "--"}},
    {{"--foo", "bar"}},
    {{"-timeout", "3"}},
    {{"--client-output-buffer-limit", "normal", "1", "2", "3"}},
    {{"--client-output-buffer-limit", "normal 1 2 3"}},
    {{"--client-output-buffer-limit", "normal 1 2 3", "pubsub 1 2 3"}},
    {{"--proc-title-template", "a \"b\""}},
    {{"--proc-title-template 'a b'"}},
    {{"--shutdown-on-sigterm", "nosave", "force"}},
    {{"--masterauth", "two words", "--masteruser", "me"}},
    {{"--rename-command", "FLUSHALL", "", "--timeout", "3"}},
    {{"-"}, "timeout 7\nmaxmemory 8mb"},
    {{"--timeout", "9", "-"}, "timeout 7\nmaxmemory 8mb\n"},
    {{"--timeout", "9", "-", "--maxmemory", "1mb"}, "timeout 7\n"},
};

/// The settings to compare: those that the test cases set.
const Words kNames = {"timeout",
                      "tcp-keepalive",
                      "maxmemory",
                      "save",
                      "requirepass",
                      "masterauth",
                      "masteruser",
                      "client-output-buffer-limit",
                      "shutdown-on-sigterm",
                      "proc-title-template"};

/// Returns the error from the line number on, because the text before it includes the program's name.
std::string ReasonIn(const std::string& text) {
  const size_t at = text.find("at line ");
  return at == std::string::npos ? text : text.substr(at, text.find_last_not_of('\n') + 1 - at);
}

std::string SettingOf(const RealRedis& redis, const std::string& name, const std::string& password) {
  if (!password.empty()) redis.Call({"AUTH", password});
  const auto reply = resp::ParseValue(redis.Call({"CONFIG", "GET", name}));
  if (!reply.ok() || !reply->is_aggregate() || reply->elements().size() != 2) return "?";
  return std::string(reply->elements()[1].text());
}

TEST(CommandLineBesideRedisTest, GivesTheSameSettingsOrTheSameError) {
  if (!RealRedis::IsInstalled()) GTEST_SKIP() << "there is no redis-server";
  const std::string file = testing::TempDir() + "orrery_words_" + std::to_string(getpid()) + ".conf";
  std::ofstream(file) << "port 7001\ntcp-backlog 511\n";  // same line count as Redis's file
  for (const CommandLineCase& each : kCases) {
    Words args = each.args;
    SCOPED_TRACE(testing::PrintToString(args));
    const RealRedis redis(args, each.input);
    args.insert(args.begin(), file);
    std::istringstream input(each.input);
    const auto startup = LoadStartup(args, input);
    ASSERT_EQ(startup.ok(), redis.serves()) << startup.status().message() << redis.Output();
    if (!startup.ok()) {
      EXPECT_EQ(ReasonIn(startup.status().message()), ReasonIn(redis.Output()));
      continue;
    }
    for (const std::string& name : kNames) {
      // Redis has default save points, and we have none.
      if (name == "save" && !startup->config.inert.contains(name)) continue;
      EXPECT_EQ(FindSetting(name)->format(startup->config),
                SettingOf(redis, name, startup->config.requirepass))
          << name;
    }
  }
  unlink(file.c_str());
}

TEST(CommandLineTest, AFileMayBeFollowedByStandardInput) {
  std::istringstream input("timeout 7\n");
  const auto startup = LoadStartup(Words{"-", "--port", "7001"}, input);
  ASSERT_TRUE(startup.ok());
  EXPECT_EQ(startup->config.timeout_s, 7u);
}

TEST(CommandLineTest, DefaultsGiveWayToAnythingElse) {
  std::istringstream input;
  const std::string defaults = "bind * -::*\nprotected-mode no";
  const auto startup = LoadStartup(Words{"--protected-mode", "yes"}, input, defaults);
  ASSERT_TRUE(startup.ok());
  EXPECT_EQ(startup->config.bind, (Words{"*", "-::*"}));
  EXPECT_TRUE(startup->config.protected_mode);
}

TEST(CommandLineTest, AnEmptyFirstWordIsNoFile) {
  std::istringstream input;
  const auto startup = LoadStartup(Words{"", "--port", "7001"}, input);
  ASSERT_TRUE(startup.ok()) << startup.status().message();
  EXPECT_EQ(startup->config.port, 7001);
}

TEST(CommandLineTest, NamesWhatIsNoNode) {
  std::istringstream input;
  using Action = Startup::Action;
  EXPECT_EQ(LoadStartup(Words{"--check-system"}, input)->action, Action::kCheckSystem);
  EXPECT_EQ(LoadStartup(Words{"--test-memory", "12"}, input)->test_megabytes, 12);
  EXPECT_EQ(LoadStartup(Words{"--test-memory"}, input)->action, Action::kTestMemory);
}

}  // namespace
}  // namespace orrery::server
