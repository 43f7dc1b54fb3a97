// What import and export do when the cluster fails. compat/import-export tries them with real servers.

#include <gtest/gtest.h>

#include "orrery/types/dump.h"
#include "server/export/export_walk.h"
#include "server/import/importer.h"
#include "server/import/progress.h"

namespace orrery::server {
namespace {

/// Answers the first command with an error.
struct StumblingClient : BatchClient {
  Result<std::vector<std::string>> Run(const std::vector<rdb::Item>& commands) override {
    std::vector<std::string> replies;
    for (const rdb::Item& command : commands) {
      replies.push_back(sent.empty() ? "-" + error + " why\r\n" : "+OK\r\n");
      sent += command.words[1];
    }
    return replies;
  }
  void Pause(const std::string&) override { sent += " pause "; }

  std::string error, sent;
};

std::string ImportAfter(const std::string& error, types::KeyType type, const std::string& next_key) {
  StumblingClient client;
  client.error = error;
  Importer importer(&client, 0);
  const std::string dump = types::WriteDump({type, {}, {"x"}, {}});
  EXPECT_TRUE(importer.Add({rdb::Item::Kind::kCommand, 0, {"RESTORE", "a", "0", dump}, true}, false).ok());
  EXPECT_TRUE(
      importer.Add({rdb::Item::Kind::kCommand, 0, {"SADD", next_key, "y"}, next_key != "a"}, false).ok());
  if (!importer.Finish().ok()) return "failed";
  return client.sent + (importer.account().has_skipped() ? " skipped" : "");
}

TEST(ImporterTest, RepeatsOnlyWhatIsSafe) {
  using types::KeyType;
  EXPECT_EQ(ImportAfter("NOREPLICAS", KeyType::kList, "b"), "ab pause a");
  EXPECT_EQ(ImportAfter("NOREPLICAS", KeyType::kSet, "a"), "failed");
  EXPECT_EQ(ImportAfter("UNKNOWN", KeyType::kSet, "b"), "ab pause a");
  EXPECT_EQ(ImportAfter("UNKNOWN", KeyType::kList, "b"), "failed");
  EXPECT_EQ(ImportAfter("READONLY", KeyType::kSet, "b"), "failed");
  EXPECT_EQ(ImportAfter("ERR", KeyType::kSet, "b"), "ab skipped");
}

TEST(ImporterTest, EstimatesTheTimeLeft) {
  EXPECT_EQ(ProgressText(20'000'000, 80'000'000, 40), "25% of 80.0 MB, 0.5 MB/s, 0:02:00 left");
}

TEST(ExportWalkTest, RepeatsAReadAfterEachTickAndNeverFinishesWithoutIt) {
  rdb::Writer writer(rdb::ExportFormat::kRedis70);
  ExportWalk walk(1, &writer);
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
