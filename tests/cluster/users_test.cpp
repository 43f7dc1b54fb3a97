// Users on three real nodes. The table in docs/operate/security.md names these tests.

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

std::vector<std::string> WordsOfLine(const std::string& line) {
  std::istringstream in(line);
  return {std::istream_iterator<std::string>(in), {}};
}

std::string Say(Client& client, const std::string& line) {
  return client.Run(WordsOfLine(line));
}

std::string TextOfFile(const std::filesystem::path& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

class UsersTest : public testing::Test {
 protected:
  static constexpr size_t kJoiner = 3;

  void SetUp() override { ASSERT_TRUE(nodes_.WaitUntilServing()); }

  std::string At(size_t node, const std::string& line) { return nodes_.Run(node, WordsOfLine(line)); }
  void SetApp(size_t node, const std::string& rules) {
    ASSERT_EQ(At(node, "ACL SETUSER app " + rules), "OK");
  }
  Client App(size_t node) {
    Client client = nodes_.ClientOf(node);
    EXPECT_EQ(Say(client, "AUTH app sesame"), "OK");
    return client;
  }
  void CutOff(size_t node) {
    std::string cut = "DEBUG LINK DROP";
    for (const size_t other : nodes_.running()) cut += other == node ? "" : " " + At(other, "CLUSTER MYID");
    ASSERT_EQ(At(node, cut), "OK");
    ASSERT_TRUE(Eventually([&] { return FieldOf(At(node, "INFO dynamo"), "members_alive") == "1"; }));
  }
  void RestartWith(size_t node, const std::vector<std::string>& settings) {
    nodes_.Crash(node);
    nodes_.SetOwnSettings(node, settings);
    nodes_.Start(node);
  }

  Processes nodes_{4, {}, {.started = 3}};
};

TEST_F(UsersTest, WithoutAPasswordOrRightsNothingRuns) {
  SetApp(0, "on >sesame");
  Client admin = nodes_.ClientOf(0);
  ASSERT_EQ(Say(admin, "ACL SETUSER default >other"), "OK");
  for (size_t node = 0; node < 3; ++node) {
    Client outsider = nodes_.ClientOf(node), app = App(node);
    for (const char* line :
         {"GET k", "PING", "INFO", "SUBSCRIBE c", "EVAL return 0", "SYNC", "MONITOR", "DGET k", "RING STATUS",
          "CLIENT QUORUM", "ACL WHOAMI", "CONFIG GET peer-secret"}) {
      EXPECT_THAT(Say(outsider, line), StartsWith("-NOAUTH")) << line;
      EXPECT_THAT(Say(app, line), StartsWith("-NOPERM")) << line;
    }
    EXPECT_THAT(Say(outsider, "AUTH app wrong"), StartsWith("-WRONGPASS"));
    EXPECT_THAT(Say(outsider, "AUTH nobody sesame"), StartsWith("-WRONGPASS"));
  }
  EXPECT_THAT(Say(admin, "ACL LOG 2"), HasSubstr("reason|auth|context|toplevel|object|AUTH|username|app"));
  EXPECT_EQ(FieldOf(Say(admin, "INFO stats"), "acl_access_denied_cmd"), "12");
  for (const char* line : {"orrery.flush", "orrery.batch x", "orrery.export 0 0"})
    EXPECT_THAT(Say(admin, line), StartsWith("-ERR unknown command"));
}

TEST_F(UsersTest, OtherKeysAreOutOfReach) {
  SetApp(0, "on >sesame +@all ~app:* %R~shared db=0,1");
  ASSERT_EQ(At(0, "MSET secret 1 shared 2"), "OK");
  Client app = App(1);
  EXPECT_EQ(Say(app, "MGET shared app:1"), "2|(nil)");
  for (const char* line :
       {"MGET app:1 secret", "SET shared 3", "RENAME secret app:1", "DGET secret", "DPUT shared context 1",
        "WATCH secret", "ZUNIONSTORE app:1 1 secret", "XREAD STREAMS secret 0", "BLPOP app:1 secret 0",
        "SORT app:1 STORE secret", "GEORADIUS app:1 0 0 1 m STORE store ASC", "SYNC", "PSYNC ? -1",
        "SELECT 2", "MOVE app:1 2", "COPY app:1 app:2 REPLACE DB 2", "FLUSHALL", "PUBLISH news 1",
        "PSUBSCRIBE __keyspace@0__:*"})
    EXPECT_THAT(Say(app, line), StartsWith("-NOPERM")) << line;
  EXPECT_THAT(Say(app, "SORT app:1 BY s*"), StartsWith("-ERR BY option of SORT denied"));
  EXPECT_THAT(Say(app, "SORT_RO app:1 GET s*"), StartsWith("-ERR GET option of SORT denied"));
  EXPECT_THAT(Say(app, "KEYS s*t"), "secret");  // as in Redis, patterns do not hide names
}

TEST_F(UsersTest, ScriptsHaveTheRightsOfTheirClientOnEveryNode) {
  SetApp(0, "on >sesame +@all -del ~{app}:* &own db=0");
  ASSERT_EQ(At(0, "SET {app}secret 1"), "OK");  // in the slot of the declared key
  const std::string run = "return redis.call(unpack(ARGV))";
  const std::string library =
      "#!lua name=l\nredis.register_function('run', function(_, ARGV) " + run + " end)";
  ASSERT_EQ(nodes_.Run(0, {"FUNCTION", "LOAD", library}), "l");
  for (size_t node = 0; node < 3; ++node) {
    Client app = App(node);
    int scripts = 0;
    // A script that was refused once stays at its entry node for a while, so each one is new.
    const auto eval = [&](const std::string& source, const std::string& line) {
      std::vector<std::string> words = WordsOfLine("EVAL - 1 {app}:1 " + line);
      words[1] = source + " -- " + std::to_string(++scripts);
      return app.Run(words);
    };
    EXPECT_EQ(eval(run, "incr {app}:1"), std::to_string(node + 1));
    EXPECT_THAT(eval(run, "del {app}:1"), HasSubstr("has no permissions to run the 'del' command"));
    EXPECT_THAT(eval(run, "get {app}secret"), HasSubstr("No permissions to access a key"));
    EXPECT_THAT(eval(run, "get elsewhere"), HasSubstr("No permissions to access a key"));
    EXPECT_THAT(eval(run, "publish other 1"), HasSubstr("No permissions to access a channel"));
    EXPECT_THAT(eval(run, "sort {app}:2 get {app}*"), HasSubstr("GET option of SORT denied"));
    EXPECT_THAT(eval(run, "select 1"), HasSubstr("No permissions to access database"));
    EXPECT_EQ(eval("return redis.acl_check_cmd(unpack(ARGV))", "get {app}secret"), "(nil)");
    EXPECT_EQ(
        eval("redis.call('incr', KEYS[1]) redis.pcall('del', KEYS[1]) return redis.call('decr', KEYS[1])",
             ""),
        std::to_string(node + 1));
    EXPECT_THAT(Say(app, "FCALL run 1 {app}:1 get {app}secret"), HasSubstr("No permissions to access a key"));
    EXPECT_THAT(At(node, "ACL LOG 1"),
                HasSubstr("count|2|reason|key|context|lua|object|{app}secret|username|app"));
  }
}

TEST_F(UsersTest, ExecChecksAgain) {
  SetApp(0, "on >sesame +@all ~* db=0 (+@all ~one db=1)");
  Client app = App(1);
  for (const char* line : {"MULTI", "INCR a", "DECR b", "SELECT 1", "INCR one"})
    EXPECT_THAT(Say(app, line), Not(StartsWith("-")));
  ASSERT_EQ(app.Run({"EVAL", "return redis.pcall('incr', 'two')", "0"}), "QUEUED");
  SetApp(2, "-decr clearselectors (+@all ~one db=1)");
  EXPECT_THAT(Say(app, "EXEC"), AllOf(StartsWith("1|-NOPERM ACLs rules changed"),
                                      HasSubstr("|OK|1|-ERR ACL failure in script: No permissions")));
  EXPECT_EQ(At(0, "MGET a b"), "1|(nil)");
}

TEST_F(UsersTest, ClientsOnAllNodesLoseWhatTheirUserLoses) {
  SetApp(0, "on >sesame +@all ~* &kept &lost");
  Client kept = App(1), lost = App(1), blocked = App(2), monitor = App(2);
  ASSERT_EQ(Say(kept, "SUBSCRIBE kept"), "subscribe|kept|1");
  ASSERT_EQ(Say(lost, "SUBSCRIBE lost"), "subscribe|lost|1");
  ASSERT_TRUE(blocked.Send({"BLPOP", "queue", "0"}));
  ASSERT_TRUE(Eventually([&] { return FieldOf(At(2, "INFO clients"), "blocked_clients") == "1"; }));
  ASSERT_EQ(Say(monitor, "MONITOR"), "OK");
  SetApp(0, "resetchannels &kept resetkeys ~app:* -monitor");
  EXPECT_EQ(lost.Receive(), "-CONNECTION");
  EXPECT_EQ(monitor.Receive(), "-CONNECTION");
  EXPECT_THAT(blocked.Receive(), StartsWith("-NOPERM"));
  EXPECT_EQ(At(0, "PUBLISH kept 1"), "1");
  EXPECT_EQ(kept.Receive(), "message|kept|1");
  EXPECT_EQ(At(0, "ACL DELUSER app app nobody"), "1");
  EXPECT_EQ(kept.Receive(), "-CONNECTION");
  EXPECT_EQ(blocked.Receive(), "-CONNECTION");
}

TEST_F(UsersTest, InvalidationsNameOnlyReadableKeys) {
  SetApp(0, "on >sesame +@all ~app:* &*");
  Client tracker = App(1), listener = App(1);
  const std::string id = Say(listener, "CLIENT ID");
  ASSERT_THAT(Say(listener, "SUBSCRIBE __redis__:invalidate"), StartsWith("subscribe"));
  ASSERT_EQ(Say(tracker, "CLIENT TRACKING ON BCAST REDIRECT " + id), "OK");
  ASSERT_EQ(At(2, "SET {app:1}secret 1"), "OK");  // the same slot keeps the order
  ASSERT_EQ(At(2, "SET app:1 1"), "OK");
  EXPECT_EQ(listener.Receive(), "message|__redis__:invalidate|app:1");
}

TEST_F(UsersTest, NoRightComesBackAfterAPartition) {
  SetApp(0, "on >sesame +@all ~*");
  ASSERT_EQ(At(0, "ACL SETUSER guest on nopass"), "OK");
  ASSERT_EQ(At(0, "ACL SETUSER reborn on nopass +ping"), "OK");
  Client reborn = nodes_.ClientOf(2);
  ASSERT_EQ(Say(reborn, "AUTH reborn any"), "OK");
  CutOff(2);
  SetApp(0, "-get");
  ASSERT_EQ(At(1, "ACL DELUSER guest reborn"), "2");
  ASSERT_EQ(At(1, "ACL SETUSER reborn on nopass +ping"), "OK");
  SetApp(2, "-del");
  ASSERT_EQ(At(2, "ACL SETUSER guest +get"), "OK");
  ASSERT_EQ(At(2, "DEBUG LINK HEAL"), "OK");
  for (size_t node = 0; node < 3; ++node) {
    EXPECT_TRUE(Eventually([&] {
      const std::string app = At(node, "ACL GETUSER app");
      return app.contains("-get") && app.contains("-del");
    }));
    EXPECT_EQ(At(node, "ACL USERS"), "app|default|reborn");
  }
  EXPECT_EQ(reborn.Receive(), "-CONNECTION");
}

TEST_F(UsersTest, NoFileBringsARightBackAtARestartOrAJoin) {
  const std::vector<std::string> declared = {"--user app on >sesame ~* +@all", "--user guest on nopass"};
  RestartWith(2, declared);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  SetApp(2, "-get");
  nodes_.Crash(2);
  SetApp(0, "-del");
  ASSERT_EQ(At(0, "ACL SETUSER guest"), "OK");
  ASSERT_EQ(At(1, "ACL DELUSER guest"), "1");
  nodes_.SetOwnSettings(kJoiner, declared);
  for (const size_t node : {size_t{2}, kJoiner}) {
    nodes_.Start(node);
    ASSERT_TRUE(nodes_.WaitUntilServing());
    Client app = App(node);
    EXPECT_THAT(Say(app, "GET k"), StartsWith("-NOPERM"));
    EXPECT_THAT(Say(app, "DEL k"), StartsWith("-NOPERM"));
    EXPECT_THAT(At(node, "AUTH guest any"), StartsWith("-WRONGPASS"));
    EXPECT_THAT(nodes_.Log(node), HasSubstr("about user \"app\" has no effect"));
  }
}

TEST_F(UsersTest, AclLoadReplacesTheUsersOfAllNodes) {
  const std::string path = nodes_.dir(0) + "/users.acl";
  std::ofstream(path) << "# ours\r\nuser app on >sesame ~* +ping\r\n";
  RestartWith(0, {"--aclfile", path});
  ASSERT_TRUE(nodes_.WaitUntilServing());
  ASSERT_EQ(At(1, "ACL SETUSER guest"), "OK");
  ASSERT_EQ(At(0, "ACL LOAD"), "OK");
  EXPECT_EQ(At(2, "ACL USERS"), "app|default");
  SetApp(1, "+get");
  ASSERT_EQ(At(0, "ACL SAVE"), "OK");
  EXPECT_THAT(TextOfFile(path), AllOf(HasSubstr("+ping +get\n"), Not(HasSubstr("sesame"))));
  std::ofstream(path) << "user app on <sesame\n";
  EXPECT_THAT(At(0, "ACL LOAD"), AllOf(HasSubstr("users.acl:1: "), Not(HasSubstr("sesame"))));
  Client app = App(2);
  EXPECT_EQ(Say(app, "GET k"), "(nil)");
}

TEST_F(UsersTest, RequirepassIsANodesOwnUntilAclSetsAPassword) {
  Client admin = nodes_.ClientOf(0);
  ASSERT_EQ(Say(admin, "CONFIG SET requirepass own"), "OK");
  ASSERT_EQ(At(1, "ACL SETUSER default -flushall"), "OK");
  EXPECT_THAT(At(0, "PING"), StartsWith("-NOAUTH"));
  EXPECT_EQ(At(0, "AUTH own"), "OK");
  EXPECT_EQ(At(2, "PING"), "PONG");
  ASSERT_EQ(Say(admin, "ACL SETUSER default resetpass >shared"), "OK");
  EXPECT_EQ(At(2, "AUTH shared"), "OK");
  ASSERT_EQ(Say(admin, "CONFIG SET requirepass next"), "OK");
  EXPECT_THAT(At(2, "AUTH shared"), StartsWith("-WRONGPASS"));
  EXPECT_EQ(At(2, "AUTH next"), "OK");
}

TEST_F(UsersTest, ChangesAtOneNodeNeverOverwriteEachOther) {
  std::vector<Client> clients;
  for (int i = 0; i < 12; ++i) {
    clients.push_back(nodes_.ClientOf(1));
    ASSERT_EQ(Say(clients.back(), "PING"), "PONG");
  }
  for (size_t i = 0; i < clients.size(); ++i)
    clients[i].Send({"ACL", "SETUSER", "app", "~k" + std::to_string(i)});
  for (Client& client : clients) EXPECT_EQ(client.Receive(), "OK");
  EXPECT_EQ(std::ranges::count(At(2, "ACL GETUSER app"), '~'), 12);
}

TEST_F(UsersTest, PasswordsAreShownAndStoredNowhere) {
  ASSERT_EQ(At(0, "CONFIG SET slowlog-log-slower-than 0 loglevel debug"), "OK");
  Client monitor = nodes_.ClientOf(0);
  ASSERT_EQ(Say(monitor, "MONITOR"), "OK");
  for (const char* line :
       {"AUTH sesame-as-name x", "ACL SETUSER app on >sesame", "ACL SETUSER app <sesame2", "AUTH app sesame",
        "HELLO 2 AUTH app sesame3", "ACL DRYRUN app AUTH sesame", "ECHO end"})
    At(0, line);
  std::string shown = At(0, "SLOWLOG GET 100") + At(0, "INFO everything") + At(0, "ACL LIST");
  for (std::string line; !line.contains("\"end\"") && monitor.connected();) shown += line = monitor.Receive();
  EXPECT_THAT(shown,
              AllOf(HasSubstr("SETUSER|(redacted)"), HasSubstr("\"HELLO\""), Not(HasSubstr("sesame"))));
  const std::string log = nodes_.Log(0);
  EXPECT_THAT(log, HasSubstr("Access denied to an unknown user"));
  EXPECT_EQ(log.find("Access denied"), log.rfind("Access denied"));
  nodes_.Crash(0);
  std::string stored;
  for (const auto& file : std::filesystem::recursive_directory_iterator(nodes_.dir(0))) {
    if (file.is_regular_file()) stored += TextOfFile(file.path());
  }
  EXPECT_NE(stored.find("user/app"), std::string::npos);
  EXPECT_EQ(stored.find("sesame"), std::string::npos);
}

}  // namespace
}  // namespace orrery::cluster
