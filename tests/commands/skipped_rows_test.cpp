// The store passes a row without an error. Every command that walks a whole collection or slot must notice.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "commands/command_harness.h"
#include "orrery/commands/export_commands.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/collection_key.h"

namespace orrery::commands {
namespace {

using Lines = std::vector<std::string>;

// All keys with the hash tag {t} are in the slot that skips rows.
class SkippingNode {
 public:
  explicit SkippingNode(const Lines& fill) {
    for (const std::string& line : fill) EXPECT_NE(harness_.Run(line).front(), '-') << line;
    EXPECT_TRUE(slot().store().Commit(storage::Durability::kMemory).ok());
    for (auto cursor = slot().store().Scan(storage::Table::kRows, ""); cursor->Valid(); cursor->Next())
      rows_.emplace_back(cursor->key());
  }
  size_t rows() const { return rows_.size(); }
  void Skip(size_t row) { slot().database().SkipInWalks(storage::Table::kRows, rows_.at(row)); }
  types::TestSlot& slot() { return harness_.SlotOfKey("t"); }
  std::string Run(const std::string& line) { return harness_.Run(line); }

  // Reads all pages of the slot for an export. Returns the number of keys, or -1 after an error.
  int Export() {
    uint64_t keys = 0, order = 0;
    do {
      replication::Request request;
      request.slot = slot().slot();
      for (const std::string& arg : Lines{"orrery.export", std::to_string(order), "1"})
        request.args.Append(arg);
      const std::string reply = harness_.Execute(request);
      const auto page = ParseExportPage(reply);
      if (!page) return -1;
      keys += page->keys;
      order = page->next_order;
    } while (order != 0);
    return static_cast<int>(keys);
  }

