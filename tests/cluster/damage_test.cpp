// Damages or deletes table files of one node. The node must notice, repair the data from the other homes and
// report it. No acknowledged write may be lost.

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

#include "cluster/load.h"
#include "cluster/small_disk.h"

namespace orrery::cluster {
namespace {

constexpr size_t kVictim = 2;
constexpr int kKeysOnDisk = 1'000;

class DamageTest : public ::testing::Test {
 protected:
  explicit DamageTest(std::vector<std::string> settings = {"--appendfsync", "always"},
                      const Processes::How& how = {})
      : nodes_(3, std::move(settings), how) {}

  std::string Key(int i) const { return "kept:" + std::to_string(i); }
  // A value that LZ4 cannot compress, so that the file with the rows is the largest.
  std::string Value(int i) const {
    std::string value;
    uint64_t state = static_cast<uint64_t>(i) + 1;
    while (value.size() < 200) {
      state = state * 6364136223846793005ULL + 1442695040888963407ULL;
      value += static_cast<char>('!' + (state >> 33) % 90);
    }
    return value;
  }
  /// Writes rows and restarts the victim, which puts them into table files.
  void Fill() {
    ASSERT_TRUE(nodes_.WaitUntilServing());
    Client client = nodes_.ClientOf(*nodes_.running().begin());
    for (int i = 0; i < kKeysOnDisk; ++i) {
      // On a busy machine the outcome of a write may be unknown.
      ASSERT_TRUE(Eventually([&] { return client.Run({"SET", Key(i), Value(i)}) == "OK"; })) << Key(i);
    }
    Stop(SIGTERM);
    nodes_.Start(kVictim);
    ASSERT_TRUE(nodes_.WaitUntilServing());
  }
  void Stop(int signal) {
    nodes_.Kill(kVictim, signal);
    nodes_.Reap(kVictim);
  }

