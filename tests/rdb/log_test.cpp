#include <gtest/gtest.h>

#include <iterator>

#include "orrery/rdb/file_reader.h"
#include "orrery/rdb/postponed_deadlines.h"
#include "orrery/rdb/slot_imports.h"
#include "rdb/sample_files.h"

namespace orrery::rdb {
namespace {

Item CommandOf(const std::string& line) {
  std::istringstream in(line);
  Item item;
  item.words.assign(std::istream_iterator<std::string>(in), {});
  return item;
}

std::string LogOf(const std::vector<std::string>& lines) {
  std::string log;
  for (const std::string& line : lines) {
    const Item item = CommandOf(line);
    log += "*" + std::to_string(item.words.size()) + "\r\n";
    for (const std::string& word : item.words)
      log += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  }
  return log;
}

std::string ShowItems(const std::vector<Item>& items) {
  std::string text;
  for (const Item& item : items) text += std::to_string(item.database) + " " + Joined(item.words) + ";";
  return text;
}

TEST(FileReaderTest, ReadsASnapshotAndALogButNoUnfinishedTransaction) {
  const std::string snapshot("REDIS0004\xfe\5\0\1k\1v\xff", 17);
  const std::string tail = LogOf({"MULTI", "INCR c"}) + "*1\r\n$4\r\nEX";
  FileReader reader;
  EXPECT_EQ(
      ShowItems(ReadInSteps(
          &reader, snapshot + "#TS:1\r\n" + LogOf({"INCR a", "multi", "SELECT 2", "INCR b", "exec"}) + tail)),
      "5 SET k v;0 INCR a;2 INCR b;");
  EXPECT_EQ(reader.unfinished_bytes(), tail.size());
}

TEST(FileReaderTest, IgnoresAnEndMarkOnlyRightAfterTheSnapshot) {
  const std::string snapshot = "REDIS0004\xff", mark(40, 'a');
  for (const std::string& between : {std::string(), mark, LogOf({"INCR a"})}) {
    FileReader reader;
    ReadInSteps(&reader, snapshot + between + mark);
    EXPECT_EQ(reader.status().ok(), between.empty());
    EXPECT_EQ(reader.unfinished_bytes() == 0, between.empty());
  }
}

TEST(FileReaderTest, IgnoresPaddingOnlyAfterASnapshotThatStartsNoLog) {
  for (const char starts_log : {'0', '1'}) {
    FileReader reader;
    const std::string snapshot = std::string("REDIS0004\xfa\10aof-base\1") + starts_log + "\xff";
    const std::string items = ShowItems(ReadInSteps(&reader, snapshot + std::string(512, '\0')));
    EXPECT_EQ(reader.status().ok(), starts_log == '0');
    EXPECT_EQ(items.ends_with("the bytes after the end of the snapshot;"), starts_log == '0') << items;
  }
}

TEST(FileReaderTest, NamesTheKeyInWhichASnapshotIsCutOff) {
  FileReader reader;
  ReadInSteps(&reader, std::string("REDIS0004\0\4name\5va", 18));
  EXPECT_TRUE(reader.is_in_snapshot());
  EXPECT_NE(reader.PlaceInSnapshot().find("name"), std::string::npos) << reader.PlaceInSnapshot();
}

TEST(FileReaderTest, DropsIdempotentProducersAndTheirDuplicates) {
  FileReader reader;
  const std::string log =
      LogOf({"XADD s IDMP p i 1-0 idmp *", "XADD s MAXLEN ~ 5 IDMP p i * f v", "XCFGSET s IDMP-MAXSIZE 5",
             "XIDMPRECORD s p i 1-0", "xadd s idmpauto p 2-0 f v", "XADD s * f v"});
  EXPECT_EQ(ShowItems(ReadInSteps(&reader, log)), "0 XADD s 1-0 idmp *;0 xadd s 2-0 f v;0 XADD s * f v;");
}

TEST(FileReaderTest, NeverTakesDamageForACommand) {
  for (const char* damage : {"FLUSHALL\r\n", "*0\r\nFLUSHALL\r\n", "*1\r\n$2\r\nPING\r\n"}) {
    FileReader reader;
    EXPECT_EQ(ShowItems(ReadInSteps(&reader, LogOf({"INCR a"}) + damage, 100)), "0 INCR a;");
    EXPECT_EQ(
        reader.status().message(),
        "the file is damaged: no valid command follows byte 21. redis-check-aof --fix cuts a log off there");
  }
}

TEST(FileReaderTest, SaysThatLineEndsWereConverted) {
  for (const char* log : {"*1\n$4\nPING\n", "*1\r$4\rPING\r", "*1\r\r\n$4\r\r\nPING\r\r\n", "#TS:1\r*1\r"}) {
    FileReader reader;
    EXPECT_EQ(ShowItems(ReadInSteps(&reader, log)), "");
    EXPECT_TRUE(reader.status().message().ends_with("copy it again in binary mode")) << log;
  }
}

/// The commands that belong to an import that never ended.
std::string UnfinishedIn(const std::string& file) {
  FileReader reader;
  std::vector<Item> items = ReadInSteps(&reader, file);
  EXPECT_TRUE(reader.status().ok() && !reader.is_in_snapshot());
  SlotImports imports;
  for (const Item& item : items) imports.Note(item);
  std::erase_if(items, [&](const Item& item) { return !imports.IsUnfinished(item); });
  return ShowItems(items);
}

// The slots of b, c and a are 3300, 7365 and 15495.
TEST(SlotImportsTest, FindsTheKeysOfAnImportUnlessTheLogFinishesIt) {
  const std::string snapshot =
      std::string("VALKEY080\xf3\3job\2\1\2\x4c\xe4\x4c\xe4\0\1a\1v\0\1b\1v\xff", 32) + std::string(8, '\0');
  EXPECT_EQ(UnfinishedIn(snapshot), "0 SET b v;");
  const std::string log = LogOf({"CLUSTER SYNCSLOTS ESTABLISH SOURCE name NAME 7 SLOTSRANGE 5 6 7000 8000",
                                 "INCR a", "XGROUP CREATE {c}s g 0", "FUNCTION c", "INCR b"});
  EXPECT_EQ(UnfinishedIn(snapshot + log), "0 SET b v;0 XGROUP CREATE {c}s g 0;0 INCR b;");
  EXPECT_EQ(UnfinishedIn(snapshot + log + LogOf({"CLUSTER SYNCSLOTS FINISH STATE SUCCESS NAME job"})),
            "0 XGROUP CREATE {c}s g 0;");
}

TEST(PostponedDeadlinesTest, AsksForEveryDeadlineWhereverItWent) {
  PostponedDeadlines deadlines;
  for (const char* line : {"SET a v PXAT 5", "RENAME a b", "MOVE b 1", "COPY b c DB 2", "DEL a b",
                           "SET pxat 5", "MSETEX 1 m pxat PXAT 5", "HSETEX h PXAT 5 FIELDS 1 f v",
                           "HSETEX i FIELDS 1 pxat 5", "RESTORE r 5 dump"}) {
    Item command = CommandOf(line);
    deadlines.Postpone(&command);
  }
  EXPECT_EQ(ShowItems(deadlines.TakeQuestions(100)),
            "0 HPEXPIRETIME h FIELDS 1 f;0 PEXPIRETIME h;0 PEXPIRETIME m;1 PEXPIRETIME b;2 PEXPIRETIME c;");
}

TEST(PostponedDeadlinesTest, MovesBackOnlyWhatItPostponed) {
  PostponedDeadlines deadlines;
  Item command = CommandOf("HPEXPIREAT h 5 GT FIELDS 1 f");
  deadlines.Postpone(&command);
  const Item question = deadlines.TakeQuestions(1).at(0);
  EXPECT_EQ(Joined(PostponedDeadlines::Correction(question, std::stoll(command.words[2])).value().words),
            "HPEXPIREAT h 5 FIELDS 1 f");
  for (const int64_t answer : {int64_t{-1}, int64_t{5}, INT64_MAX})
    EXPECT_FALSE(PostponedDeadlines::Correction(question, answer));
}

}  // namespace
}  // namespace orrery::rdb