 private:
  CommandHarness harness_;
  Lines rows_;
};

// Each command must work on a healthy store, and fail if any of the first `rows` rows is skipped.
void ExpectNoticed(const Lines& fill, size_t rows, const Lines& commands) {
  for (const std::string& command : commands) {
    EXPECT_NE(SkippingNode(fill).Run(command).front(), '-') << command;
    for (size_t row = 0; row < rows; ++row) {
      SkippingNode node(fill);
      node.Skip(row);
      EXPECT_EQ(node.Run(command).front(), '-') << command << " without row " << row;
      EXPECT_TRUE(node.slot().has_found_damage()) << command << " without row " << row;
    }
  }
}

std::string Repeated(std::string command, const std::string& prefix, const std::string& suffix,
                     size_t count) {
  for (size_t i = 0; i < count; ++i)
    command.append(" ").append(prefix).append(std::to_string(i)).append(suffix);
  return command;
}

TEST(SkippedRowsTest, CommandsOnWholeKeysNotice) {
  for (const char* fill : {"HSET {t} a 1 b 2 c 3", "SADD {t} a b c", "RPUSH {t} a b c"}) {
    SCOPED_TRACE(fill);
    ExpectNoticed(
        {fill}, 3,
        {"DUMP {t}", "COPY {t} {t}2", "COPY {t} other", "RENAME {t} {t}2", "RENAME {t} other", "MOVE {t} 1"});
  }
}

TEST(SkippedRowsTest, CommandsOnHashesNotice) {
  ExpectNoticed(
      {"HSET {t} a 1 b 2 c 3"}, 3,
      {"HKEYS {t}", "HVALS {t}", "HGETALL {t}", "HSCAN {t} 0", "HRANDFIELD {t} 3", "HRANDFIELD {t} -5"});
}

TEST(SkippedRowsTest, CommandsOnSetsNotice) {
  ExpectNoticed({"SADD {t} 1 2 3"}, 3,
                {"SMEMBERS {t}", "SSCAN {t} 0", "SPOP {t} 2", "SRANDMEMBER {t} 3", "SUNION {t} {t}2",
                 "SUNION {t} other", "SINTER {t} {t}", "SDIFFSTORE {t}2 {t} {t}3", "ZUNION 1 {t}", "SORT {t}",
                 "SORT {t} STORE other", "SORT {t} BY nosort"});
  ExpectNoticed({"SADD {t} 1"}, 1, {"SRANDMEMBER {t} -5", "SPOP {t}"});
}

TEST(SkippedRowsTest, CommandsOnSortedSetsNoticeOrUseTheIndex) {
  const Lines fill = {"ZADD {t} 1 a 2 b 3 c"};
  ExpectNoticed(fill, 3, {"COPY {t} {t}2", "RENAME {t} other", "ZUNION 2 {t} other"});
  for (const char* command :
       {"ZRANGE {t} 0 -1", "ZRANGEBYSCORE {t} 2 3", "ZSCAN {t} 0", "ZUNION 1 {t}", "DUMP {t}"}) {
    SkippingNode node(fill);
    node.Skip(1);
    const std::string reply = node.Run(command);
    EXPECT_TRUE(node.slot().has_found_damage() || reply == SkippingNode(fill).Run(command)) << command;
  }
}

TEST(SkippedRowsTest, CommandsOnPartsOfListsNotice) {
  ExpectNoticed({"RPUSH {t} 1 2 3 4 5"}, 3,
                {"LRANGE {t} 0 -1", "LRANGE {t} 0 2", "LPOP {t} 3", "RPOP {t} 5", "LTRIM {t} 3 -1",
                 "LPOS {t} 3", "LREM {t} -1 1", "LINSERT {t} BEFORE 3 x", "SORT {t}"});
}

TEST(SkippedRowsTest, CommandsOnWholeStreamsNotice) {
  const Lines fill = {"XADD {t} 1 f v", "XADD {t} 2 f v", "XADD {t} 3 f v", "XGROUP CREATE {t} g 0",
                      "XREADGROUP GROUP g c COUNT 2 STREAMS {t} >"};
  ExpectNoticed(fill, 3, {"XRANGE {t} - +", "XREVRANGE {t} + -"});
  ExpectNoticed(fill, SkippingNode(fill).rows(), {"DUMP {t}", "COPY {t} {t}2", "RENAME {t} other"});
}

TEST(SkippedRowsTest, CommandsOnAllKeysNotice) {
  ExpectNoticed({"SET {t}a 1", "SADD {t}b 1", "SET {t}c 1"}, 3, {"KEYS *", "SCAN 0", "FLUSHDB"});
  ExpectNoticed({"SET {t}a 1"}, 1, {"KEYS *", "FLUSHDB"});
}

TEST(SkippedRowsTest, WalksOfSeveralPagesNotice) {
  const Lines fill = {Repeated("MSET", "{t}", " v", 1100)};
  EXPECT_EQ(SkippingNode(fill).Export(), 1100);
  ExpectNoticed(fill, 1, {"KEYS *"});
  SkippingNode node(fill);
  node.Skip(500);
  EXPECT_EQ(node.Export(), -1);
}

TEST(SkippedRowsTest, SamplingEndsIfTooFewElementsAreFound) {
  SkippingNode node({Repeated("SADD {t}", "m", "", 4 * types::CollectionKey::kSampleAllMax)});
  for (size_t row = 1; row < node.rows(); ++row) node.Skip(row);
  EXPECT_EQ(node.Run("SRANDMEMBER {t} 3").front(), '-');
}

TEST(SkippedRowsTest, WalkAfterEarlierCommandsOfTheTransactionNotices) {
  SkippingNode node({"SADD {t} a b c"});
  node.Skip(1);
  node.slot().Run([](storage::Transaction& transaction) {
    const auto set = [&] { return types::CollectionKey(&transaction, 0, "{t}", types::KeyType::kSet); };
    for (int i = 0; i < 100; ++i) set().Put(std::to_string(i), "");  // enough to be staged
    transaction.NextCommand();
    set().Visit({}, [](std::string_view, const causality::Row&) { return true; });
  });
  EXPECT_TRUE(node.slot().has_found_damage());
}

// The summary says that there are elements, but the tree cannot name one.
TEST(SkippedRowsTest, PopsSurviveATreeThatIsGone) {
  for (const char* command : {"BLPOP {t} 0", "LMOVE {t} {t}2 LEFT LEFT", "BZPOPMIN {t}z 0"}) {
    SkippingNode node({"RPUSH {t} a b", "ZADD {t}z 1 a"});
    node.slot().database().NoteDamage();
    for (const auto& [key, tag] :
         {std::pair("{t}", storage::RowTag::kList), {"{t}z", storage::RowTag::kZset}}) {
      const std::string root = storage::WithSlot(node.slot().slot(), storage::TagPrefix(0, key, tag));
      node.slot().store().Put(storage::Table::kIndex, root, "\xff no node");
    }
    EXPECT_EQ(node.Run(command).front(), '-') << command;
  }
}

TEST(SkippedRowsTest, OlderVersionOfARowIsNoticed) {
  SkippingNode node({"HSET {t} a old"});
  storage::RowStore& store = node.slot().store();
  auto cursor = store.Scan(storage::Table::kRows, "");
  const std::string key(cursor->key()), old(cursor->value());
  cursor.reset();
  node.Skip(0);
  node.Run("HSET {t} a new");
  store.Put(storage::Table::kRows, key, old);
  EXPECT_EQ(node.Run("HGETALL {t}").front(), '-');
}

}  // namespace
}  // namespace orrery::commands
