// Each row repeats the name of its key, so a short command can change gigabytes.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "orrery/types/consumer_group.h"
#include "orrery/types/derived_index.h"
#include "orrery/types/hash_type.h"
#include "orrery/types/list_type.h"
#include "orrery/types/set_type.h"
#include "types/test_slot.h"

namespace orrery::types {
namespace {

class WriteLimitTest : public testing::Test {
 protected:
  static constexpr size_t kLimit = 20'000;
  static constexpr int kElements = 200;

  WriteLimitTest() { slot_.set_observer(&index_); }
  static void Fill(storage::Transaction& transaction, const std::string& name) {
    SetKey set(&transaction, 0, name);
    for (int i = 0; i < kElements; ++i) set.Insert(std::to_string(i));
  }
  /// Returns whether the command was refused.
  bool RunWithLimit(const TestSlot::Command& command) {
    slot_.set_command_bytes_max(kLimit);
    bool is_overfull = false;
    slot_.Run([&](storage::Transaction& transaction) {
      command(transaction);
      is_overfull = transaction.is_overfull();
      EXPECT_EQ(transaction.status().ok(), !is_overfull);
      size_t bytes = 0;
      transaction.VisitOwn(
          "", [&](std::string_view row_key, bool, const causality::Row&) { bytes += row_key.size(); });
      EXPECT_LT(bytes, kLimit * 3 / 2);
    });
    return is_overfull;
  }

  const std::string name_ = std::string(1000, 'n');
  DerivedIndex index_;
  TestSlot slot_;
};

TEST_F(WriteLimitTest, AddingStopsAtTheLimit) {
  EXPECT_TRUE(RunWithLimit([&](storage::Transaction& transaction) { Fill(transaction, name_); }));
  EXPECT_TRUE(RunWithLimit([&](storage::Transaction& transaction) {
    ListKey(&transaction, 0, name_).Push(ListKey::End::kTail, std::vector<std::string_view>(kElements, "x"));
  }));
}

TEST_F(WriteLimitTest, FieldsGetNoDeadlinesBeyondTheLimit) {
  EXPECT_TRUE(RunWithLimit([&](storage::Transaction& transaction) {
    HashKey hash(&transaction, 0, name_);
    for (int i = 0; i < kElements; ++i) {
      hash.Put(std::to_string(i), "x");
      hash.ExpireFieldAt(std::to_string(i), transaction.now_ms() + 1000);
    }
  }));
}

TEST_F(WriteLimitTest, PendingEntriesGetNoOwnerBeyondTheLimit) {
  slot_.Run([&](storage::Transaction& transaction) {
    StreamKey stream(&transaction, 0, "s");
    stream.Create();
    ConsumerGroup group(&stream, "g");
    group.Create({});
    for (uint64_t i = 1; i <= kElements; ++i) group.AddPending({{i, 0}, "ann", 0, 1});
  });
  EXPECT_TRUE(RunWithLimit([&](storage::Transaction& transaction) {
    StreamKey stream(&transaction, 0, "s");
    ConsumerGroup group(&stream, "g");
    for (uint64_t i = 1; i <= kElements; ++i) group.UpdatePending({{i, 0}, name_, 0, 2});
    EXPECT_EQ(group.FindPending({kElements, 0}).value().consumer, "ann");
  }));
}

// Walks end early after the refusal, so they do not add up.
TEST_F(WriteLimitTest, IsNotTakenForDamage) {
  EXPECT_TRUE(RunWithLimit([&](storage::Transaction& transaction) {
    Fill(transaction, name_);
    transaction.Fail(Status::Corruption("rows are missing"));
    EXPECT_EQ(transaction.status().code(), StatusCode::kRefused);
  }));
}

TEST_F(WriteLimitTest, CopyingStopsAtTheLimit) {
  slot_.Run([](storage::Transaction& transaction) { Fill(transaction, "short"); });
  EXPECT_TRUE(RunWithLimit([&](storage::Transaction& transaction) {
    KeyView(&transaction, 0, name_).CopyElementsOf(KeyView(&transaction, 0, "short"));
  }));
}

TEST_F(WriteLimitTest, OnlyElementsThatExistCountAsRemoved) {
  slot_.Run([this](storage::Transaction& transaction) { Fill(transaction, name_); });
  const auto remove_from = [this](int first) {
    return RunWithLimit([&](storage::Transaction& transaction) {
      SetKey set(&transaction, 0, name_);
      for (int i = first; i < first + kElements; ++i) set.Erase(std::to_string(i));
    });
  };
  EXPECT_FALSE(remove_from(kElements));
  EXPECT_TRUE(remove_from(0));
}

TEST_F(WriteLimitTest, ARowCountsOnce) {
  EXPECT_FALSE(RunWithLimit([&](storage::Transaction& transaction) {
    SetKey set(&transaction, 0, name_);
    for (int i = 0; i < kElements; ++i) set.Insert("same");
  }));
}

}  // namespace
}  // namespace orrery::types
