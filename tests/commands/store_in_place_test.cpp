// Unions, intersections and differences that are stored onto one of their large sources.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "commands/command_harness.h"

namespace orrery::commands {
namespace {

class StoreInPlaceTest : public testing::Test {
 protected:
  /// A member's score is its number.
  void Fill(const std::string& command, const std::string& key, int first, int end) {
    std::string line = command + " " + key;
    for (int i = first; i < end; ++i)
      line += (command == "zadd" ? " " + std::to_string(i) : "") + " m" + std::to_string(i);
    harness_.Run("del " + key);
    harness_.Run(line);
  }
  /// The rows of the key `all` whose cells the command has written.
  size_t RowsWrittenBy(const std::string& line) {
    types::TestSlot& slot = harness_.SlotOfKey("all");
    const uint64_t before = slot.clock().Get(slot.actor());
    const auto events = harness_.KeyEventsOf([&] { reply_ = harness_.Run(line); });
    EXPECT_EQ(events, std::vector{line.substr(0, line.find(' ')) + ":all"});
    size_t written = 0;
    for (auto row = slot.store().Scan(storage::Table::kRows, ""); row->Valid(); row->Next())
      written += slot.Row(row->key().substr(storage::kSlotPrefixBytes)).cells.at(0).dot.counter > before;
    return written;
  }
  /// `sources` has the key `all`. Compares with the same command for another destination.
  void ExpectWrites(const std::string& command, const std::string& sources, size_t rows) {
    SCOPED_TRACE(command + sources);
    const std::string add = command[0] == 'z' ? "zadd" : "sadd";
    Fill(add, "all", 0, 2000);
    Fill(add, "few", 1990, 2010);
    Fill(add, "most", 10, 2100);
    const std::string reply = harness_.Run(command + " copy " + sources);
    harness_.Run("expire all 100");
    EXPECT_EQ(RowsWrittenBy(command + " all " + sources), rows);
    EXPECT_EQ(reply_, reply);
    EXPECT_EQ(harness_.Run("ttl all"), ":-1");
    EXPECT_EQ(harness_.Run("zunion 1 all withscores"), harness_.Run("zunion 1 copy withscores"));
    EXPECT_TRUE(harness_.DerivedTablesAreTrue());
  }

  CommandHarness harness_;
  std::string reply_;
};

TEST_F(StoreInPlaceTest, WritesOnlyTheMembersThatChange) {
  ExpectWrites("sunionstore", "few all", 10);
  ExpectWrites("zunionstore", "2 all few", 20);
  ExpectWrites("zunionstore", "2 all few aggregate max", 10);
}

TEST_F(StoreInPlaceTest, OnlyRemovesMembersIfNoneIsNew) {
  ExpectWrites("sdiffstore", "all few", 0);
  ExpectWrites("sinterstore", "all most", 0);
  ExpectWrites("zdiffstore", "2 all few", 0);
  ExpectWrites("zinterstore", "2 most all weights 0 1", 0);
}

// WATCH and tracking must see the command.
TEST_F(StoreInPlaceTest, WritesOneMemberIfNothingChanges) {
  for (const bool is_only_copy : {false, true}) {
    harness_.SlotOfKey("all").set_is_only_copy(is_only_copy);
    ExpectWrites("sunionstore", "all", 1);
    ExpectWrites("zunionstore", "1 all", 1);
  }
}

TEST_F(StoreInPlaceTest, WritesAllMembersIfMostOfThemChange) {
  ExpectWrites("zunionstore", "2 all few weights 0.5 1", 2010);
  ExpectWrites("sdiffstore", "most all", 100);
}

TEST_F(StoreInPlaceTest, ReplacesASetByASortedSet) {
  Fill("sadd", "all", 0, 2000);
  EXPECT_EQ(RowsWrittenBy("zunionstore all 1 all"), 2000U);
  EXPECT_EQ(harness_.Run("type all"), "+zset");
}

TEST_F(StoreInPlaceTest, RemovesAHiddenValue) {
  Fill("sadd", "all", 0, 2000);
  harness_.ApplyConcurrentSet(/*node=*/9, "all", "hidden", /*later_ms=*/-1000);
  EXPECT_EQ(harness_.Run("sunionstore all all"), ":2000");
  harness_.Run("spop all 1999");
  harness_.Run("spop all");
  EXPECT_EQ(harness_.Run("exists all"), ":0");
}

}  // namespace
}  // namespace orrery::commands
