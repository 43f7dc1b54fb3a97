// Compares command-line parsing with a real redis-server. The same arguments must give the same settings or
// the same error.

#include <fcntl.h>
#include <gtest/gtest.h>
#include <hiredis/hiredis.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>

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

/// A folder with a file, and a redis-server that is started in it.
class RealRedis {
 public:
  RealRedis(const Words& args, const std::string& input) {
    char name[] = "/tmp/orrery-words-XXXXXX";
    folder_ = mkdtemp(name);
    std::ofstream(folder_ + "/input") << input;
    std::ofstream(folder_ + "/redis.conf") << "port 0\nunixsocket " << folder_ << "/socket\n";
    process_ = fork();
    if (process_ == 0) Become(args);
    for (int attempt = 0; attempt < 2'000 && !Ended(); ++attempt) {
      context_.reset(redisConnectUnix((folder_ + "/socket").c_str()));
      if (context_ && context_->err == 0) return;
      usleep(5'000);
    }
    context_.reset();
  }
  ~RealRedis() {
    context_.reset();
    if (!Ended()) {
      kill(process_, SIGKILL);
      waitpid(process_, nullptr, 0);
    }
    std::filesystem::remove_all(folder_);
  }

  bool serves() const { return context_ != nullptr; }
  std::string Output() const {
    std::ostringstream text;
    text << std::ifstream(folder_ + "/output").rdbuf();
    return text.str();
  }
  std::string Get(const std::string& name, const std::string& password) {
    if (!password.empty()) Ask("AUTH", password.c_str());
    const auto reply = Ask("CONFIG GET", name.c_str());
    return reply != nullptr && reply->elements == 2 ? reply->element[1]->str : "?";
  }

 private:
  using Reply = std::unique_ptr<redisReply, decltype([](void* reply) { freeReplyObject(reply); })>;

  Reply Ask(const std::string& command, const char* arg) {
    return Reply(static_cast<redisReply*>(redisCommand(context_.get(), (command + " %s").c_str(), arg)));
  }
  [[noreturn]] void Become(const Words& args) const {
    const bool entered = chdir(folder_.c_str()) == 0;
    const int output = open("output", O_WRONLY | O_CREAT, 0600);
    if (!entered || dup2(open("input", O_RDONLY), 0) < 0 || dup2(output, 1) < 0 || dup2(output, 2) < 0)
      _exit(126);
    std::vector<char*> pointers = {const_cast<char*>("redis-server"), const_cast<char*>("redis.conf")};
    for (const std::string& arg : args) pointers.push_back(const_cast<char*>(arg.c_str()));
    pointers.push_back(nullptr);
    execvp(pointers[0], pointers.data());
    _exit(127);
  }
  bool Ended() {
    ended_ = ended_ || waitpid(process_, nullptr, WNOHANG) == process_;
    return ended_;
  }

  std::string folder_;
  pid_t process_ = 0;
  bool ended_ = false;
  std::unique_ptr<redisContext, decltype([](redisContext* c) { redisFree(c); })> context_;
};

TEST(CommandLineBesideRedisTest, GivesTheSameSettingsOrTheSameError) {
  if (std::system("command -v redis-server >/dev/null") != 0) GTEST_SKIP() << "there is no redis-server";
  const std::string file = testing::TempDir() + "orrery_words_" + std::to_string(getpid()) + ".conf";
  std::ofstream(file) << "port 7001\ntcp-backlog 511\n";  // same line count as Redis's file
  for (const CommandLineCase& each : kCases) {
    Words args = each.args;
    SCOPED_TRACE(testing::PrintToString(args));
    RealRedis redis(args, each.input);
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
      EXPECT_EQ(FindSetting(name)->format(startup->config), redis.Get(name, startup->config.requirepass))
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
