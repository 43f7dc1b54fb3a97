// A string in chunks must answer every command as a string in one row does.

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <format>
#include <random>
#include <string>
#include <vector>

#include "commands/command_harness.h"
#include "orrery/base/hash.h"

namespace orrery::commands {
namespace {

class StringCommandDraws {
 public:
  explicit StringCommandDraws(uint64_t seed) : random_(seed) {}

  std::vector<std::string> Next() { return Below(2) == 0 ? Write() : Read(); }

 private:
  uint64_t Below(uint64_t n) { return random_() % n; }
  std::string Number(uint64_t n) { return std::to_string(Below(n)); }
  std::string Index(int64_t n) {
    return std::to_string(static_cast<int64_t>(Below(static_cast<uint64_t>(2 * n))) - n);
  }
  std::string Key() { return std::vector<std::string>{"{a}1", "{a}2", "b"}[Below(3)]; }
  std::string Field() { return Below(2) == 0 ? "i64" : "u" + std::to_string(1 + Below(63)); }
  // Runs of zeros, of ones and of other bytes.
  std::string Bytes(uint64_t runs) {
    std::string bytes;
    for (uint64_t run = Below(runs + 1); run > 0; --run)
      bytes.append(1 + Below(12), std::string{'\0', '\xff', static_cast<char>(Below(256))}[Below(3)]);
    return bytes;
  }

  std::vector<std::string> Write() {
    const std::vector<std::vector<std::string>> all = {
        {"SET", Key(), Bytes(20)},
        {"SET", Key(), Bytes(20), "PX", "7"},
        {"APPEND", Key(), Bytes(3)},
        {"APPEND", Key(), Bytes(3)},
        {"SETRANGE", Key(), Number(120), Bytes(4)},
        {"SETRANGE", Key(), Number(120), Bytes(4)},
        {"SETBIT", Key(), Number(1200), Number(2)},
        {"SETBIT", Key(), Number(300), Number(2)},
        {"BITFIELD", Key(), "SET", Field(), Number(400), Number(UINT32_MAX), "OVERFLOW", "FAIL", "INCRBY",
         Field(), Number(400), Index(1000), "GET", Field(), Number(400)},
        {"BITOP", Below(2) == 0 ? "XOR" : "AND", Key(), Key(), Key()},
        {"BITOP", "NOT", Key(), Key()},
        {"RENAME", Key(), Key()},
        {"COPY", Key(), Key(), "REPLACE"},
        {"PEXPIRE", Key(), Number(30)},
        {"DPUT", Key(), "", Bytes(20)},
        {"GETDEL", Key()},
        {Below(2) == 0 ? "INCR" : "PERSIST", Key()},
        {Below(4) == 0 ? "SADD" : "SISMEMBER", Key(), "m"},
    };
    return all[Below(all.size())];
  }

  std::vector<std::string> Read() {
    const std::vector<std::vector<std::string>> all = {
        {"MGET", "{a}1", "{a}2", "b"},
        {"STRLEN", Key()},
        {"GETRANGE", Key(), Index(150), Index(150)},
        {"GETBIT", Key(), Number(1200)},
        {"BITCOUNT", Key()},
        {"BITCOUNT", Key(), Index(1000), Index(1000), "BIT"},
        {"BITPOS", Key(), Number(2)},
        {"BITPOS", Key(), Number(2), Index(150)},
        {"BITPOS", Key(), Number(2), Index(1000), Index(1000), "BIT"},
        {"PTTL", Key()},
        {"DUMP", Key()},
        {"DGET", Key()},
        {"OBJECT", "ENCODING", Key()},
        {"SORT", "list", "BY", "nosort", "GET", "{a}*"},
    };
    return all[Below(all.size())];
  }

  std::mt19937_64 random_;
};

TEST(LargeStringsTest, RandomCommandsAnswerAsWithoutChunks) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CommandHarness plain;
    CommandHarness chunked;
    chunked.set_chunk_sizes(types::kTinyChunks);
    ASSERT_EQ(plain.Run("RPUSH list 1 2"), chunked.Run("RPUSH list 1 2"));
    StringCommandDraws draws(seed);
    for (int step = 0; step < 1000; ++step) {
      const std::vector<std::string> command = draws.Next();
      const std::vector<std::string_view> args(command.begin(), command.end());
      ASSERT_EQ(RenderReply(plain.RunArgs(args)), RenderReply(chunked.RunArgs(args)))
          << "seed " << seed << ", step " << step << ": " << testing::PrintToString(command);
      for (CommandHarness* harness : {&plain, &chunked}) {
        harness->Advance(1);
        if (step % 50 == 0) harness->Purge();
        if (step % 20 == 0) harness->SlotOfKey("b").RaiseBirthFloor();
      }
    }
    EXPECT_TRUE(chunked.DerivedTablesAreTrue());
    chunked.Run("DEL {a}1 {a}2 b");
    chunked.Purge();
    for (const char* key : {"a", "b"}) EXPECT_EQ(chunked.SlotOfKey(key).replica().row_count(), 0u);
  }
}

// The result of BITOP for one bit. others: how many of the sources after the first have it.
bool ExpectedBit(std::string_view operation, bool first, size_t others, size_t sources) {
  const size_t all = others + first;
  if (operation == "AND") return all == sources;
  if (operation == "OR") return all > 0;
  if (operation == "XOR") return all % 2 == 1;
  if (operation == "ONE") return all == 1;
  if (operation == "NOT") return !first;
  if (operation == "DIFF") return first && others == 0;
  return others > 0 && first == (operation == "ANDOR");
}

