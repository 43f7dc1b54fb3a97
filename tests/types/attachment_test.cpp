// How a command sees keys of other slots, whose rows are attached to its transaction.

#include <gtest/gtest.h>

#include <string>

#include "orrery/storage/row_key.h"
#include "orrery/types/set_type.h"
#include "orrery/types/string_type.h"
#include "types/test_slot.h"

namespace orrery::types {
namespace {

using storage::Transaction;

class AttachmentTest : public testing::Test {
 protected:
  AttachmentTest() {
    TestSlot other(/*node=*/2, /*slot=*/8);
    other.Run([](Transaction& transaction) {
      StringKey(&transaction, 0, "string").Set("value", Lifetime::Forever());
      for (const char* member : {"a", "b", "c"}) SetKey(&transaction, 0, "set").Insert(member);
    });
    other.Run([this](Transaction& transaction) {
      transaction.Scan({}, {}, [this](std::string_view row_key, const causality::Row& row) {
        rows_.Add(row_key, causality::EncodeRow(row));
        return true;
      });
    });
  }

  static void ExpectKeys(Transaction* transaction, bool exist) {
    EXPECT_EQ(StringKey(transaction, 0, "string").exists(), exist);
    const SetKey set(transaction, 0, "set");
    EXPECT_EQ(set.Count(), exist ? 3 : 0);
    int visited = 0;
    set.VisitMembers([&](std::string_view /*member*/) { ++visited; });
    EXPECT_EQ(visited, exist ? 3 : 0);
    EXPECT_EQ(set.Contains("b"), exist);
    EXPECT_FALSE(set.Contains("d"));
  }

  storage::EncodedRows rows_;
  TestSlot slot_;
};

TEST_F(AttachmentTest, RowsLastForOneCommandAndMakeNoEvent) {
  const auto event = slot_.Run([&](Transaction& transaction) {
    ExpectKeys(&transaction, false);
    transaction.NextCommand();
    ASSERT_TRUE(transaction.Attach(rows_));
    ExpectKeys(&transaction, true);
    transaction.NextCommand();
    ExpectKeys(&transaction, false);
  });
  EXPECT_FALSE(event);
}

TEST_F(AttachmentTest, AnEarlierFlushOfOurSlotDoesNotHideThem) {
  slot_.Run([&](Transaction& transaction) {
    transaction.RemoveScope(storage::DbPrefix(0));
    ExpectKeys(&transaction, false);
    transaction.NextCommand();
    ASSERT_TRUE(transaction.Attach(rows_));
    ExpectKeys(&transaction, true);
  });
}

TEST_F(AttachmentTest, AMalformedRowRefusesThemAll) {
  rows_.Add(storage::TagPrefix(0, "other", storage::RowTag::kString), "\x01");
  slot_.Run([&](Transaction& transaction) {
    EXPECT_FALSE(transaction.Attach(rows_));
    ExpectKeys(&transaction, false);
  });
  EXPECT_FALSE(slot_.has_found_damage());
}

}  // namespace
}  // namespace orrery::types
