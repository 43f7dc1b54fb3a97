// A large command shelves the rows that it leaves behind. That must change neither its reads nor its event.

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <tuple>

#include "orrery/storage/row_key.h"
#include "orrery/types/derived_index.h"
#include "types/test_slot.h"

namespace orrery::types {
namespace {

using causality::Row;
using storage::Transaction;

/// Moves up or down through the rows of two lists, and notes all that it sees.
class Wanderer {
 public:
  Wanderer(Transaction* transaction, uint32_t seed) : transaction_(*transaction), random_(seed) {}

  std::string Wander() {
    for (int step = 0; step < 60; ++step) {
      if (Below(20) == 0) stride_ = kRows - stride_;
      at_ = (at_ + stride_) % kRows;
      Below(4) == 0 ? LookAround(Below(kRows)) : Change(RowKey(at_));
    }
    return seen_;
  }

 private:
  static constexpr size_t kRows = 40;

  static std::string Prefix(size_t row) {
    return storage::TagPrefix(0, row < kRows / 2 ? "a" : "b", storage::RowTag::kList);
  }
  static std::string RowKey(size_t row) { return Prefix(row) + static_cast<char>('A' + row); }
  size_t Below(size_t n) { return random_() % n; }
  bool See(std::string_view row_key, const Row& row) {
    seen_.append(row_key).append(causality::EncodeRow(row));
    return true;
  }

  void Change(const std::string& row_key) {
    if (Below(3) != 0) transaction_.Clear(row_key);
    if (Below(3) != 0) transaction_.AddValue(row_key, std::string(Below(30) == 0 ? 2000 : Below(20), 'v'));
  }

  void LookAround(size_t row) {
    const std::string row_key = RowKey(row);
    const size_t kind = Below(16);
    if (kind < 2) See(row_key, transaction_.Get(row_key));
    if (kind == 2) See(row_key, transaction_.GetIfAny(row_key));
    if (kind == 3) See(row_key, transaction_.Peek(row_key, /*may_be_stored=*/true));
    if (kind == 4) seen_ += transaction_.HasValue(row_key) ? "yes" : "no";
    if (kind == 5) seen_ += std::to_string(transaction_.ChangedBytes());
    if (kind == 6 && transaction_.GetBefore(row_key).empty()) transaction_.NoteAbsent(row_key);
    if (kind == 7) transaction_.RemoveScope(Prefix(row));
    if (kind == 8 || kind == 9) Change(row_key);
    if (kind == 10 || kind == 11) {
      transaction_.VisitOwn(Prefix(row), [&](std::string_view key, bool stood, const Row& now) {
        seen_ += stood ? "stood" : "new";
        See(key, now);
      });
    }
    if (kind < 12) return;
    transaction_.Scan(Prefix(row), row_key, [&](std::string_view key, const Row& found) {
      if (kind == 12) transaction_.Get(RowKey(Below(kRows)));
      return See(key, found);
    });
  }

  Transaction& transaction_;
  std::mt19937 random_;
  size_t at_ = Below(kRows);
  size_t stride_ = Below(2) == 0 ? 1 : kRows - 1;
  std::string seen_;
};

class ShelvingTypeTest : public testing::Test {
 protected:
  ShelvingTypeTest() {
    plain_.set_unshelved_rows(UINT16_MAX);
    plain_.set_observer(&index_);
    shelving_.set_observer(&index_);
  }

  DerivedIndex index_;
  TestSlot plain_, shelving_;
};

TEST_F(ShelvingTypeTest, ChangesNeitherReadsNorTheEvent) {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    const auto run = [seed](TestSlot& slot) {
      std::string seen;
      auto event = slot.Run([&](Transaction& transaction) {
        seen = Wanderer(&transaction, seed).Wander();
        if (seed % 3 == 0) transaction.NextCommand();
      });
      return std::tuple(seen, event);
    };
    ASSERT_EQ(run(plain_), run(shelving_)) << seed;
  }
}

TEST_F(ShelvingTypeTest, RowStaysWhileTheCommandHasAReferenceToIt) {
  shelving_.Run([](Transaction& transaction) {
    const std::string prefix = storage::TagPrefix(0, "key", storage::RowTag::kList);
    transaction.AddValue(prefix + "a", "first");
    const Row& first = transaction.Get(prefix + "a");
    for (const char* const later : {"b", "c", "d"}) transaction.AddValue(prefix + later, "later");
    EXPECT_EQ(first.NewestValue()->payload, "first");
  });
}

}  // namespace
}  // namespace orrery::types
