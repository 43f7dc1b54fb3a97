#include "server/process/process.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "server/config/config_file.h"

namespace orrery::server {
namespace {

class EnterDirectoryTest : public testing::Test {
 protected:
  EnterDirectoryTest() {
    std::filesystem::create_directories(start_ / "logs");
    std::filesystem::create_directories(start_ / "data/run");
    std::filesystem::current_path(start_);
  }
  ~EnterDirectoryTest() override {
    std::filesystem::current_path(before_);
    std::filesystem::remove_all(start_);
  }

  const std::filesystem::path before_ = std::filesystem::current_path();
  const std::filesystem::path start_ =
      std::filesystem::canonical(testing::TempDir()) / ("orrery-enter-" + std::to_string(::getpid()));
};

TEST_F(EnterDirectoryTest, RelativeFilesBeginThereUnlessTheirFolderIsWhereTheProcessStarted) {
  std::string dir = "data";
  std::string in_dir = "run/node.pid", at_start = "logs/node.log", plain = "node.log", absolute = "/tmp/x",
              none;
  ASSERT_TRUE(EnterDirectory(&dir, {&in_dir, &at_start, &plain, &absolute, &none}).ok());
  EXPECT_EQ(dir, start_ / "data");
  EXPECT_EQ(std::filesystem::current_path(), start_ / "data");
  EXPECT_EQ(in_dir, "run/node.pid");
  EXPECT_EQ(at_start, start_ / "logs/node.log");
  EXPECT_EQ(plain, "node.log");
  EXPECT_EQ(absolute, "/tmp/x");
  EXPECT_EQ(none, "");
}

class IncludeTest : public EnterDirectoryTest {
 protected:
  static Config Start(const std::string& text) {
    std::ofstream("main.conf") << text;
    std::istringstream no_input;
    const auto startup = LoadStartup(std::vector<std::string>{"main.conf"}, no_input);
    EXPECT_TRUE(startup.ok()) << startup.status().message();
    return startup.ok() ? startup->config : Config();
  }
};

TEST_F(IncludeTest, RelativePathBeginsInTheDirOfAnEarlierLine) {
  std::filesystem::create_directories("data [1]/conf.d");
  std::ofstream("data [1]/conf.d/a.conf") << "requirepass in-dir\n";
  EXPECT_EQ(Start("dir 'data [1]'\ninclude conf.d/*.conf\n").requirepass, "in-dir");

  std::ofstream("data/a.conf") << "requirepass in-dir\n";
  std::ofstream("a.conf") << "requirepass at-start\n";
  EXPECT_EQ(Start("dir data\ninclude a.conf\n").requirepass, "in-dir");
  EXPECT_EQ(Start("include a.conf\ndir data\n").requirepass, "at-start");
  EXPECT_EQ(Start("dir logs\ninclude a.conf\n").requirepass, "at-start");
}

TEST_F(IncludeTest, RewriteFindsTheFilesThatTheStartHasRead) {
  std::ofstream("a.conf") << "timeout 7\n";
  Config config = Start("include a.conf\ndir data\n");
  ASSERT_TRUE(EnterDirectory(&config.dir, {}).ok());
  const Status rewritten = ConfigStore(config, start_ / "main.conf").Rewrite();
  ASSERT_TRUE(rewritten.ok()) << rewritten.message();
  EXPECT_EQ(*ReadWholeFile(start_ / "main.conf"), "include a.conf\ndir " + config.dir + "\n");
}

TEST_F(IncludeTest, RewriteFailsIfAnIncludedUserWouldUndoAChange) {
  std::ofstream("users.conf") << "user default on nopass ~* &* +@all\nuser bob on >pw ~* +@all\n";
  const std::string text = "include users.conf\n";
  const auto rewrite_after = [&](const std::string& setting, const std::string& value) {
    ConfigStore store(Start(text), start_ / "main.conf");
    EXPECT_TRUE(store.Set({{std::pair(setting, value)}}).ok());
    return store.Rewrite().message();
  };
  EXPECT_EQ(rewrite_after("timeout", "7"), "");
  EXPECT_EQ(rewrite_after("requirepass", "new"),
            "ERR Rewriting config file: the user 'default' is declared in another file. Change it there");
  EXPECT_EQ(rewrite_after("acl-pubsub-default", "allchannels"),
            "ERR Rewriting config file: the user 'bob' is declared in another file. Change it there");
  EXPECT_EQ(*ReadWholeFile("main.conf"), text);
}

TEST_F(IncludeTest, RewriteFailsIfAnotherDirWouldIncludeOtherUsers) {
  std::ofstream("data/a.users") << "user bob on >pw ~* +@all\n";
  for (const auto& [of_file, of_command_line] : {std::pair("data", "logs"), std::pair("logs", "data")}) {
    Config config = Start(std::string("dir ") + of_file + "\ninclude *.users\n");
    config.dir = of_command_line;
    EXPECT_NE(ConfigStore(config, start_ / "main.conf").Rewrite().message().find("'bob'"), std::string::npos);
  }
}

}  // namespace
}  // namespace orrery::server
