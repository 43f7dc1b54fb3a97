#include "storage/rocks/large_entries.h"

#include <rocksdb/table.h>

#include <string>
#include <utility>

#include "orrery/base/slot.h"

namespace orrery::storage {
namespace {

constexpr size_t kLargeEntryBytes = size_t{32} << 10;
// The value has one bit for each slot.
constexpr char kSlotsProperty[] = "orrery.slots";
constexpr size_t kSlotsBytes = kSlotCount / 8;

bool IsLarge(const rocksdb::Slice& key, const rocksdb::Slice& value) {
  return key.size() + value.size() >= kLargeEntryBytes;
}

// Keys that do not begin with a slot count for some slot, too. REQUIRES: two bytes.
size_t SlotAt(const char* key) {
  return (size_t{static_cast<uint8_t>(key[0])} << 8 | static_cast<uint8_t>(key[1])) % kSlotCount;
}

class BlockPerLargeEntry final : public rocksdb::FlushBlockPolicy {
 public:
  explicit BlockPerLargeEntry(rocksdb::FlushBlockPolicy* by_size) : by_size_(by_size) {}

  // Whether the block ends before this entry. A block must not be empty.
  bool Update(const rocksdb::Slice& key, const rocksdb::Slice& value) override {
    const bool is_first = std::exchange(is_first_, false);
    return by_size_->Update(key, value) || (!is_first && IsLarge(key, value));
  }

 private:
  std::unique_ptr<rocksdb::FlushBlockPolicy> by_size_;
  bool is_first_ = true;
};

class BlockPerLargeEntryFactory final : public rocksdb::FlushBlockPolicyFactory {
 public:
  const char* Name() const override { return "orrery.BlockPerLargeEntry"; }
  rocksdb::FlushBlockPolicy* NewFlushBlockPolicy(const rocksdb::BlockBasedTableOptions& options,
                                                 const rocksdb::BlockBuilder& block) const override {
    return new BlockPerLargeEntry(by_size_.NewFlushBlockPolicy(options, block));
  }

 private:
  rocksdb::FlushBlockBySizePolicyFactory by_size_;
};

class SlotsOfLargeFile final : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return "orrery.SlotsOfLargeFile"; }
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& value,
                             rocksdb::EntryType /*type*/, rocksdb::SequenceNumber /*sequence*/,
                             uint64_t /*file_size*/) override {
    has_large_entry_ = has_large_entry_ || IsLarge(key, value);
    if (key.size() >= sizeof(SlotId)) {
      const size_t slot = SlotAt(key.data());
      slots_[slot / 8] = static_cast<char>(slots_[slot / 8] | 1 << slot % 8);
    }
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    if (has_large_entry_) (*properties)[kSlotsProperty] = slots_;
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }

 private:
  std::string slots_ = std::string(kSlotsBytes, '\0');
  bool has_large_entry_ = false;
};

class SlotsOfLargeFileFactory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return "orrery.SlotsOfLargeFiles"; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return new SlotsOfLargeFile();
  }
};

}  // namespace

std::shared_ptr<rocksdb::FlushBlockPolicyFactory> NewBlockPerLargeEntry() {
  return std::make_shared<BlockPerLargeEntryFactory>();
}

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewSlotsOfLargeFiles() {
  return std::make_shared<SlotsOfLargeFileFactory>();
}

std::function<bool(const rocksdb::TableProperties&)> FilterOfLargeFiles(std::string_view prefix) {
  if (prefix.size() < sizeof(SlotId)) return nullptr;
  return [slot = SlotAt(prefix.data())](const rocksdb::TableProperties& file) {
    const auto slots = file.user_collected_properties.find(kSlotsProperty);
    if (slots == file.user_collected_properties.end() || slots->second.size() != kSlotsBytes) return true;
    // A range deletion may begin in an earlier slot.
    return file.num_range_deletions > 0 || (slots->second[slot / 8] >> slot % 8 & 1) != 0;
  };
}

}  // namespace orrery::storage
