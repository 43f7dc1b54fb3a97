// Checks that dumps round-trip and that corrupt ones are rejected. The command transcripts cover restoring
// dumps from a real Redis, including older encodings.

#include "orrery/types/dump.h"
#include "orrery/base/hash.h"

#include <gtest/gtest.h>

#include <limits>

#include "orrery/base/codec.h"
#include "orrery/types/crc64.h"
#include "orrery/types/list_position.h"
#include "types/dumps/packed_list.h"

namespace orrery::types {
namespace {

using namespace std::string_literals;

DumpValue Text(std::string text) {
  DumpValue value{KeyType::kString, std::move(text), {}, {}};
  return value;
}

void ExpectReadAsWritten(const DumpValue& value) {
  const std::string dump = WriteDump(value);
  ASSERT_TRUE(DumpIsSound(dump));
  const auto read = ReadDump(dump);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->type, value.type);
  EXPECT_EQ(read->text, value.text);
  EXPECT_EQ(read->elements, value.elements);
  ASSERT_EQ(read->scored.size(), value.scored.size());
  for (size_t i = 0; i < value.scored.size(); ++i) {
    EXPECT_EQ(read->scored[i].member, value.scored[i].member);
    EXPECT_EQ(read->scored[i].score, value.scored[i].score);
  }
}

bool Reads(const std::string& body) {
  return ReadDump(SealDump(body)).has_value();
}

/// A string of less than 64 bytes.
std::string Short(const std::string& text) {
  return static_cast<char>(text.size()) + text;
}

std::string Listpack(const std::string& entries, uint16_t count) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutU32(static_cast<uint32_t>(entries.size() + 7));
  out.PutU16(count);
  return bytes + entries + "\xff";
}

TEST(Crc64Test, HasTheCheckValueOfItsAuthor) {
  EXPECT_EQ(Crc64Jones("123456789"), 0xe9c6d914c4b8d9ca);
  EXPECT_EQ(Crc64Jones(""), 0u);
}

TEST(DumpTest, ATextHasTheBytesOfRedis) {
  // DUMP of "hello", 7 and 300 in Redis 7.0.15, without the checksums.
  EXPECT_EQ(WriteDump(Text("hello")).substr(0, 9), "\x00\x05hello\x0a\x00"s);
  EXPECT_EQ(WriteDump(Text("7")).substr(0, 5), "\x00\xc0\x07\x0a\x00"s);
  EXPECT_EQ(WriteDump(Text("300")).substr(0, 6), "\x00\xc1\x2c\x01\x0a\x00"s);
}