  std::filesystem::path LargestFile() const {
    std::filesystem::path largest;
    uintmax_t bytes = 0;
    for (const auto& entry : std::filesystem::directory_iterator(nodes_.dir(kVictim) + "/rows")) {
      // A compaction may delete the file meanwhile.
      std::error_code error;
      const uintmax_t size = entry.file_size(error);
      if (error || entry.path().extension() != ".sst" || size <= bytes) continue;
      bytes = size;
      largest = entry.path();
    }
    return largest;
  }
  /// Flips a byte in the middle of the largest file, or of the next one if a compaction is faster.
  void FlipByte() {
    EXPECT_TRUE(Eventually([&] { return Flip(LargestFile(), 2); }));
  }
  /// Flips a byte in each of the victim's larger table files, a third of the way in. The small ones contain
  /// the node's identity.
  void FlipBytes() {
    for (const auto& entry : std::filesystem::directory_iterator(nodes_.dir(kVictim) + "/rows")) {
      if (entry.path().extension() == ".sst" && entry.file_size() > 50'000) Flip(entry.path(), 3);
    }
  }
  static bool Flip(const std::filesystem::path& path, std::streamoff part) {
    std::fstream stream(path, std::ios::in | std::ios::out | std::ios::binary | std::ios::ate);
    const std::streamoff offset = stream.tellg() / part;
    stream.seekg(offset);
    const char byte = static_cast<char>(stream.get() ^ 0x55);
    stream.seekp(offset);
    stream.put(byte);
    return stream.flush().good();
  }

  /// Opens the victim's database, which moves its log into table files. Returns a file of the row journal.
  std::filesystem::path FlushJournal() const {
    const std::string path = nodes_.dir(kVictim) + "/rows";
    std::vector<std::string> names;
    EXPECT_TRUE(rocksdb::DB::ListColumnFamilies({}, path, &names).ok());
    std::vector<rocksdb::ColumnFamilyDescriptor> families;
    families.reserve(names.size());
    for (const std::string& name : names) families.emplace_back(name, rocksdb::ColumnFamilyOptions());
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    rocksdb::DB* opened = nullptr;
    if (!rocksdb::DB::Open(rocksdb::DBOptions(), path, families, &handles, &opened).ok()) return {};
    const std::unique_ptr<rocksdb::DB> db(opened);
    std::vector<rocksdb::LiveFileMetaData> files;
    db->GetLiveFilesMetaData(&files);
    for (rocksdb::ColumnFamilyHandle* handle : handles)
      EXPECT_TRUE(db->DestroyColumnFamilyHandle(handle).ok());
    const auto file = std::ranges::find(files, "journal", &rocksdb::LiveFileMetaData::column_family_name);
    return file == files.end() ? "" : path + "/" + file->relative_filename;
  }

  uint64_t Info(const std::string& section, const std::string& field) {
    return std::strtoull(FieldOf(nodes_.Run(kVictim, {"INFO", section}), field).c_str(), nullptr, 10);
  }
  std::string LogText() const {
    std::ifstream file(nodes_.dir(kVictim) + "/log");
    std::stringstream text;
    text << file.rdbuf();
    return text.str();
  }
  /// A read may find the damage first. The node then restarts, and takes no connection for a moment.
  void ScrubEverySecond() {
    EXPECT_TRUE(
        Eventually([&] { return nodes_.Run(kVictim, {"CONFIG", "SET", "scrub-interval", "1"}) == "OK"; }));
  }
  void ExpectRepaired() {
    EXPECT_TRUE(Eventually(
        [&] {
          const uint64_t damaged = Info("dynamo", "corrupt_slots");
          return damaged > 0 && Info("dynamo", "repaired_slots") == damaged;
        },
        60))
        << "corrupt_slots " << Info("dynamo", "corrupt_slots") << ", repaired_slots "
        << Info("dynamo", "repaired_slots");
    EXPECT_NE(LogText().find("took the damaged table file"), std::string::npos);
    ASSERT_TRUE(nodes_.WaitUntilServing());
    std::vector<std::string> keys;
    for (size_t node = 0; node < nodes_.size(); ++node) {
      Client client = nodes_.ClientOf(node);
      for (int i = 0; i < kKeysOnDisk; i += 7) {
        // An error reply says nothing about the key.
        std::string shown;
        EXPECT_TRUE(Eventually([&] { return !(shown = client.Run({"GET", Key(i)})).starts_with("-"); }))
            << shown;
        EXPECT_EQ(shown, Value(i)) << "through node " << node;
        keys.push_back(Key(i));
      }
    }
    EXPECT_TRUE(Eventually([&] { return nodes_.HaveConverged(keys); }, 60));
  }

  Processes nodes_;
};

TEST_F(DamageTest, ScrubFindsAByteThatFlippedWhileTheNodeWasDown) {
  Fill();
  Stop(SIGTERM);
  FlipByte();
  nodes_.Start(kVictim);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  Load load(nodes_);
  ScrubEverySecond();
  EXPECT_TRUE(Eventually([&] { return Info("rocksdb", "damaged_files_kept") == 1; }, 60));
  WaitForWrites(load, 200);
  load.Stop();
  ExpectRepaired();
  ExpectNothingLost(&nodes_, load);
}

TEST_F(DamageTest, ScrubFindsAByteThatFlippedWhileTheNodeRan) {
  Fill();
  Load load(nodes_);
  WaitForWrites(load, 100);
  FlipByte();
  ScrubEverySecond();
  EXPECT_TRUE(Eventually([&] { return Info("rocksdb", "damaged_files_kept") == 1; }, 60));
  WaitForWrites(load, 200);
  load.Stop();
  ExpectRepaired();
  ExpectNothingLost(&nodes_, load);
}

TEST_F(DamageTest, MissingTableFileIsRestoredFromTheOtherNodes) {
  Fill();
  Stop(SIGKILL);
  Load load(nodes_);
  WaitForWrites(load, 100);
  std::filesystem::remove(LargestFile());
  nodes_.Start(kVictim);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  WaitForWrites(load, 200);
  load.Stop();
  ExpectRepaired();
  ExpectNothingLost(&nodes_, load);
}

TEST_F(DamageTest, UnreadableJournalIsRestoredFromTheOtherNodes) {
  Fill();
  Load load(nodes_);
  WaitForWrites(load, 300);
  Stop(SIGKILL);
  load.Stop();
  ASSERT_TRUE(Flip(FlushJournal(), 2));
  nodes_.SetOwnSettings(kVictim, {"--scrub-interval", "1"});
  nodes_.Start(kVictim);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  EXPECT_NE(LogText().find("Recent changes cannot be read"), std::string::npos);
  EXPECT_TRUE(Eventually([&] { return Info("rocksdb", "damaged_files_kept") == 1; }, 60));
  ExpectRepaired();
  ExpectNothingLost(&nodes_, load);
}

/// Nodes on which only the reads of a merge can find damage. Merges are frequent.
class DamagedMergeTest : public DamageTest {
 protected:
  DamagedMergeTest()
      : DamageTest({"--appendfsync", "always", "--scrub-interval", "0", "--anti-entropy-interval", "2000",
                    "--backlog-size", "1mb"}) {}

