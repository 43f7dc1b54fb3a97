#include "storage/rocks/large_entries.h"

#include <rocksdb/table.h>

#include <algorithm>
#include <string>
#include <utility>

#include "storage/rocks/rocks_status.h"

namespace orrery::storage {
namespace {

constexpr size_t kLargeEntryBytes = size_t{32} << 10;
// The gaps in order. Each is two bounds: the starts of the keys around it, filled up with zeros.
constexpr char kGapsProperty[] = "orrery.gaps";
constexpr size_t kBoundBytes = 16;
constexpr size_t kGapBytes = 2 * kBoundBytes;

bool IsLarge(const rocksdb::Slice& key, const rocksdb::Slice& value) {
  return key.size() + value.size() >= kLargeEntryBytes;
}

void SetBound(const rocksdb::Slice& key, std::string* bound) {
  bound->assign(ToView(key).substr(0, kBoundBytes));
  bound->resize(kBoundBytes);
}

bool IsInAGap(std::string_view prefix, std::string_view gaps) {
  prefix = prefix.substr(0, kBoundBytes);
  const auto bound = [&](size_t gap, size_t side) {
    return gaps.substr(gap * kGapBytes + side * kBoundBytes, prefix.size());
  };
  // Finds the first gap that ends after all keys with the prefix.
  const size_t count = gaps.size() / kGapBytes;
  size_t first = 0;
  for (size_t end = count; first < end;) {
    const size_t middle = first + (end - first) / 2;
    bound(middle, 1) > prefix ? end = middle : first = middle + 1;
  }
  return first < count && bound(first, 0) < prefix;
}

class BlockPerLargeEntry final : public rocksdb::FlushBlockPolicy {
 public:
  BlockPerLargeEntry(const rocksdb::BlockBasedTableOptions& options, rocksdb::FlushBlockPolicy* by_size)
      : block_bytes_(options.block_size),
        restart_interval_(options.block_restart_interval),
        by_size_(by_size) {}

  // Whether the block ends before this entry. A block must not be empty.
  bool Update(const rocksdb::Slice& key, const rocksdb::Slice& value) override {
    const bool is_first = std::exchange(is_first_, false);
    if (TryToShareLongKey(key, value)) return false;
    const bool ends = by_size_->Update(key, value) || (!is_first && IsLarge(key, value));
    if (ends || is_first) BeginBlock(key, value);
    return ends;
  }

 private:
  void BeginBlock(const rocksdb::Slice& key, const rocksdb::Slice& value) {
    long_key_.assign(key.size() >= block_bytes_ / 2 ? ToView(key) : "");
    entries_ = 1;
    own_bytes_ = value.size();
  }

  // Up to the next restart point, a key takes only the bytes in which it differs from the one before.
  bool TryToShareLongKey(const rocksdb::Slice& key, const rocksdb::Slice& value) {
    if (long_key_.empty() || ++entries_ > restart_interval_) return false;
    const size_t shared_bytes = key.difference_offset(long_key_);
    own_bytes_ += key.size() - shared_bytes + value.size();
    return shared_bytes >= block_bytes_ / 2 && own_bytes_ < block_bytes_;
  }

  const size_t block_bytes_;
  const int restart_interval_;
  std::unique_ptr<rocksdb::FlushBlockPolicy> by_size_;
  bool is_first_ = true;
  std::string long_key_;  ///< the block's first key, unless that is short
  int entries_ = 0;       ///< of such a block
  size_t own_bytes_ = 0;  ///< of these entries, without what they share with that key
};

class BlockPerLargeEntryFactory final : public rocksdb::FlushBlockPolicyFactory {
 public:
  const char* Name() const override { return "orrery.BlockPerLargeEntry"; }
  rocksdb::FlushBlockPolicy* NewFlushBlockPolicy(const rocksdb::BlockBasedTableOptions& options,
                                                 const rocksdb::BlockBuilder& block) const override {
    return new BlockPerLargeEntry(options, by_size_.NewFlushBlockPolicy(options, block));
  }

 private:
  rocksdb::FlushBlockBySizePolicyFactory by_size_;
};

class GapCollector final : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return "orrery.GapCollector"; }
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& value, rocksdb::EntryType type,
                             rocksdb::SequenceNumber /*sequence*/, uint64_t /*file_size*/) override {
    if (type == rocksdb::kEntryRangeDeletion) return rocksdb::Status::OK();  // these come out of order
    previous_.swap(current_);
    SetBound(key, &current_);
    if (IsLarge(key, value) && previous_ != current_) gaps_.append(previous_).append(current_);
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    if (!gaps_.empty()) (*properties)[kGapsProperty] = gaps_;
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }

 private:
  std::string previous_;
  std::string current_ = std::string(kBoundBytes, '\0');
  std::string gaps_;
};

class GapCollectorFactory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return "orrery.GapsBeforeLargeEntries"; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return new GapCollector();
  }
};

}  // namespace

std::shared_ptr<rocksdb::FlushBlockPolicyFactory> NewBlockPerLargeEntry() {
  return std::make_shared<BlockPerLargeEntryFactory>();
}

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewGapsBeforeLargeEntries() {
  return std::make_shared<GapCollectorFactory>();
}

std::function<bool(const rocksdb::TableProperties&)> FilterByGaps(std::string_view prefix) {
  return [prefix](const rocksdb::TableProperties& file) {
    const auto gaps = file.user_collected_properties.find(kGapsProperty);
    return gaps == file.user_collected_properties.end() || !IsInAGap(prefix, gaps->second);
  };
}

}  // namespace orrery::storage
