// Configuration files from Redis: every directive of five versions, and the quirks that editors introduce.

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>

#include "server/config/config.h"
#include "server/config/config_file.h"
#include "server/config/setting.h"
#include "server/test_server.h"

namespace orrery::server {
namespace {

constexpr std::string_view kVersions[] = {"6.0", "6.2", "7.0", "7.2", "7.4"};

struct Directive {
  std::string first, last;  ///< versions that know it
  std::string name;
  std::string line;
  bool is_known_to(std::string_view version) const {
    return first <= version && (last.empty() || version <= last);
  }
};

std::vector<Directive> ReadDirectives() {
  std::vector<Directive> directives;
  std::ifstream in(ORRERY_REDIS_DIRECTIVES);
  for (std::string line; std::getline(in, line);) {
    if (line.empty() || line[0] == '#') continue;
    std::istringstream words(line);
    std::string versions;
    Directive directive;
    words >> versions >> directive.name;
    directive.first = versions.substr(0, 3);
    directive.last = versions.substr(4);
    directive.line = line.substr(line.find(directive.name));
    directives.push_back(directive);
  }
  return directives;
}

std::string ErrorOf(const std::string& text) {
  return ParseConfig(text).status().message();
}

std::string ParsedValue(const std::string& text, std::string_view name) {
  const auto config = ParseConfig(text);
  return config.ok() ? FindSetting(name)->format(*config) : config.status().message();
}

TEST(RedisConfTest, KnowsEveryDirectiveOfEachVersion) {
  const std::vector<Directive> directives = ReadDirectives();
  ASSERT_GT(directives.size(), 200u);
  for (const Directive& directive : directives) EXPECT_EQ(ErrorOf(directive.line), "") << directive.line;
  for (const std::string_view version : kVersions) {
    std::string file;
    for (const Directive& directive : directives) {
      if (directive.is_known_to(version)) file += directive.line + "\n";
    }
    EXPECT_EQ(ErrorOf(file), "") << version;
  }
}

TEST(RedisConfTest, ConfigGetShowsWhatRedisShows) {
  const std::set<std::string> only_in_files = {"include", "rename-command", "user"};
  const std::string_view everything[] = {"*"};
  std::set<std::string> shown;
  for (const auto& [name, value] : MatchSettings(Config(), everything)) shown.insert(name);
  for (const Directive& directive : ReadDirectives()) {
    if (only_in_files.contains(directive.name)) continue;
    const std::string_view pattern[] = {directive.name};
    EXPECT_EQ(MatchSettings(Config(), pattern).size(), 1u) << directive.name;
    const Setting* setting = FindSetting(directive.name);
    // A setting that Redis 7.2 omits from pattern matches is omitted here too.
    EXPECT_EQ(shown.contains(directive.name), !setting->has(Setting::kHidden)) << directive.name;
  }
}

TEST(RedisConfTest, ConfigSetTakesWhatConfigGetShowsAndRewriteKeepsTheFile) {
  std::string file;
  for (const Directive& directive : ReadDirectives()) file += directive.line + "\n";
  const Config config = *ParseConfig(file);
  EXPECT_EQ(*RewriteConfigText(file, config), file);
  for (const Setting& setting : AllSettings()) {
    ConfigStore store(config);
    const std::vector<std::pair<std::string, std::string>> same = {
        {std::string(setting.name), setting.format(config)}};
    const bool is_protected = setting.has(Setting::kProtected);
    EXPECT_EQ(store.Set(same).ok(), !is_protected) << setting.name << ": " << store.Set(same).message();
    EXPECT_EQ(*store.Get(), config) << setting.name;
  }
}

TEST(RedisConfTest, RefusesWhatWouldDoHarmIfItWereIgnored) {
  const std::pair<std::string, std::string> cases[] = {
      {"user default on nopass ~* +@all -flushal", "Unknown command or category name"},
      {"rdma-port 6379", "there is no RDMA here"},
      {"loadmodule /opt/redisearch.so", "there are no modules"},
      {"search.threads 4", "there are no modules"},
      {"sentinel monitor m 10.0.0.1 6379 2", "there is no Sentinel"},
      {"rename-command FLUSHAL \"\"", "No such command in rename-command"},
      {"rename-command FLUSHALL get", "Target command name already exists"},
  };
  for (const auto& [line, reason] : cases) {
    const std::string error = ErrorOf("port 1\n" + line + "\ntimeout 1\n");
    EXPECT_NE(error.find("at line 2\n>>> '" + line + "'\n"), std::string::npos) << line << error;
    EXPECT_NE(error.find(reason), std::string::npos) << line << error;
  }
}

TEST(RedisConfTest, UnknownWordsKeepRedisError) {
  for (const char* line :
       {"maxmemroy 1gb", "foo", "rename-command a", "user", "loadmodule", "include", "include a b"}) {
    EXPECT_NE(ErrorOf(line).find("at line 1\n>>> '" + std::string(line) +
                                 "'\nBad directive or wrong number of arguments"),
              std::string::npos)
        << line << ErrorOf(line);
  }
}

// Redis's own CONFIG REWRITE adds such a line to every file.
TEST(RedisConfTest, TheDefaultUserHasThePasswordOfItsLine) {
  const std::string rights = " ~* &* +@all\n";
  const std::string hash =
      " #db6b24692506611e2549894ab528b028af27e114f74fabf2fcb2b0e740fe5a04";  // of "sesam"
  EXPECT_EQ(ParsedValue("user default on nopass" + rights, "requirepass"), "");
  EXPECT_EQ(ParsedValue("user default on" + hash + rights + "requirepass sesam\n", "requirepass"), "sesam");
  EXPECT_EQ(ParsedValue("requirepass sesam\nuser default on" + hash + rights, "requirepass"), "sesam");
  EXPECT_EQ(ParsedValue("user default on >abc sanitize-payload" + rights, "requirepass"), "abc");
  EXPECT_EQ(ParsedValue("user default on >abc allkeys allcommands\nuser bob off\n", "requirepass"), "abc");
  for (const std::string& text :
       {"user default on" + hash + rights, "requirepass x\nuser default on" + hash + rights,
        "user default on >a >sesam" + rights}) {
    const acl::Passwords passwords = ParseConfig(text)->users.at("default").passwords;
    EXPECT_TRUE(passwords.Accepts("sesam") && !passwords.Accepts("x")) << text;
  }
  EXPECT_TRUE(ParseConfig("user default on nopass ~* +@all")->users.at("default").rights.allows_all());
  EXPECT_EQ(ErrorOf("user bob on >sesam what").find("sesam"), std::string::npos);
  EXPECT_NE(ErrorOf("user bob on\nuser bob off").find("Duplicate user"), std::string::npos);
  EXPECT_NE(ErrorOf("user bob\nuser bob").find("Duplicate user"), std::string::npos);
  EXPECT_TRUE(ParseConfig("user bob off\nuser bob off")->users.contains("bob"));
  EXPECT_NE(ErrorOf("user default on nopass ~* +@all what").find("Syntax error"), std::string::npos);
}

TEST(RedisConfTest, TellsOnceWhatHasNoEffectAndNothingOfDefaults) {
  std::istringstream in;
  const auto notes = [&](const std::vector<std::string>& args) { return LoadStartup(args, in)->notes; };
  EXPECT_TRUE(
      notes({"--appendonly no", "--save 3600 1 300 100 60 10000", "--repl-diskless-sync", "no", "--hz", "10",
             "--cluster-enabled", "no", "--list-max-ziplist-size", "-2", "--maxmemory", "0"})
          .empty());
  EXPECT_EQ(notes({"--stream-idmp-maxsize", "7", "--stream-idmp-maxsize", "7"}),
            (std::vector<std::string>{
                "'stream-idmp-maxsize' has no effect: XADD does not detect repeated messages"}));
  EXPECT_EQ(notes({"--save", ""}).size(), 1u);  // warn users who want nothing on disk
  EXPECT_TRUE(notes({"--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru"}).empty());
}

TEST(RedisConfTest, ReadsTheLinesOfRedis8AndValkey) {
  EXPECT_EQ(ParsedValue("array-slice-size 512", "array-slice-size"), "512");
  EXPECT_EQ(ParsedValue("rdma-bind 10.0.0.1 10.0.0.2", "rdma-bind"), "10.0.0.1 10.0.0.2");
  EXPECT_EQ(ParsedValue("primaryauth abc", "masterauth"), "abc");
  EXPECT_EQ(ParsedValue("commandlog-slow-execution-max-len 7", "slowlog-max-len"), "7");
  EXPECT_EQ(ParsedValue("user default on >abc ~* &* alldbs +@all", "requirepass"), "abc");
  EXPECT_EQ(ErrorOf("rename-command COMMANDLOG ''"), "");
  const std::string_view patterns[] = {"array-*", "primary*"};
  EXPECT_TRUE(MatchSettings(Config(), patterns).empty());
}

TEST(RedisConfTest, ReadsFilesAsEditorsLeaveThem) {
  const std::string plain = "# my node\nport 7001\n\nrequirepass \"a b\"\nproto-max-bulk-len 1gb\n";
  const Config wanted = *ParseConfig(plain);
  const auto replaced = [&](const std::string& from, const std::string& to) {
    std::string text = plain;
    for (size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
      text.replace(at, from.size(), to);
    return text;
  };
  const std::string variants[] = {
      "\xEF\xBB\xBF" + plain,           replaced("\n", "\r\n"),     replaced(" ", "\t"),
      replaced("\n", "  \t\n"),         replaced("port", "  PORT"), replaced("1gb", "1GB"),
      plain.substr(0, plain.size() - 1)};
  for (const std::string& text : variants) {
    if (text.contains("a\tb")) continue;
    EXPECT_EQ(ErrorOf(text), "") << text;
    EXPECT_EQ(*ParseConfig(text), wanted) << text;
  }
  EXPECT_NE(ErrorOf(std::string("\xFF\xFEp\0o\0", 6)).find("Save it as UTF-8"), std::string::npos);
  EXPECT_NE(ErrorOf("port 7001 # clients").find("wrong number of arguments"), std::string::npos);
}

TEST(RedisConfTest, ACarriageReturnAloneEndsAComment) {
  const std::vector<std::string> args = {testing::TempDir() + "orrery_cr_" + std::to_string(getpid())};
  std::ofstream(args[0]) << "# my node\rrequirepass abc\r";
  std::istringstream in;
  EXPECT_EQ(LoadStartup(args, in)->config.requirepass, "abc");
  unlink(args[0].c_str());
}

TEST(RenameCommandTest, ClientsNeedTheNewName) {
  TestServer server(
      "rename-command CONFIG \"\"\nrename-command PING hello-there\nrename-command EVAL \"\"\n");
  TestClient client(server.port());
  EXPECT_EQ(client.Ask("config get port"),
            "ERR unknown command 'config', with args beginning with: 'get' 'port' ");
  EXPECT_EQ(client.Ask("ping"), "ERR unknown command 'ping', with args beginning with: ");
  EXPECT_EQ(client.Ask("Hello-There"), "PONG");
  EXPECT_EQ(client.Ask("set k v"), "OK");
}

TEST(RenameCommandTest, AFreedNameMayBeGivenAway) {
  TestServer server("rename-command PING p\nrename-command ECHO ping\n");
  TestClient client(server.port());
  EXPECT_EQ(client.Ask("ping me"), "me");
  EXPECT_EQ(client.Ask("p"), "PONG");
}

TEST(ConfigRewriteTest, ANewPasswordReplacesTheDefaultUsersLine) {
  const std::string path = testing::TempDir() + "orrery_rewrite_" + std::to_string(getpid());
  std::ofstream(path)
      << "rename-command DEBUG \"\"\nrequirepass old\nport 7001\nuser default on >old ~* &* +@all\n";
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  ConfigStore store(*ParseConfig(text.str()), path);
  const std::vector<std::pair<std::string, std::string>> change = {{"requirepass", "new"}};
  ASSERT_TRUE(store.Set(change).ok());
  ASSERT_TRUE(store.Rewrite().ok());
  text.str("");
  text << std::ifstream(path).rdbuf();
  unlink(path.c_str());
  EXPECT_EQ(text.str(), "rename-command DEBUG \"\"\nrequirepass new\nport 7001\n");
}

TEST(ConfigRewriteTest, ANewDefaultForChannelsGivesDeclaredUsersNoMoreRights) {
  const std::string text = "user bob on >pw ~* +@all\nuser eve on >pw resetchannels &news\n";
  ConfigStore store(*ParseConfig(text));
  const std::vector<std::pair<std::string, std::string>> change = {{"acl-pubsub-default", "allchannels"}};
  ASSERT_TRUE(store.Set(change).ok());
  const std::string rewritten = *RewriteConfigText(text, *store.Get());
  EXPECT_EQ(*ParseConfig(rewritten), *store.Get());
  EXPECT_NE(rewritten.find("\nuser eve on >pw resetchannels &news\n"), std::string::npos) << rewritten;
}

TEST(ConfigRewriteTest, UsersKeepWhatTheCommandLineHasGivenThem) {
  const std::string text = "acl-pubsub-default allchannels\nuser bob on >pw ~* +@all\n";
  const std::string flags = "acl-pubsub-default resetchannels\nuser default on >a >b ~* &* +@all\n";
  const Config running = *ParseConfig(text + flags);
  const Result<std::string> rewritten = RewriteConfigText(text, running);
  ASSERT_TRUE(rewritten.ok()) << rewritten.status().message();
  EXPECT_EQ(*ParseConfig(*rewritten + flags), running);
}

TEST(ConfigRewriteTest, ANewPasswordKeepsTheDefaultUsersRestrictions) {
  const std::string text = "user default on >old ~a* +@all -flushall (+get ~b)\nuser bob on >pw\n";
  ConfigStore store(*ParseConfig(text));
  const std::vector<std::pair<std::string, std::string>> change = {{"requirepass", "new"}};
  ASSERT_TRUE(store.Set(change).ok());
  const Config reread = *ParseConfig(*RewriteConfigText(text, *store.Get()));
  EXPECT_EQ(reread, *store.Get());
  EXPECT_EQ(reread.users.at("default").passwords, acl::Passwords::Only("new"));
  EXPECT_EQ(reread.users.at("default").rights, ParseConfig(text)->users.at("default").rights);
}

}  // namespace
}  // namespace orrery::server