  /// Puts all keys into one slot, with some large sets among them.
  static std::string InSlot(const std::string& name) { return "{slot}" + name; }
  void SetAll(const std::string& prefix, int count) {
    Client client = nodes_.ClientOf(0);
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(Eventually(
          [&] { return client.Run({"SET", InSlot(prefix + std::to_string(i)), Value(i)}) == "OK"; }));
    }
  }
  void Restart(size_t node) {
    nodes_.Kill(node, SIGTERM);
    nodes_.Reap(node);
    nodes_.Start(node);
    ASSERT_TRUE(nodes_.WaitUntilServing());
  }
};

TEST_F(DamagedMergeTest, FlippedByteInTheSourceOfAMergeLosesNothing) {
  ASSERT_TRUE(nodes_.WaitUntilServing());
  Client client = nodes_.ClientOf(0);
  for (int set = 0; set < 20; ++set) {
    std::vector<std::string> add = {"SADD", InSlot("set:" + std::to_string(set))};
    for (int i = 0; i < 2'000; ++i) add.push_back(std::to_string(i));
    ASSERT_TRUE(Eventually([&] { return client.Run(add) == "2000"; }));
  }
  Restart(kVictim);
  for (int set = 0; set < 20; ++set) {
    ASSERT_TRUE(Eventually(
        [&] { return client.Run({"DEL", InSlot("set:" + std::to_string(set))}).starts_with("1"); }));
  }
  SetAll("kept:", 300);
  Restart(kVictim);
  // Another node misses more events than the backlogs hold, so it must merge, possibly with the damaged node.
  nodes_.Crash(0);
  client = nodes_.ClientOf(1);
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(Eventually([&] {
      return client.Run({"SET", InSlot("more:" + std::to_string(i)), std::string(20'000, 'x')}) == "OK";
    }));
  }
  FlipBytes();
  nodes_.Start(0);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  EXPECT_TRUE(Eventually([&] { return nodes_.HaveConverged({InSlot("kept:0")}); }, 60));
  for (size_t node = 0; node < nodes_.size(); ++node) {
    client = nodes_.ClientOf(node);
    for (int i = 0; i < 300; ++i) {
      std::string shown;
      // An error reply says nothing about the key.
      EXPECT_TRUE(Eventually([&] {
        shown = client.Run({"GET", InSlot("kept:" + std::to_string(i))});
        return shown == Value(i) || !shown.starts_with("-");
      })) << shown;
      EXPECT_EQ(shown, Value(i)) << "through node " << node;
    }
  }
}

/// The victim founds a cluster alone.
class DamagedLoneNodeTest : public DamageTest {
 protected:
  DamagedLoneNodeTest() : DamageTest({}, {.started = 0}) {
    nodes_.SetOwnSettings(kVictim, {"--expected-founders", "1"});
    nodes_.Start(kVictim);
  }
};

// Regression: with a second member, the node gave up the whole file, although that member had no rows yet.
TEST_F(DamagedLoneNodeTest, ItsFirstNewcomerGetsAllRowsButThoseOfTheDamagedBlock) {
  Fill();
  Stop(SIGTERM);
  FlipByte();
  nodes_.Start(kVictim);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  nodes_.Start(0);
  ScrubEverySecond();
  ASSERT_TRUE(Eventually([&] { return Info("rocksdb", "damaged_files_kept") == 1; }, 60));
  ASSERT_TRUE(Eventually([&] { return nodes_.AllServe() && nodes_.AllSettled(); }, 180));
  Client client = nodes_.ClientOf(0);
  std::vector<std::string> keys;
  int lost = 0;
  for (int i = 0; i < kKeysOnDisk; ++i) {
    std::string shown;
    ASSERT_TRUE(Eventually([&] {
      shown = client.Run({"GET", Key(i)});
      return shown == Value(i) || shown == "(nil)";
    })) << shown;
    if (shown != Value(i)) ++lost;
    keys.push_back(Key(i));
  }
  EXPECT_TRUE(Eventually([&] { return nodes_.HaveConverged(keys); }, 60));
  EXPECT_LE(lost, 20) << "a block has 4 KB";
}

class TightDiskDamageTest : public DamageTest {
 protected:
  TightDiskDamageTest() : DamageTest({"--disk-reserve", "1mb"}, {.started = kVictim}) {}
};

TEST_F(TightDiskDamageTest, DamagedFilesMakeRoomForTheRepair) {
  std::filesystem::create_directories(nodes_.dir(kVictim));
  const SmallDisk disk(nodes_.dir(kVictim));
  if (!disk.mounted()) GTEST_SKIP() << "mounting a small file system requires root";
  nodes_.Start(kVictim);
  Fill();
  Stop(SIGTERM);
  FlipByte();
  disk.FillAllBut(12 << 20);
  nodes_.Start(kVictim);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  ScrubEverySecond();
  ExpectRepaired();
  EXPECT_TRUE(std::filesystem::is_empty(nodes_.dir(kVictim) + "/rows/damaged"));
}

TEST_F(DamageTest, NodeWithoutItsManifestSaysWhatToDo) {
  ASSERT_TRUE(nodes_.WaitUntilServing());
  ASSERT_TRUE(Eventually([&] { return nodes_.Run(0, {"SET", Key(1), Value(1)}) == "OK"; }));
  Stop(SIGTERM);
  for (const auto& entry : std::filesystem::directory_iterator(nodes_.dir(kVictim) + "/rows")) {
    if (entry.path().filename().string().starts_with("MANIFEST"))
      std::filesystem::resize_file(entry.path(), 20);
  }
  nodes_.Start(kVictim);
  EXPECT_EQ(nodes_.Reap(kVictim), 1);
  EXPECT_NE(LogText().find("Restore the directory from a checkpoint"), std::string::npos);
  EXPECT_TRUE(Eventually([&] { return nodes_.Run(0, {"GET", Key(1)}) == Value(1); }))
      << "the other nodes must keep serving";
}

}  // namespace
}  // namespace orrery::cluster
