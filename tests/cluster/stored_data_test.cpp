// Starts the current server with data directories that earlier versions have written, one for each storage
// format (tests/stored_data/make). All data must still be there.

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

struct Check {
  std::vector<std::string> command;
  std::string reply;
};

// The result of writes-1.txt and writes-2.txt.
const std::vector<Check> kChecks = {
    {{"GET", "string"}, "a value, longer"},
    {{"GET", "counter"}, "50"},
    {{"GET", "spaces and \"quotes\""}, "line\r\nbreak"},
    {{"GET", "binary"}, std::string("\x00\xff\x80", 3)},
    {{"GET", "volatile"}, "gone-in-2100"},
    {{"PEXPIRETIME", "volatile"}, "4102444800000"},
    {{"EXISTS", "padded"}, "0"},
    {{"GET", "renamed"}, std::string("\0\0\0abc", 6)},
    {{"BITCOUNT", "bits"}, "1"},
    {{"PFCOUNT", "loglog"}, "5"},
    {{"HGETALL", "hash"}, "number|10.5"},
    {{"LRANGE", "list", "0", "-1"}, "one|TWO|three"},
    {{"SCARD", "set"}, "6"},
    {{"SMISMEMBER", "set", "a", "b", "d"}, "1|0|1"},
    {{"EXPIRETIME", "set"}, "4102444800"},
    {{"ZRANGE", "zset", "0", "-1", "WITHSCORES"}, "two|2.5|one|4|last|inf"},
    {{"GEODIST", "places", "Palermo", "Catania", "km"}, "166.2742"},
    {{"GET", "cart"}, "milk"},
    {{"EXISTS", "deleted", "large"}, "0"},
    {{"DBSIZE"}, "14"},
};

// In database 3, from format 2 on.
const std::vector<Check> kStreamChecks = {
    {{"XLEN", "stream"}, "3"},
    {{"XRANGE", "stream", "-", "3"}, "1-1|first|entry|3-1|claimed|entry"},
    {{"XPENDING", "stream", "group"}, "2|1-1|3-1|ann|1|bob|1"},
    {{"XREADGROUP", "GROUP", "group", "bob", "STREAMS", "stream", "0"}, "stream|3-1|claimed|entry"},
    {{"XREADGROUP", "GROUP", "group", "ann", "NOACK", "STREAMS", "stream", ">"},
     "stream|4-1|undelivered|entry"},
    {{"XGROUP", "SETID", "stream", "group", "3-1"}, "OK"},
    {{"XLEN", "trimmed"}, "2"},
    {{"XRANGE", "trimmed", "-", "+"}, "17000-1|n|17000|17001-1|n|last"},
};

// A hash keeps the order that its release showed, also when it is written to.
void CheckOrderOfFields(Client* client, bool has_places) {
  const std::string stored =
      has_places ? "apple|6|mango|3|kiwi|4|counter|5|zebra|7" : "counter|5|apple|6|mango|3|zebra|7|kiwi|4";
  EXPECT_EQ(client->Run({"HGETALL", "ordered"}), stored);
  EXPECT_EQ(client->Run({"HSET", "ordered", "new", "8", "mango", "3"}), "1");
  EXPECT_EQ(client->Run({"HGETALL", "ordered"}), stored + "|new|8");
  EXPECT_EQ(client->Run({"HDEL", "ordered", "new"}), "1");
}

class StoredDataTest : public testing::TestWithParam<std::string> {};

TEST_P(StoredDataTest, IsReadCompletely) {
  Processes::How how;
  how.prepare = [](Processes* nodes) {
    const std::string unpack =
        "tar -xzf '" ORRERY_STORED_DATA "/" + GetParam() + "' -C '" + nodes->dir(0) + "'";
    ASSERT_EQ(std::system(unpack.c_str()), 0);
  };
  Processes nodes(1, {"--appendfsync", "always"}, how);
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(nodes.WaitUntilServing());
    Client client = nodes.ClientOf(0);
    for (const auto& [command, reply] : kChecks)
      EXPECT_EQ(client.Run(command), reply) << command[0] << ' ' << command.back();
    if (GetParam() != "format-1.tar.gz") {
      EXPECT_EQ(client.Run({"EVALSHA", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db", "0"}), "1");
      EXPECT_EQ(client.Run({"FCALL", "answer", "0"}), "42");
    }
    EXPECT_EQ(client.Run({"SELECT", "3"}), "OK");
    EXPECT_EQ(client.Run({"GET", "elsewhere"}), "another database");
    EXPECT_EQ(client.Run({"SET", "elsewhere", "another database"}), "OK");
    if (GetParam() != "format-1.tar.gz") {
      for (const auto& [command, reply] : kStreamChecks) EXPECT_EQ(client.Run(command), reply) << command[0];
      CheckOrderOfFields(&client, GetParam() != "format-2.tar.gz");
    }
    nodes.Crash(0);
    nodes.Start(0);
  }
}

std::vector<std::string> Archives() {
  std::vector<std::string> archives;
  for (const auto& entry : std::filesystem::directory_iterator(ORRERY_STORED_DATA)) {
    if (entry.path().extension() == ".gz") archives.push_back(entry.path().filename());
  }
  std::sort(archives.begin(), archives.end());
  return archives;
}

INSTANTIATE_TEST_SUITE_P(Formats, StoredDataTest, testing::ValuesIn(Archives()), [](const auto& archive) {
  return "Format" + archive.param.substr(7, archive.param.find('.') - 7);
});

}  // namespace
}  // namespace orrery::cluster
