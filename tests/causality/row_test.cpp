#include "orrery/causality/row.h"

#include <gtest/gtest.h>

#include "causality/builders.h"

namespace orrery::causality {
namespace {

TEST(RowTest, EqualCellsGiveEqualBytesInAnyOrder) {
  const Cell a = Value(D(1, 1), 10, "a");
  const Cell b = Increment(D(2, 5), 3, "7");
  EXPECT_EQ(EncodeRow(MakeRow({a, b})), EncodeRow(MakeRow({b, a})));
}

TEST(RowTest, ReadsBackAndRefusesEveryTruncation) {
  Cell value = Value(D(1, 4), 10, "payload");
  value.past.Raise(D(2, 8));
  const Row row = MakeRow({value, Increment(D(2, 5), 3, "7")});
  const std::string bytes = EncodeRow(row);
  Row copy;
  ASSERT_TRUE(DecodeRow(bytes, &copy));
  EXPECT_EQ(copy, row);
  for (size_t n = 0; n < bytes.size(); ++n) EXPECT_FALSE(DecodeRow(bytes.substr(0, n), &copy)) << n;
  EXPECT_FALSE(DecodeRow(bytes + "x", &copy));
}

TEST(RowTest, PlacesReadBackAndTheFirstCounts) {
  Cell value = Value(D(1, 4), 1 << 20, "payload"), increment = Increment(D(2, 5), 3, "7");
  value.place = {1 << 20, 0};
  increment.place = {4, 300};
  const Cell expiry{CellKind::kExpiry, D(1, 4), 4, 10, "99", {}};
  const Row row = MakeRow({value, increment, expiry});
  const std::string bytes = EncodeRow(row);
  Row copy;
  ASSERT_TRUE(DecodeRow(bytes, &copy));
  EXPECT_EQ(copy, row);
  EXPECT_EQ(copy.FirstPlace(), increment.place);
  for (size_t n = 0; n < bytes.size(); ++n) EXPECT_FALSE(DecodeRow(bytes.substr(0, n), &copy)) << n;
  Place place;
  const std::string encoded = EncodeRow(MakeRow({value}));
  std::string_view payload;
  ASSERT_TRUE(ReadSoleValue(encoded, &payload, &place));
  EXPECT_EQ(payload, "payload");
  EXPECT_EQ(place, value.place);
  EXPECT_EQ(EncodeRow(MakeRow({value})).size(),
            EncodeRow(MakeRow({Value(D(1, 4), 9, "payload")})).size() + 2);
}

TEST(RowTest, RefusesAPlaceThatNoWriterGives) {
  Cell value = Value(D(1, 4), 10, "");
  value.place = {1, 0};
  std::string bytes = EncodeRow(MakeRow({value}));
  Row copy;
  bytes[bytes.size() - 4] = 10;  // the age, which now makes the time 0
  EXPECT_FALSE(DecodeRow(bytes, &copy));
  EXPECT_EQ(SoleValue(bytes), std::nullopt);
  EXPECT_FALSE(DecodeRow(EncodeRow(MakeRow({{CellKind::kExpiry, D(1, 4), 4, 10, "99", {}, {1, 0}}})), &copy));
}

// If EncodeRow reserved too little, the value would be copied again, into twice the memory.
TEST(RowTest, EncodingALargeValueReservesLittleMoreThanItsSize) {
  Cell cell = Value(D(1, 5), 9, std::string(1 << 20, 'x'));
  for (uint64_t node = 2; node < 9; ++node) cell.past.Raise(D(node, ~uint64_t{0}));
  const std::string bytes = EncodeRow(MakeRow({cell, Increment(D(2, 7), 3, "41")}));
  EXPECT_LT(bytes.capacity(), (1 << 20) + 1000u);
}

TEST(RowTest, SoleValueFindsAnOnlyValue) {
  for (const uint64_t counter : {1ULL, 200ULL, 1ULL << 40}) {
    for (const size_t length : {0, 1, 127, 128, 70'000}) {
      const std::string payload(length, 'p');
      EXPECT_EQ(SoleValue(EncodeRow(MakeRow({Value(D(1, counter), 10, payload)}))), payload);
    }
  }
}

TEST(RowTest, SoleChunkFindsOnlyAChunk) {
  Cell cell = Value(D(1, 300), 10, "bytes");
  EXPECT_EQ(SoleChunk(EncodeRow(MakeRow({cell}))), std::nullopt);
  cell.kind = CellKind::kChunk;
  EXPECT_EQ(SoleChunk(EncodeRow(MakeRow({cell}))), "bytes");
}

TEST(RowTest, SoleValuesMayHaveAPast) {
  Cell value = Value(D(1, 4), 10, "v");
  value.past.Raise(D(2, 8));
  value.past.Raise(D(3, 1ULL << 40));
  EXPECT_EQ(SoleValue(EncodeRow(MakeRow({value}))), "v");
  Cell expiry = Value(D(1, 5), 11, "1234");
  EXPECT_FALSE(SoleExpiringValue(EncodeRow(MakeRow({value, expiry}))));
  expiry.kind = CellKind::kExpiry;
  const std::string bytes = EncodeRow(MakeRow({value, expiry}));
  const ExpiringValue found = SoleExpiringValue(bytes).value_or(ExpiringValue());
  EXPECT_EQ(found.value, "v");
  EXPECT_EQ(found.deadline, "1234");
  for (size_t n = 0; n < bytes.size(); ++n) EXPECT_FALSE(SoleExpiringValue(bytes.substr(0, n))) << n;
}

TEST(RowTest, HasOtherSoleValueNeverHidesARowThatMayShowTheValue) {
  Cell value = Value(D(1, 4), 10, "job");
  EXPECT_TRUE(HasOtherSoleValue(EncodeRow(MakeRow({value})), "jot"));
  EXPECT_FALSE(HasOtherSoleValue(EncodeRow(MakeRow({value})), "job"));
  EXPECT_FALSE(HasOtherSoleValue(EncodeRow(MakeRow({value, Value(D(2, 1), 9, "older")})), "job"));
  EXPECT_FALSE(HasOtherSoleValue(EncodeRow(Row{}), "job"));
  for (const uint64_t counter : {1ULL, 128ULL, 1ULL << 40}) {
    value.past.Raise(D(2, counter));
    EXPECT_FALSE(HasOtherSoleValue(EncodeRow(MakeRow({value})), "job")) << counter;
  }
}

TEST(RowTest, SoleValueRefusesOtherRowsAndTruncations) {
  const Cell value = Value(D(1, 4), 10, "v");
  const Cell increment = Increment(D(2, 5), 3, "7");
  for (const Row& row : {Row{}, MakeRow({increment}), MakeRow({value, increment})}) {
    EXPECT_EQ(SoleValue(EncodeRow(row)), std::nullopt);
  }
  const std::string bytes = EncodeRow(MakeRow({value}));
  for (size_t n = 0; n < bytes.size(); ++n) EXPECT_EQ(SoleValue(bytes.substr(0, n)), std::nullopt) << n;
  EXPECT_EQ(SoleValue(bytes + "x"), std::nullopt);
}

TEST(RowTest, NewestValueComparesTimesThenActors) {
  const Row row = MakeRow(
      {Value(D(1, 9), 10, "old"), Value(D(2, 1), 11, "tie, lower"), Value(D(3, 1), 11, "tie, higher")});
  EXPECT_EQ(row.NewestValue()->payload, "tie, higher");
  EXPECT_EQ(MakeRow({Increment(D(1, 1), 1, "1")}).NewestValue(), nullptr);
}

TEST(RowTest, ClockCoversLiveDotsAndPasts) {
  Cell value = Value(D(1, 4), 10, "v");
  value.past.Raise(D(2, 8));
  const VersionVector clock = MakeRow({value, Increment(D(3, 5), 2, "1")}).Clock();
  EXPECT_TRUE(clock.Covers(D(1, 4)));
  EXPECT_TRUE(clock.Covers(D(2, 8)));
  EXPECT_TRUE(clock.Covers(D(3, 5)));
}

}  // namespace
}  // namespace orrery::causality