TEST(DumpTest, TextsAreReadAsWritten) {
  std::string pattern;
  for (int i = 0; i < 5'000; ++i) pattern.push_back(static_cast<char>(i * i >> 3));
  for (const std::string& text : {""s,
                                  "0"s,
                                  "-1"s,
                                  "007"s,
                                  "-0"s,
                                  "+1"s,
                                  "127"s,
                                  "-128"s,
                                  "128"s,
                                  "32767"s,
                                  "-32769"s,
                                  "2147483647"s,
                                  "-2147483648"s,
                                  "2147483648"s,
                                  "-9223372036854775808"s,
                                  "99999999999"s,
                                  std::string(20, 'a'),
                                  std::string(21, 'a'),
                                  std::string(63, 'b'),
                                  std::string(64, 'b'),
                                  std::string(16'383, 'c'),
                                  std::string(16'384, 'c'),
                                  std::string(1'000'000, 'd'),
                                  pattern,
                                  pattern.substr(0, 63),
                                  pattern.substr(0, 64)}) {
    ExpectReadAsWritten(Text(text));
  }
}

TEST(DumpTest, LongUniformTextsAreCompressed) {
  EXPECT_LT(WriteDump(Text(std::string(1'000'000, 'x'))).size(), 20'000u);
}

TEST(DumpTest, VeryLongTextsAreWrittenWithBreaks) {
  constexpr size_t kBytes = 3'000'001;
  std::string noise(kBytes, '\0');
  for (size_t i = 0; i < kBytes; ++i) noise[i] = static_cast<char>(Hash64(std::to_string(i)));
  const std::string half_noise = noise.substr(0, kBytes / 2) + std::string(kBytes / 2, 'x');
  for (const std::string& text : {noise, half_noise}) {
    size_t breaks = 0;
    const size_t bytes = WriteDump(Text(text), [&breaks] { ++breaks; }).size();
    EXPECT_GT(breaks, kBytes / 1024);
    EXPECT_LT(bytes, text == noise ? kBytes + 20 : kBytes * 6 / 10);
    ExpectReadAsWritten(Text(text));
  }
}

TEST(DumpTest, LongElementsCountAsManyShortOnes) {
  constexpr size_t kElements = 10, kKilobytes = 100;
  DumpValue list;
  list.type = KeyType::kList;
  list.elements.assign(kElements, std::string(kKilobytes << 10, 'x'));
  size_t calls = 0;
  const std::string dump = WriteDump(list, [&] { ++calls; });
  EXPECT_GE(std::exchange(calls, 0), kElements * kKilobytes);
  DumpBudget unlimited(SIZE_MAX, 0, [&] { ++calls; });
  EXPECT_TRUE(ReadDump(dump, &unlimited));
  EXPECT_GE(calls, kElements * kKilobytes);
}

TEST(DumpTest, CollectionsAreReadAsWritten) {
  for (const size_t n : {1u, 5u, 63u, 64u, 20'000u}) {
    DumpValue list{KeyType::kList, {}, {}, {}};
    DumpValue hash{KeyType::kHash, {}, {}, {}};
    DumpValue zset{KeyType::kZset, {}, {}, {}};
    for (size_t i = 0; i < n; ++i) {
      list.elements.push_back(std::to_string(i % 7));
      hash.elements.push_back("field " + std::to_string(i));
      hash.elements.push_back(std::string(i % 100, 'v'));
      zset.scored.push_back({std::to_string(i), static_cast<double>(i) / 3});
    }
    DumpValue set{KeyType::kSet, {}, {}, {}};
    for (size_t i = 0; i < n; ++i) set.elements.push_back(hash.elements[2 * i]);
    for (const DumpValue& value : {list, hash, zset, set}) ExpectReadAsWritten(value);
  }
}

TEST(DumpTest, ExtremeScoresAreKept) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  ExpectReadAsWritten(
      {KeyType::kZset,
       {},
       {},
       {{"a", kInfinity}, {"b", -kInfinity}, {"c", 5e-324}, {"d", 1.7976931348623157e308}, {"e", 0.1}}});
}

TEST(DumpTest, OfAChangedByteTheChecksumTells) {
  const std::string dump = WriteDump({KeyType::kSet, {}, {"a", "b", "c"}, {}});
  for (size_t i = 0; i < dump.size(); ++i) {
    std::string changed = dump;
    changed[i] = static_cast<char>(changed[i] ^ 4);
    EXPECT_FALSE(DumpIsSound(changed)) << i;
  }
  for (size_t size = 0; size < dump.size(); ++size) EXPECT_FALSE(DumpIsSound(dump.substr(0, size)));
}

TEST(DumpTest, ReadsTheVersionsOfRedisAndValkey) {
  EXPECT_TRUE(DumpIsSound(SealDump("\x00\x01x"s, 1)));
  EXPECT_TRUE(DumpIsSound(SealDump("\x00\x01x"s, kDumpVersion)));
  EXPECT_TRUE(DumpIsSound(SealDump("\x00\x01x"s, 80)));
  EXPECT_FALSE(DumpIsSound(SealDump("\x00\x01x"s, 100)));
}

TEST(DumpTest, WhatIsCutOffIsRefused) {
  for (const DumpValue& value : {Text("hello"), Text(std::string(1'000, 'x')),
                                 DumpValue{KeyType::kHash, {}, {"f", "1", "g", "word"}, {}},
                                 DumpValue{KeyType::kZset, {}, {}, {{"a", 1}, {"b", 2}}}}) {
    const std::string dump = WriteDump(value);
    const std::string body = dump.substr(0, dump.size() - 10);
    ASSERT_TRUE(Reads(body));
    for (size_t size = 0; size < body.size(); ++size) EXPECT_FALSE(Reads(body.substr(0, size))) << size;
    EXPECT_FALSE(Reads(body + "x"));
  }
}

TEST(DumpTest, WhatNoCommandMakesIsRefused) {
  EXPECT_FALSE(Reads("\x02\x00"s));                                // an empty set
  EXPECT_FALSE(Reads("\x01\x00"s));                                // an empty list
  EXPECT_FALSE(Reads("\x02\x02\x01"s + "a\x01" + "a"));            // a member twice
  EXPECT_FALSE(Reads("\x04\x02\x01"s + "f\x01v\x01" + "f\x01w"));  // a field twice
  EXPECT_FALSE(Reads("\x0f"s + Short("x")));                       // a stream
  EXPECT_FALSE(Reads("\x07"s + Short("x")));                       // a module's value
  std::string not_a_number = "\x05\x01\x01"s + "a";
  Encoder(&not_a_number).PutU64(0x7ff8000000000000);
  EXPECT_FALSE(Reads(not_a_number));
}

// Counts and lengths far beyond the input take neither memory nor time.
TEST(DumpTest, HostileLengthsAreRefused) {
  const std::string huge = "\x81\x7f\xff\xff\xff\xff\xff\xff\xff";
  for (const int form : {0, 1, 2, 3, 4, 5, 9, 10, 11, 12, 13, 14, 16, 17, 18}) {
    EXPECT_FALSE(Reads(static_cast<char>(form) + huge));
    EXPECT_FALSE(Reads(static_cast<char>(form) + "\x01"s + huge));
  }
  EXPECT_FALSE(Reads("\x00\xc3\x01"s + huge + "x"));
  EXPECT_FALSE(Reads("\x00\xc3\x05\x80\x1f\xff\xff\xff"s + "12345"));
  EXPECT_FALSE(Reads("\x00\xc3"s + huge + huge));
}

TEST(DumpTest, ReadingStopsAtTheBudget) {
  constexpr size_t kTexts = 100, kTextBytes = 10'000;
  std::vector<DumpValue> values(5);
  values[0].type = KeyType::kList;
  values[1].type = KeyType::kZset;
  values[2].type = values[3].type = values[4].type = KeyType::kStream;
  StreamValue::Group& group = values[3].stream.groups["g"];
  const std::string owner(kTextBytes, 'o');
  group.consumers[owner] = 0;
  for (uint64_t i = 1; i <= kTexts; ++i) {
    const std::string text = std::string(kTextBytes, 'x') + std::to_string(i);
    values[0].elements.push_back(text);
    values[1].scored.push_back({text, 1});
    std::string fields = "\2\1k";
    Encoder(&fields).PutBytes(text);
    values[2].stream.entries.push_back({{i, 0}, fields});
    group.pending.push_back({{i, 0}, owner, 0, 1});
    values[4].stream.groups[text];
  }
  for (const DumpValue& value : values) {
    const std::string dump = WriteDump(value);
    ASSERT_LT(dump.size(), kTexts * kTextBytes / 10);
    DumpBudget enough((kTexts + 2) * kTextBytes), short_of_it(10 * kTextBytes);
    EXPECT_TRUE(ReadDump(dump, &enough));
    EXPECT_FALSE(ReadDump(dump, &short_of_it));
    EXPECT_GT(short_of_it.bytes(), 10 * kTextBytes);
    EXPECT_LT(short_of_it.bytes(), 12 * kTextBytes);
  }
}

TEST(DumpTest, BudgetCountsTheRowsThatTheElementsBecome) {
  const auto bytes_of = [](KeyType type) {
    DumpBudget budget(SIZE_MAX, /*key_bytes=*/100);
    EXPECT_TRUE(ReadDump(WriteDump({type, {}, {"a", "bc", "d", "ef"}, {}}), &budget));
    return budget.bytes();
  };
  constexpr size_t kRowBytes = storage::kRowKeyBytesMin + 100;
  EXPECT_EQ(bytes_of(KeyType::kHash), 2 * kRowBytes + 6);
  EXPECT_EQ(bytes_of(KeyType::kSet), 4 * kRowBytes + 6);
  EXPECT_EQ(bytes_of(KeyType::kList), 4 * (kRowBytes + kListPositionBytesMin) + 6);
}

class PackedListTest : public testing::Test {
 protected:
  std::optional<Entries> ReadListpack(std::string_view bytes) { return types::ReadListpack(bytes, &budget_); }
  std::optional<Entries> ReadIntset(std::string_view bytes) { return types::ReadIntset(bytes, &budget_); }

  size_t calls_ = 0;
  DumpBudget budget_{SIZE_MAX, 0, [this] { ++calls_; }};
};

TEST_F(PackedListTest, LongListpackTakesBreaksAndKeepsItsOrder) {
  Entries entries;
  for (int i = 0; i < 300'000; ++i) entries.push_back(std::to_string(i));
  EXPECT_TRUE(ReadListpack(WriteListpack(entries)) == entries);
  EXPECT_GT(calls_, 2 * entries.size());  // also while the vector grows
}

TEST_F(PackedListTest, ListpacksAreCheckedToTheLastByte) {
  EXPECT_EQ(ReadListpack(Listpack("\x81"
                                  "a\x02\x05\x01",
                                  2)),
            (Entries{"a", "5"}));
  EXPECT_EQ(ReadListpack(Listpack("", 0)), Entries());
  EXPECT_EQ(ReadListpack(Listpack("\x05\x01", 65'535)), Entries{"5"});
  EXPECT_EQ(ReadListpack(Listpack("\xdf\xff\x02", 1)), Entries{"-1"});
  EXPECT_EQ(ReadListpack(Listpack("\x05\x01", 2)), Entries{"5"});  // wrong entry count
  EXPECT_FALSE(ReadListpack(Listpack("\x05\x02", 1)));             // wrong trailing length
  EXPECT_FALSE(ReadListpack(Listpack("\xf5\x01", 1)));             // invalid encoding
  EXPECT_FALSE(
      ReadListpack(Listpack("\x8a"
                            "a\x02",
                            1)));  // longer than the input
  EXPECT_FALSE(ReadListpack(Listpack("\x05\x01", 1) + "x"));
  EXPECT_FALSE(ReadListpack(Listpack("\x05\x01", 1).substr(0, 8)));
  EXPECT_FALSE(ReadListpack(""));
}

TEST_F(PackedListTest, IntsetsAscend) {
  const auto intset = [](uint32_t width, uint32_t count, const std::string& values) {
    std::string bytes;
    Encoder out(&bytes);
    out.PutU32(width);
    out.PutU32(count);
    return bytes + values;
  };
  EXPECT_EQ(ReadIntset(intset(2, 2, "\xff\xff\x05\x00"s)), (Entries{"-1", "5"}));
  EXPECT_EQ(ReadIntset(intset(2, 2, "\x05\x00\xff\xff"s)), (Entries{"-1", "5"}));
  EXPECT_EQ(ReadIntset(intset(2, 2, "\x05\x00\x05\x00"s)), Entries{"5"});
  EXPECT_FALSE(ReadIntset(intset(3, 1, "\x05\x00\x00"s)));
  EXPECT_FALSE(ReadIntset(intset(2, 3, "\x05\x00"s)));
  EXPECT_FALSE(ReadIntset(intset(8, 0x20000001, "12345678")));
  EXPECT_EQ(budget_.excess(), "");
  constexpr uint32_t kTooMany = (1 << 24) + 1;
  EXPECT_FALSE(ReadIntset(intset(2, kTooMany, std::string(size_t{2} * kTooMany, '\0'))));
  EXPECT_EQ(budget_.excess(), "a packed collection has more than 16777216 entries");
}

}  // namespace
}  // namespace orrery::types
