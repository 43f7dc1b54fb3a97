// What import and export do when the cluster fails. compat/import-export tries them with real servers.

#include <gtest/gtest.h>

#include <deque>
#include <sstream>

#include "importer/importer.h"
#include "importer/manifest.h"
#include "importer/progress.h"
#include "orrery/types/dump.h"
#include "server/export/export_walk.h"

namespace orrery::server {
namespace {

using namespace importer;

/// Answers the first command with an error.
struct StumblingClient : BatchClient {
  Result<std::vector<std::string>> Run(const std::vector<rdb::Item>& commands) override {
    if (commands[0].words[0] == "INFO") return std::vector{info};
    std::vector<std::string> replies;
    for (const rdb::Item& command : commands) {
      replies.push_back(sent.empty() ? "-" + error + " why\r\n" : "+OK\r\n");
      sent += command.words[0] == "CLIENT" ? "R=" + command.words[3] + " " : command.words[1];
    }
    return replies;
  }
  void Pause(const std::string&) override { sent += " pause "; }

  std::string error, info, sent;
};

std::string ImportAfter(const std::string& error, types::KeyType type, const std::string& next_key,
                        int alive = 3) {
  StumblingClient client;
  client.error = error;
  client.info = "$\r\nmembers:3\r\nmembers_alive:" + std::to_string(alive) + "\r\nreplication_factor:3\r\n";
  Importer importer(&client, 0);
  const std::string dump = types::WriteDump({type, {}, {"x"}, {}});
  const auto send = [&] {
    return importer.Add({rdb::Item::Kind::kCommand, 0, {"RESTORE", "a", "0", dump}, true}, false).ok() &&
           importer.Add({rdb::Item::Kind::kCommand, 0, {"SADD", next_key, "y"}, next_key != "a"}, false)
               .ok() &&
           importer.Finish().ok();
  };
  if (!send()) return "failed";
  if (importer.needs_another_pass() && !(importer.BeginAnotherPass().ok() && send())) return "failed";
  if (importer.account().has_skipped()) return client.sent + " skipped";
  EXPECT_EQ(importer.account().keys, next_key == "a" ? 1u : 2u);
  return client.sent;
}

TEST(ImporterTest, RepeatsOnlyWhatIsSafe) {
  using types::KeyType;
  EXPECT_EQ(ImportAfter("NOREPLICAS", KeyType::kList, "b"), "ab pause a");
  EXPECT_EQ(ImportAfter("NOREPLICAS", KeyType::kSet, "a"), "aa pause R=3 aa");
  EXPECT_EQ(ImportAfter("UNKNOWN", KeyType::kSet, "b"), "ab pause a");
  EXPECT_EQ(ImportAfter("UNKNOWN", KeyType::kList, "b"), "ab pause R=3 a");
  EXPECT_EQ(ImportAfter("UNKNOWN", KeyType::kList, "b", /*alive=*/2), "failed");
  EXPECT_EQ(ImportAfter("READONLY", KeyType::kSet, "b"), "failed");
  EXPECT_EQ(ImportAfter("ERR", KeyType::kSet, "b"), "ab skipped");
}

TEST(ImporterTest, NamesTheKeyOfASkippedSubcommand) {
  ImportAccount account;
  account.Skip("why", {rdb::Item::Kind::kCommand, 2, {"xgroup", "create", "jobs"}});
  EXPECT_EQ(account.Text(), "Keys imported: 0\nSkipped 1: why\n    \"jobs\" in database 2\n");
}

TEST(ImporterTest, EstimatesTheTimeLeft) {
  EXPECT_EQ(ProgressText(20'000'000, 80'000'000, 40), "25% of 80.0 MB, 0.5 MB/s, 0:02:00 left");
}

TEST(ManifestTest, ListsOneBaseAndThenEachIncrementOnce) {
  const auto parse = [](const std::string& last_line) {
    std::istringstream in("file log type i\nfile base type b\n" + last_line);
    return ParseManifest(in);
  };
  EXPECT_EQ(*parse("file old type h"), (std::vector<std::string>{"base", "log"}));
  EXPECT_EQ(parse("file log type i").status().message(), "line 3 repeats a file");
  EXPECT_EQ(parse("file other type b").status().message(), "line 3 names a second base file");
  EXPECT_EQ(parse(R"(file "log\x00" type i)").status().message(), "line 3 is invalid");
}

TEST(ExportWalkTest, ReadsOnlyTheDatabasesThatHaveKeys) {
  using std::string_view_literals::operator""sv;
  rdb::Writer writer(rdb::ExportFormat::kRedis70);
  ExportWalk walk(16, &writer);
  std::deque<std::string_view> found = {"$3\r\n\0\5\x20\r\n"sv, "$2\r\n\3\5\r\n"sv};
  std::vector<uint32_t> databases;
  while (const auto read = walk.Next()) {
    const std::string_view no_slots = "$1\r\n\0\r\n"sv;
    ASSERT_TRUE(walk.OnReply(*read, read->is_search ? found.at(0) : no_slots).ok());
    read->is_search ? found.pop_front() : databases.push_back(read->database);
  }
  EXPECT_EQ(databases, (std::vector<uint32_t>{0, 5, 32, 3}));
  EXPECT_TRUE(walk.done());
}

TEST(ExportWalkTest, RepeatsAReadAfterEachTickAndNeverFinishesWithoutIt) {
  rdb::Writer writer(rdb::ExportFormat::kRedis70);
  ExportWalk walk(1, &writer);
  ASSERT_TRUE(walk.OnReply(walk.Next().value(), "$1\r\n\1\r\n").ok());
  Status status = walk.OnReply(walk.Next().value(), "$3\r\n\1\1\1\r\n");
  int attempts = 0;
  for (; status.ok(); ++attempts) {
    walk.OnTick();
    status = walk.OnReply(walk.Next().value(), "-CLUSTERDOWN why\r\n");
    ASSERT_FALSE(walk.Next() || walk.done());
  }
  EXPECT_EQ(attempts, 10);
  EXPECT_EQ(status.message(), "cannot read slot 257: CLUSTERDOWN why");
}

}  // namespace
}  // namespace orrery::server
