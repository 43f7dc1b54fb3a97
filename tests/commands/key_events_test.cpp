// Compares keyspace notifications with those of redis-server. record_transcripts.py writes the files in
// key_events/. Each is one session, with lines such as:
//
//     LPOP {t}list => l:lpop:{t}list g:del:{t}list
//
// An event is its class, its name and its key. Without the hash tags, the keys are in several slots.

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "commands/command_harness.h"
#include "orrery/types/set_type.h"

namespace orrery::commands {
namespace {

using Events = std::vector<std::string>;

// In the order of the bits of KeyEventClass.
constexpr std::string_view kClassLetters = "g$lshzxetmdn";

Events RecordedEvents(const std::string& text, storage::KeyEventClasses classes) {
  Events events;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (((classes >> kClassLetters.find(word[0])) & 1) != 0) events.push_back(word.substr(2));
  }
  return events;
}

// Across slots, only the events of one key have an order.
Events GroupedByKey(Events events) {
  std::stable_sort(events.begin(), events.end(), [](const std::string& a, const std::string& b) {
    return a.substr(a.find(':')) < b.substr(b.find(':'));
  });
  return events;
}

void ReplayKeyEvents(storage::KeyEventClasses classes, bool one_slot) {
  size_t compared = 0;
  for (const auto& entry : std::filesystem::directory_iterator(ORRERY_KEY_EVENTS)) {
    CommandHarness harness;
    std::ifstream file(entry.path());
    for (std::string line; std::getline(file, line);) {
      if (line.empty() || line.starts_with('#')) continue;
      while (!one_slot && line.contains("{t}")) line.erase(line.find("{t}"), 3);
      const size_t arrow = line.find(" =>");
      const Events expected = RecordedEvents(line.substr(arrow + 3), classes);
      const Events events = harness.KeyEventsOf([&] { harness.Run(line.substr(0, arrow)); }, classes);
      EXPECT_EQ(one_slot ? expected : GroupedByKey(expected), one_slot ? events : GroupedByKey(events))
          << line;
      compared += expected.size();
    }
  }
  EXPECT_GT(compared, 0u);
}

TEST(KeyEventsTest, OneSlotReportsWhatRedisReports) {
  ReplayKeyEvents(0xffff, true);
}

TEST(KeyEventsTest, SeveralSlotsReportEachEventOnce) {
  ReplayKeyEvents(0xffff, false);
}

// For any two classes, one of these sets has exactly one of them.
TEST(KeyEventsTest, EventsHaveTheClassesOfRedis) {
  for (const int classes : {0xaaaa, 0xcccc, 0xf0f0, 0xff00}) {
    for (const bool one_slot : {true, false})
      ReplayKeyEvents(static_cast<storage::KeyEventClasses>(classes), one_slot);
  }
}

Events EventsOfCommand(CommandHarness& harness, const std::string& command) {
  return harness.KeyEventsOf([&] { harness.Run(command); });
}

TEST(KeyEventsTest, OnlyTheRemovalOfAnExpiredKeyReportsIt) {
  CommandHarness harness;
  for (const std::string key : {"a", "b", "c", "d"}) {
    harness.Run("SET s" + key + " 1 PX 10");
    harness.Run("SADD c" + key + " x y");
    harness.Run("PEXPIRE c" + key + " 10");
  }
  harness.Advance(10);
  EXPECT_EQ(Events({"keymiss:sa", "keymiss:sa"}), EventsOfCommand(harness, "MGET sa sa"));
  EXPECT_EQ(Events({"expired:sa", "new:sa", "set:sa"}), EventsOfCommand(harness, "SET sa 1"));
  EXPECT_EQ(Events({"expired:sb", "new:sb", "incrby:sb"}), EventsOfCommand(harness, "INCR sb"));
  EXPECT_EQ(Events({"expired:sc"}), EventsOfCommand(harness, "DEL sc"));
  EXPECT_EQ(Events({"expired:ca", "new:ca", "sadd:ca"}), EventsOfCommand(harness, "SADD ca x y"));
  EXPECT_EQ(Events({"expired:cb", "new:cb", "copy_to:cb"}), EventsOfCommand(harness, "COPY ca cb"));
  EXPECT_EQ(Events(), EventsOfCommand(harness, "SREM cc x"));
  EXPECT_EQ(Events({"expired:cc", "expired:cd", "expired:sd"}),
            GroupedByKey(harness.KeyEventsOf([&] { harness.Purge(); })));
  EXPECT_EQ(Events(), harness.KeyEventsOf([&] { harness.Purge(); }));
}

TEST(KeyEventsTest, OnlyTheRemovalOfExpiredFieldsReportsThem) {
  CommandHarness harness;
  for (const std::string key : {"a", "b", "c", "d", "e", "f"})
    harness.Run("HSETEX " + key + " PX 10 FIELDS 2 x 1 y 2");
  for (const std::string key : {"a", "b", "c"}) harness.Run("HPERSIST " + key + " FIELDS 1 y");
  harness.Advance(10);
  EXPECT_EQ(Events({"hexpired:a", "hset:a"}), EventsOfCommand(harness, "HSET a x 1"));
  EXPECT_EQ(Events({"hexpired:b", "hdel:b", "del:b"}), EventsOfCommand(harness, "HDEL b y"));
  EXPECT_EQ(Events(), EventsOfCommand(harness, "HGETALL c"));
  EXPECT_EQ(Events({"hexpired:d", "del:d", "new:d", "hset:d"}), EventsOfCommand(harness, "HSET d x 1"));
  EXPECT_EQ(Events({"hexpired:e", "del:e", "new:e", "set:e"}), EventsOfCommand(harness, "SET e 1"));
  EXPECT_EQ(Events({"hexpired:c", "hexpired:f", "del:f"}),
            GroupedByKey(harness.KeyEventsOf([&] { harness.Purge(); })));
  EXPECT_EQ(Events(), harness.KeyEventsOf([&] { harness.Purge(); }));
  EXPECT_EQ(":4", harness.Run("DBSIZE"));
}

TEST(KeyEventsTest, ManyKeysKeepTheirOrder) {
  CommandHarness harness;
  std::string command = "DEL";
  Events expected;
  for (int i = 0; i < 100; ++i) {
    const std::string key = "{t}" + std::to_string(i);
    harness.Run("SET " + key + " v");
    command += " " + key;
    expected.push_back("del:" + key);
  }
  EXPECT_EQ(expected, EventsOfCommand(harness, command));
}

TEST(KeyEventsTest, EventsSurviveStaging) {
  CommandHarness harness;
  types::TestSlot& slot = harness.SlotAt(0);
  slot.set_wanted_key_events(0xffff);
  slot.Run([](storage::Transaction& transaction) {
    for (int i = 0; i < 50; ++i) {
      transaction.NextCommand();
      types::SetKey(&transaction, 0, std::to_string(i)).Insert("member");
    }
  });
  EXPECT_EQ(50u, slot.key_events().size());
}

}  // namespace
}  // namespace orrery::commands
