#include "orrery/rdb/reader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "orrery/base/numbers.h"
#include "orrery/rdb/writer.h"
#include "orrery/types/dump.h"
#include "orrery/types/rdb_codec.h"
#include "rdb/sample_files.h"
#include "types/dumps/packed_list.h"

namespace orrery::rdb {
namespace {

using namespace std::string_literals;
using Lines = std::vector<std::string>;

std::string ShowDump(const std::string& dump) {
  EXPECT_TRUE(types::DumpIsSound(dump));
  const auto value = types::ReadDump(dump);
  if (!value) return "unreadable";
  Lines parts;
  const bool is_hash = value->type == types::KeyType::kHash;
  for (size_t i = 0; i < value->elements.size(); i += is_hash ? 2 : 1)
    parts.push_back(value->elements[i] + (is_hash ? "=" + value->elements[i + 1] : ""));
  for (size_t i = 0; i < value->field_deadlines_ms.size(); ++i) {
    if (value->field_deadlines_ms[i] != 0) parts[i] += "@" + std::to_string(value->field_deadlines_ms[i]);
  }
  for (const auto& [member, score] : value->scored) parts.push_back(member + "=" + DoubleToText(score));
  for (const auto& entry : value->stream.entries) parts.push_back(entry.id.ToText());
  for (const auto& [name, group] : value->stream.groups)
    parts.push_back(name + ":" + std::to_string(group.pending.size()));
  if (value->type != types::KeyType::kList) std::sort(parts.begin(), parts.end());
  return std::string(types::TypeName(value->type)) + "(" + Joined(parts) + ")";
}

std::string MarkOf(Item::Kind kind) {
  if (kind == Item::Kind::kUnstorable) return "lost: ";
  if (kind == Item::Kind::kSkipped) return "skipped: ";
  return kind == Item::Kind::kCorrected ? "corrected: " : "";
}

Lines LinesOf(const std::string& file, ReaderOptions options = {}) {
  Reader reader(options);
  Lines lines;
  for (Item& item : ReadInSteps(&reader, file)) {
    if (item.words[0] == "RESTORE") {
      EXPECT_EQ(Joined({item.words[4], item.words[5]}), "REPLACE ABSTTL");
      item.words[3] = ShowDump(item.words[3]);
      item.words.resize(4);
    }
    if (item.kind == Item::Kind::kProperty) continue;
    lines.push_back((item.database == 0 ? "" : std::to_string(item.database) + ": ") + MarkOf(item.kind) +
                    Joined(item.words));
  }
  if (!reader.done()) lines.push_back("failed: " + reader.status().message());
  return lines;
}

std::string FileWith(const std::string& entries) {
  return "REDIS0015" + entries + "\xff" + std::string(8, '\0');
}

/// A file with a stream whose nodes hold entries with these times. Each value is its entry's place in the
/// file.
std::string FileWithStream(const std::vector<std::vector<int>>& nodes) {
  std::string entries = "\x0f\1k"s + static_cast<char>(nodes.size());
  int length = 0, last = 0;
  for (const std::vector<int>& times : nodes) {
    types::Entries items = {std::to_string(times.size()), "0", "1", "f", "0"};
    for (const int time : times) {
      items.insert(items.end(), {"2", std::to_string(time - times[0]), "0", std::to_string(length++), "4"});
      last = std::max(last, time);
    }
    std::string base;
    types::StreamId{static_cast<uint64_t>(times[0]), 0}.AppendTo(&base);
    Encoder out(&entries);
    types::PutRdbString(base, &out);
    types::PutRdbString(types::WriteListpack(items), &out);
  }
  return FileWith(entries + static_cast<char>(length) + static_cast<char>(last) + "\0\0"s);
}

std::string Packed(const types::Entries& entries) {
  const std::string listpack = types::WriteListpack(entries);
  return static_cast<char>(listpack.size()) + listpack;
}

/// What RESTORE makes of the only key in the file, which is "k".
std::string ShowAsDump(const std::string& file) {
  constexpr size_t kHeaderBytes = 9, kKeyBytes = 2, kEndBytes = 9;
  std::string value = file.substr(kHeaderBytes, file.size() - kHeaderBytes - kEndBytes);
  return ShowDump(types::SealDump(value.erase(1, kKeyBytes)));
}

Lines ExpectedOf(const std::string& server) {
  const auto at = [&](char last) { return server >= "redis-7.4" ? "@410244480000"s + last : ""; };
  Lines lines = {"SET text hello",
                 "SET number -70000",
                 "SET compressed " + std::string(30, 'a'),
                 "SET expiring v PXAT 4102444800000",
                 "RESTORE list 4102444800001 list(c 1 b -5000 a)",
                 "RESTORE integers 0 set(1 2 70000)",
                 "RESTORE small-set 0 set(a b)",
                 "RESTORE set 0 set(a b c)",
                 "RESTORE small-zset 0 zset(a=1.5 b=-inf)",
                 "RESTORE zset 0 zset(a=1.5 b=inf c=3)",
                 "RESTORE small-hash 0 hash(a=1" + at('2') + " b=x)",
                 "RESTORE hash 0 hash(a=1" + at('3') + " b=x c=y" + at('4') + ")",
                 "RESTORE stream 0 stream(2-1 3-1 group:2)",
                 "9: SET text nine"};
  if (server != "redis-6.2")
    lines.push_back(
        "FUNCTION LOAD REPLACE #!lua name=library\nredis.register_function('one', function() return 1 end)");
  if (server.starts_with("redis-8")) lines.push_back("lost: a key of the module type vectorset vectors");
  if (server == "redis-8.8") lines.push_back("lost: a key of the type array array");
  std::sort(lines.begin(), lines.end());
  return lines;
}

TEST(RdbReaderTest, ReadsTheFilesOfRealServers) {
  for (const std::string& server : kSampleServers) {
    Lines lines = LinesOf(SampleFile(server));
    // Its IDs come from the clock.
    std::erase_if(lines, [](const std::string& line) { return line.contains("newer-stream"); });
    std::sort(lines.begin(), lines.end());
    EXPECT_EQ(lines, ExpectedOf(server)) << server;
  }
}

TEST(RdbReaderTest, SaysWhereTheFileEnds) {
  const std::string file = SampleFile("redis-8.8");
  Reader reader;
  ReadInSteps(&reader, file.substr(0, file.size() - 1), 100);
  EXPECT_TRUE(!reader.done() && reader.status().ok());
  ReadInSteps(&reader, file.back() + "PING\r\n"s, 3);
  ASSERT_TRUE(reader.done());
  EXPECT_EQ(reader.rest(), "PING\r\n");
  EXPECT_EQ(reader.offset(), file.size());
}

TEST(RdbReaderTest, NeverFinishesADamagedFile) {
  const std::string file = SampleFile("redis-7.0");
  for (size_t at = 0; at < file.size(); ++at) {
    std::string damaged = file;
    damaged[at] ^= 0x10;
    Reader reader;
    ReadInSteps(&reader, damaged, file.size());
    EXPECT_FALSE(reader.done()) << at;
  }
}

TEST(RdbReaderTest, SplitsLargeValuesAndSetsTheDeadlineLast) {
  const ReaderOptions two = {.piece_elements = 2};
  EXPECT_EQ(LinesOf(FileWith("\xfd\2\0\0\0\1\1k\5\1p\1q\1r\1s\1t"s), two),
            (Lines{"RESTORE k 0 list(p q)", "RPUSH k r s", "RPUSH k t", "PEXPIREAT k 2000"}));
  EXPECT_EQ(LinesOf(FileWith("\3\1k\3\1p\xfe\1q\xff\1r\2.5"), two),
            (Lines{"RESTORE k 0 zset(p=inf q=-inf)", "ZADD k 0.5 r"}));
  EXPECT_EQ(LinesOf(FileWith("\x16\1k\2\5\1p\1q\7\1r\1s"), two),
            (Lines{"RESTORE k 0 hash(p=q@5)", "HSET k r s", "HPEXPIREAT k 7 FIELDS 1 r"}));
  EXPECT_EQ(LinesOf(FileWith("\2\1k\3\3ppp\1q\1r"), {.piece_bytes = 3}),
            (Lines{"RESTORE k 0 set(ppp)", "SADD k q r"}));
}

TEST(RdbReaderTest, TakesTheEntriesOfAStreamWhoseCountersAreWrong) {
  types::DumpValue value;
  value.type = types::KeyType::kStream;
  value.stream.entries = {{{1, 1}, "\2\1f\1v"}, {{2, 1}, "\2\1f\1v"}};
  const std::string dump = types::WriteDump(value);
  constexpr size_t kTailBytes = 9;
  const std::string nodes = dump.substr(1, dump.size() - 1 - kTailBytes - types::kDumpFooterBytes);
  // The length, the last ID, the first ID, the greatest deleted ID, the entries added, and the groups.
  for (const std::string& tail : {"\4\2\1\1\1\0\0\4\0"s, "\0\2\1\1\1\0\0\0\0"s, "\2\1\0\1\1\0\0\2\0"s,
                                  "\2\2\1\1\1\7\7\2\0"s, "\2\2\1\1\1\0\0\1\0"s}) {
    EXPECT_EQ(LinesOf(FileWith("\x13\1k" + nodes + tail)),
              (Lines{"corrected: stream counters that contradict the entries (the entries win) k",
                     "RESTORE k 0 stream(1-1 2-1)"}));
  }
  const std::string ownerless = "\1\1g\2\1\2\1" + std::string(24, '\1') + "\1\0"s;
  EXPECT_EQ(LinesOf(FileWith("\x13\1k" + nodes + "\2\2\1\1\1\0\0\2"s + ownerless)),
            Lines{"RESTORE k 0 stream(1-1 2-1 g:1)"});
}

constexpr char kSortedNote[] = "corrected: stream entries out of order (sorted) k";
constexpr char kLostNote[] = "lost: stream entries whose IDs repeat, are 0-0, or are far out of order k";

TEST(RdbReaderTest, SortsTheEntriesOfAStream) {
  for (const std::string& file :
       {FileWithStream({{1, 3, 2, 4}}), FileWithStream({{3, 4}, {1, 2}}), FileWithStream({{1, 4}, {2, 3}})}) {
    EXPECT_EQ(LinesOf(file), (Lines{kSortedNote, "RESTORE k 0 stream(1-0 2-0 3-0 4-0)"}));
    EXPECT_EQ(ShowAsDump(file), "stream(1-0 2-0 3-0 4-0)");
  }
}

// 9 waits for its place. 4 comes after 5 has left.
TEST(RdbReaderTest, SortsAStreamAcrossPiecesAndSaysWhatComesTooLate) {
  EXPECT_EQ(LinesOf(FileWithStream({{1, 9}, {3, 5}, {4, 6}}), {.piece_elements = 2}),
            (Lines{"RESTORE k 0 stream(1-0)", "XADD k 3-0 f 2", "XADD k 5-0 f 3", kSortedNote, kLostNote,
                   "XADD k 6-0 f 5", "XADD k 9-0 f 1", "XSETID k 9-0 ENTRIESADDED 6 MAXDELETEDID 0-0"}));
}

TEST(RdbReaderTest, SaysThatStreamEntriesWithoutAnIdOfTheirOwnAreLost) {
  for (const std::string& file : {FileWithStream({{1, 2, 2}}), FileWithStream({{0, 1, 2}})}) {
    EXPECT_EQ(LinesOf(file), (Lines{kLostNote, "RESTORE k 0 stream(1-0 2-0)"}));
    EXPECT_EQ(ShowAsDump(file), "unreadable");
  }
}

TEST(RdbReaderTest, KeepsTheFirstOfRepeatedMembersWhereRedisLoadsThem) {
  const std::string pairs = Packed({"p", "1", "q", "2", "p", "3"});
  const std::map<std::string, std::string> cases = {
      {"\x14\1k" + Packed({"p", "q", "p"}), "set(p q)"},
      {"\x10\1k" + pairs, "hash(p=1 q=2)"},
      {"\x11\1k" + pairs, "zset(p=1 q=2)"},
      {"\x17\1k" + Packed({"p", "1", "5", "p", "2", "6", "q", "3", "7"}), "hash(p=1@5 q=3@7)"}};
  const std::string note = "corrected: a repeated member or field (the first one counts) k";
  for (const auto& [key, value] : cases) {
    EXPECT_EQ(LinesOf(FileWith(key)), (Lines{note, "RESTORE k 0 " + value}));
    EXPECT_EQ(ShowAsDump(FileWith(key)), value);
  }
  EXPECT_EQ(LinesOf(FileWith("\4\1k\2\1p\1q\1p\1r")), (Lines{note, "RESTORE k 0 hash(p=q)"}));
  EXPECT_EQ(LinesOf(FileWith("\x12\1k\1\2" + Packed({"p", "p"}))), Lines{"RESTORE k 0 list(p p)"});
}

// RESTORE then fails, and the importer or the link names the key.
TEST(RdbReaderTest, KeepsRepeatedMembersWhereRedisRefusesThem) {
  std::string large_hash = "\4\1k\x42\1";
  for (int field = 0; field < 513; ++field) large_hash += "\1p\1q";
  const std::string ziplist_hash = "\x0d\1k\x13\x13\0\0\0\x10\0\0\0\4\0\0\xf2\2\xf3\2\xf2\2\xf4\xff"s;
  for (const std::string& key : {ziplist_hash, "\2\1k\2\1p\1p"s, "\3\1k\2\1p\xfe\1p\xfe"s, large_hash})
    EXPECT_EQ(LinesOf(FileWith(key)), Lines{"RESTORE k 0 unreadable"});
}

TEST(RdbReaderTest, NamesTheKeyThatHasMetadataOfAModule) {
  EXPECT_EQ(LinesOf(FileWith("\xf3\1name\5\1x\2\1\0\0\1k\1v\0\1l\1w"s)),
            (Lines{"skipped: what a module has attached to a key k", "SET k v", "SET l w"}));
}

TEST(RdbReaderTest, TakesADeadlineOfMinusOneForNone) {
  EXPECT_EQ(LinesOf(FileWith("\xfc" + std::string(8, '\xff') + "\0\1k\1v"s)), Lines{"SET k v"});
}

TEST(RdbReaderTest, ReadsBothLengthFieldsOfAListpackEntryOf16383Bytes) {
  const std::string text(16378, 'x');
  for (const std::string& back : {"\x7f\xff"s, "\0\xff\xff"s}) {
    const auto size = static_cast<char>(6 + back.size());  // beyond 16,384
    const std::string listpack = size + "\x40\0\0\1\0\xf0\xfa\x3f\0\0"s + text + back + "\xff";
    EXPECT_TRUE(LinesOf(FileWith("\x12\1k\1\2\x80\0\0\x40"s + size + listpack)) ==
                Lines{"RESTORE k 0 list(" + text + ")"});
  }
}

TEST(RdbReaderTest, ReadsHashTemplates) {
  const std::string values = "\x0d\x0d\0\0\0\3\0\7\1\1\1\2\1\xff"s;  // a listpack of 7, 1 and 2
  for (const std::string& key : {"\x1d\1k\1\2\1p\1q" + values, "\x1e\1k" + values,
                                 "\x1f\1k\1\2\1p\1q\xc0\1\xc0\2"s, "\x20\1k\7\xc0\1\xc0\2"s})
    EXPECT_EQ(LinesOf(FileWith("\xf2\7\2\1p\1q" + key)), Lines{"RESTORE k 0 hash(p=1 q=2)"});
}

TEST(RdbReaderTest, ExplainsWhatItDoesNotRead) {
  const std::map<std::string, std::string> cases = {
      {"REDIS0003\2\1k\0\xff"s, "corrected: an empty key (left out) k"},
      {"VALKEY080\xf3\1n\1\1\x80\0\0\x40\0"s, "failed: the file is damaged (at byte 10)"},
      {FileWith("\x50\1k\1"),
       "failed: Orrery can neither read nor skip a key of the RDB type 80 (at byte 12, in the key \"k\" in "
       "database 0)"},
      {FileWith("\x10\1k\3bad"), "failed: the file is damaged (at byte 12, in the key \"k\" in database 0)"},
      {FileWith("\0\x90"s), "failed: the file is damaged (at byte 10)"},
      {"REDIS0100", "failed: Orrery cannot read RDB version 100 (at byte 0)"},
      {"\x1f\x8b and more", "failed: unpack the file first: it is compressed with gzip (at byte 0)"},
      {"\xff\xfeR\0E\0D\0I\0"s,
       "failed: this is not an RDB file: it starts with a byte order mark, so a program has saved it as text "
       "(at byte 0)"},
      {"port 6379\n", "failed: this is not an RDB file (at byte 0)"}};
  for (const auto& [file, line] : cases) EXPECT_EQ(LinesOf(file), Lines{line});
}

TEST(ForeignTypeTest, NamesTypesButNotDamage) {
  EXPECT_EQ(types::ForeignTypeIn(types::SealDump("\x1c\1", 14)), "the type array");
  EXPECT_EQ(types::ForeignTypeIn(types::SealDump("\7\x81\x45\xe2\x52\x38\xdf\x91\x2c\3")),
            "the module type ReJSON-RL");
  EXPECT_EQ(types::ForeignTypeIn(types::SealDump("\x18\1", 14)), std::nullopt);
}

TEST(RdbWriterTest, KeepsFieldDeadlinesInEveryFormat) {
  const auto write = [](ExportFormat format) {
    EncodedKeys keys;
    keys.Add("k", {types::KeyType::kHash, {}, {"p", "1", "q", "2"}, {}, {0, 70}}, 90, format);
    Writer writer(format);
    const std::string header = writer.Take();
    writer.AddKeys(3, keys.bytes);
    return header + writer.Finish();
  };
  EXPECT_EQ(LinesOf(write(ExportFormat::kRedis70)),
            (Lines{"3: RESTORE k 90 hash(p=1 q=2)", "3: HPEXPIREAT k 70 FIELDS 1 q"}));
  for (const ExportFormat format : {ExportFormat::kRedis74, ExportFormat::kValkey9})
    EXPECT_EQ(LinesOf(write(format)), Lines{"3: RESTORE k 90 hash(p=1 q=2@70)"});
}

}  // namespace
}  // namespace orrery::rdb