std::string ExpectedBitmap(std::string_view operation, const std::vector<std::string>& sources) {
  std::string bitmap(std::ranges::max(sources, {}, &std::string::size).size(), '\0');
  for (size_t bit = 0; bit < 8 * bitmap.size(); ++bit) {
    const auto has = [bit](const std::string& in) {
      return bit / 8 < in.size() && (in[bit / 8] >> bit % 8 & 1) != 0;
    };
    const auto others = static_cast<size_t>(std::count_if(sources.begin() + 1, sources.end(), has));
    if (ExpectedBit(operation, has(sources.front()), others, sources.size()))
      bitmap[bit / 8] = static_cast<char>(bitmap[bit / 8] | 1 << bit % 8);
  }
  return bitmap;
}

TEST(LargeStringsTest, BitOpCombinesSourcesOfAnyLengths) {
  const std::vector<std::string_view> keys = {"{a}1", "b", "{a}2", "c", "{a}3"};
  const std::vector<std::string_view> operations = {"AND", "OR",   "XOR",   "ONE",
                                                    "NOT", "DIFF", "DIFF1", "ANDOR"};
  std::mt19937 random(1);
  CommandHarness harness;
  harness.set_chunk_sizes(types::kTinyChunks);
  for (size_t round = 0; round < 160; ++round) {
    const std::string_view operation = operations[round % operations.size()];
    std::vector<std::string> sources(operation == "NOT" ? 1 : 2 + random() % 4);
    std::vector<std::string_view> command = {"BITOP", operation, "{a}1"};
    for (size_t i = 0; i < sources.size(); ++i) {
      sources[i].resize(1 + random() % 3000);
      std::ranges::generate(sources[i], [&] { return static_cast<char>(random()); });
      harness.RunArgs(std::vector<std::string_view>{"SET", keys[i], sources[i]});
      command.push_back(keys[i]);
    }
    harness.RunArgs(command);
    const std::string expected = ExpectedBitmap(operation, sources);
    harness.RunArgs(std::vector<std::string_view>{"SET", "expected", expected});
    ASSERT_EQ(harness.Run("GET {a}1"), harness.Run("GET expected")) << operation << ", round " << round;
  }
}

// These take several blocks of SparseBytes, some of them empty.
TEST(LargeStringsTest, BitOpCombinesSparseSources) {
  std::mt19937 random(1);
  for (const std::string operation : {"AND", "OR", "XOR", "ONE", "NOT", "DIFF", "DIFF1", "ANDOR"}) {
    CommandHarness harness;
    std::vector<std::string> sources(operation == "NOT" ? 1 : 3);
    std::string command = "BITOP " + operation + " k0";
    for (size_t i = 0; i < sources.size(); ++i) {
      const std::string key = "k" + std::to_string(i);
      for (const size_t near : {65'500 + 70'000 * i, size_t{65'500}, 150'000 * (i + 1)}) {
        const size_t offset = near + random() % 20;
        const std::string bytes(50, static_cast<char>(1 + random() % 255));
        sources[i].resize(std::max(sources[i].size(), offset + bytes.size()));
        sources[i].replace(offset, bytes.size(), bytes);
        harness.RunArgs(std::vector<std::string_view>{"SETRANGE", key, std::to_string(offset), bytes});
      }
      command += " " + key;
    }
    harness.Run(command);
    harness.RunArgs(std::vector<std::string_view>{"SET", "expected", ExpectedBitmap(operation, sources)});
    EXPECT_TRUE(harness.Run("GET k0") == harness.Run("GET expected")) << operation;
  }
}

TEST(LargeStringsTest, ZerosWithinARunTakeNoSpace) {
  CommandHarness harness;
  std::string value(1'000'000, '\0');
  for (size_t at = 0; at < value.size(); at += 20'000) value[at] = 'x';
  harness.RunArgs(std::vector<std::string_view>{"SET", "k", value});
  EXPECT_EQ(harness.Run("BITCOUNT k"), ":200");
  EXPECT_LT(harness.SlotOfKey("k").Dump(storage::Table::kRows).size(), 10'000u);
}

TEST(LargeStringsTest, ASparseBitmapTakesLittleSpace) {
  CommandHarness harness;
  EXPECT_EQ(harness.Run("SETBIT k 4294967295 1"), ":0");
  EXPECT_EQ(harness.Run("SETBIT k 7 1"), ":0");
  EXPECT_EQ(harness.Run("BITOP OR k k missing k"), ":536870912");
  EXPECT_EQ(harness.Run("RENAME k other"), "+OK");
  EXPECT_EQ(harness.Run("STRLEN other"), ":536870912");
  EXPECT_EQ(harness.Run("BITCOUNT other"), ":2");
  EXPECT_EQ(harness.Run("BITPOS other 1 1"), ":4294967295");
  EXPECT_LT(harness.SlotOfKey("other").Dump(storage::Table::kRows).size(), 300u);
}

TEST(LargeStringsTest, AreHashedAndComparedInPieces) {
  for (const size_t size : {size_t{2} << 20, (size_t{2} << 20) + 5}) {
    CommandHarness harness;
    std::string value(size, '\0');
    for (const size_t at : {size_t{7}, size_t{1} << 20, size - 1}) {
      value[at] = 'x';
      harness.Run("SETRANGE k " + std::to_string(at) + " x");
    }
    const std::string digest = std::format("{:016x}", Hash64(value));
    EXPECT_EQ(harness.Run("SET k v IFDNE " + digest), harness.Run("GET missing"));
    const auto delete_if_equal = [&] {
      return harness.RunArgs(std::array<std::string_view, 4>{"DELEX", "k", "IFEQ", value});
    };
    value.back() = 'y';
    EXPECT_EQ(delete_if_equal(), ":0\r\n");
    value.back() = 'x';
    EXPECT_EQ(delete_if_equal(), ":1\r\n");
  }
}

}  // namespace
}  // namespace orrery::commands
