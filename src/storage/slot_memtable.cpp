#include "storage/slot_memtable.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <new>
#include <utility>

#include "orrery/base/prefetch.h"
#include "orrery/base/slot.h"
#include "storage/bucket_set.h"
#include "storage/entry_memory.h"
#include "storage/memtable_bucket.h"
#include "storage/unseen_order.h"

namespace orrery::storage {
namespace {

using memtable::Bucket;
using memtable::CompareEntry;
using memtable::InternalKeyOf;
using memtable::kBranching;
using memtable::kMaxHeight;
using memtable::Node;
using memtable::Tower;
using memtable::UserKeyOf;
using rocksdb::Slice;

// Each slot has up to 2^kMaxHashBits buckets. All buckets together may take a sixteenth of the
// memtable's size.
constexpr int kMaxHashBits = 4;
constexpr size_t kBucketBytesShare = 16;

/// Allocates memory from an arena. RocksDB does not publish the class Arena, but the protected functions of
/// MemTableRep can allocate from one.
class ArenaMemory final : public rocksdb::MemTableRep {
 public:
  // GetIterator must create the iterator in the arena that it is given. Arena is derived from Allocator, its
  // only base class (RocksDB's memory/arena.h), but the public headers only declare the two classes.
  explicit ArenaMemory(rocksdb::Arena* arena) : MemTableRep(reinterpret_cast<rocksdb::Allocator*>(arena)) {}

  void* AllocateAligned(size_t bytes) {
    char* memory = nullptr;
    MemTableRep::Allocate(bytes + alignof(std::max_align_t), &memory);
    void* aligned = memory;
    size_t space = bytes + alignof(std::max_align_t);
    return std::align(alignof(std::max_align_t), bytes, aligned, space);
  }

  void Insert(rocksdb::KeyHandle /*handle*/) override {}
  bool Contains(const char* /*key*/) const override { return false; }
  size_t ApproximateMemoryUsage() override { return 0; }
  Iterator* GetIterator(rocksdb::Arena* /*arena*/) override { return nullptr; }
};

}  // namespace

/// The buckets of a memtable.
struct MemTableBuckets {
  explicit MemTableBuckets(int bits)
      : hash_bits(bits), count(size_t{kSlotCount} << bits), buckets(new Bucket[count]) {}

  // The number of the key's bucket. It depends on the slot and the first bits of the hash, so buckets are in
  // key order. Keys of databases other than 0, which are rare in most clusters, share the last bucket of
  // their slot. Keys that do not begin with a slot are in the very last bucket. They have it to themselves if
  // slots have more than one bucket.
  size_t NumberOf(const Slice& user_key) const {
    const size_t slot = SlotOf(user_key);
    if (slot >= kSlotCount) return count - 1;
    const size_t last = (size_t{1} << hash_bits) - 1;
    const size_t share = ByteAt(user_key, 2) > 0 ? last : ByteAt(user_key, 3) >> (8 - hash_bits);
    return std::min((slot << hash_bits) | share, hash_bits == 0 ? count - 1 : count - 2);
  }
  // Whether at most one thread reads single keys of the bucket: the slot's thread.
  bool IsOfOneThread(const Slice& key) const { return SlotOf(key) < kSlotCount || hash_bits > 0; }

  // May be greater than any slot, because some keys do not begin with a slot.
  static size_t SlotOf(const Slice& key) { return ByteAt(key, 0) << 8 | ByteAt(key, 1); }
  static size_t ByteAt(const Slice& key, size_t i) {
    return i < key.size() ? static_cast<uint8_t>(key[i]) : 0;
  }

  const int hash_bits;
  const size_t count;
  const std::unique_ptr<Bucket[]> buckets;
};

namespace {

/// A memtable that consists of buckets (slot_memtable.h).
class SlotMemTable final : public rocksdb::MemTableRep {
 public:
  SlotMemTable(rocksdb::Allocator* allocator, std::shared_ptr<MemTableBuckets> buckets,
               std::shared_ptr<const SnapshotCount> snapshots)
      : MemTableRep(allocator),
        buckets_(std::move(buckets)),
        snapshots_(std::move(snapshots)),
        occupied_(buckets_->count) {
    lifetime_.Begin();
  }
  ~SlotMemTable() override { lifetime_.End(); }

  rocksdb::KeyHandle Allocate(size_t bytes, char** entry) override;
  void Insert(rocksdb::KeyHandle handle) override;
  bool Contains(const char* entry) const override;
  size_t ApproximateMemoryUsage() override {
    lifetime_.BeforeUse();
    const size_t bytes = buckets_->count * sizeof(Bucket) + occupied_.memory_bytes();
    lifetime_.AfterUse();
    return bytes;
  }
  Iterator* GetIterator(rocksdb::Arena* arena) override;
  Iterator* GetDynamicPrefixIterator(rocksdb::Arena* arena) override;

 private:
  class Walk;
  class CountedWalk;
  class PointRead;

  void* AllocateAligned(size_t bytes);
  void* NodeMemory(size_t bytes);
  bool MayDropVersions(const Slice& internal_key) const;
  bool FollowsLastInsert(const Bucket& bucket, const Slice& internal_key) const;
  void FindPlace(Bucket* bucket, const Slice& internal_key);
  void DropOlderVersions(Node* node, const Slice& internal_key);
  int RandomHeight();
  size_t BucketOf(const Slice& internal_key) const { return buckets_->NumberOf(UserKeyOf(internal_key)); }
  Bucket& BucketAt(size_t number) const { return buckets_->buckets[number]; }
  Node* FirstOf(size_t number) const { return BucketAt(number).first.load(std::memory_order_acquire); }

  UnseenLifetime lifetime_;
  const std::shared_ptr<MemTableBuckets> buckets_;
  const std::shared_ptr<const SnapshotCount> snapshots_;
  mutable std::atomic<size_t> walks_{0};
  EntryMemory dropped_;
  BucketSet occupied_;
  uint32_t random_ = 0x2545f491;
  // The last insert, and the links that follow its position, one for each level of its bucket.
  const Bucket* last_bucket_ = nullptr;
  Node* last_node_ = nullptr;
  Node::Link* links_[kMaxHeight] = {};
};

void* SlotMemTable::AllocateAligned(size_t bytes) {
  char* memory = nullptr;
  size_t space = bytes + alignof(Node);
  MemTableRep::Allocate(space, &memory);
  void* aligned = memory;
  return std::align(alignof(Node), bytes, aligned, space);
}

int SlotMemTable::RandomHeight() {
  random_ ^= random_ << 13;
  random_ ^= random_ >> 17;
  random_ ^= random_ << 5;
  int height = 1;
  for (uint32_t bits = random_; height < kMaxHeight && bits % kBranching == 0; bits /= kBranching) ++height;
  return height;
}

rocksdb::KeyHandle SlotMemTable::Allocate(size_t bytes, char** entry) {
  lifetime_.BeforeUse();
  write_queue_order.Acquire();
  const auto height = static_cast<size_t>(RandomHeight());
  const size_t before_entry = sizeof(Node) + height * sizeof(Node::Link);
  const size_t node_bytes = EntryMemory::RoundUp(before_entry + bytes);
  char* const memory = static_cast<char*>(NodeMemory(node_bytes));
  Node* const node = new (memory) Node{node_bytes, memory + before_entry};
  for (size_t i = 0; i < height; ++i) new (node->tower() + i) Node::Link(nullptr);
  *entry = memory + before_entry;
  return node;
}

// A walk that began before an entry was dropped may still point to it, so its memory is reused only while
// there are no walks. A walk that begins after this check cannot reach entries that were dropped before.
void* SlotMemTable::NodeMemory(size_t bytes) {
  if (dropped_.empty() || walks_.fetch_add(0, std::memory_order_acq_rel) != 0) return AllocateAligned(bytes);
  void* const memory = dropped_.Take(bytes);
  return memory != nullptr ? memory : AllocateAligned(bytes);
}

void SlotMemTable::Insert(rocksdb::KeyHandle handle) {
  Node* const node = static_cast<Node*>(handle);
  const Slice internal_key = InternalKeyOf(node->entry);
  const size_t number = BucketOf(internal_key);
  Bucket& bucket = BucketAt(number);
  const bool is_first = bucket.first.load(std::memory_order_relaxed) == nullptr;
  if (node->height() > bucket.height()) {
    bucket.tower.store(new (AllocateAligned(sizeof(Tower))) Tower{}, std::memory_order_release);
    last_bucket_ = nullptr;
  }
  FindPlace(&bucket, internal_key);
  for (int level = 0; level < node->height(); ++level) {
    node->tower()[level].store(links_[level]->load(std::memory_order_relaxed), std::memory_order_relaxed);
    links_[level]->store(node, std::memory_order_release);
    links_[level] = &node->tower()[level];
  }
  last_bucket_ = &bucket;
  last_node_ = node;
  if (is_first) {
    occupied_.Add(number);
  } else if (MayDropVersions(internal_key)) {
    DropOlderVersions(node, internal_key);
  }
  write_queue_order.Release();
  lifetime_.AfterUse();
}

// Points links_ at the key's position. Streams, lists and long commands write rows in ascending order, and
// need no search.
void SlotMemTable::FindPlace(Bucket* bucket, const Slice& internal_key) {
  if (FollowsLastInsert(*bucket, internal_key)) return;
  if (bucket->IsBeforeAll(internal_key)) {
    for (int level = 0; level < bucket->height(); ++level) links_[level] = bucket->Head(level);
  } else {
    bucket->FirstNotBefore(internal_key, links_);
  }
}

bool SlotMemTable::FollowsLastInsert(const Bucket& bucket, const Slice& internal_key) const {
  if (&bucket != last_bucket_ || CompareEntry(last_node_->entry, internal_key) > 0) return false;
  const Node* const next = links_[0]->load(std::memory_order_relaxed);
  return next == nullptr || CompareEntry(next->entry, internal_key) > 0;
}

// False if another thread may be reading a key of the bucket right now. Such reads are not counted in walks_.
bool SlotMemTable::MayDropVersions(const Slice& internal_key) const {
  return snapshots_ != nullptr && snapshots_->none() && walks_.load(std::memory_order_acquire) == 0 &&
         buckets_->IsOfOneThread(UserKeyOf(internal_key));
}

// Older versions come directly after the node that was just inserted.
void SlotMemTable::DropOlderVersions(Node* node, const Slice& internal_key) {
  while (Node* const older = node->tower()[0].load(std::memory_order_relaxed)) {
    if (UserKeyOf(InternalKeyOf(older->entry)) != UserKeyOf(internal_key)) return;
    for (int level = 0; level < older->height(); ++level) {
      links_[level]->store(older->tower()[level].load(std::memory_order_relaxed), std::memory_order_release);
    }
    dropped_.Give(older, older->bytes);
  }
}

bool SlotMemTable::Contains(const char* entry) const {
  const Slice internal_key = InternalKeyOf(entry);
  Node* const found = BucketAt(BucketOf(internal_key)).FirstNotBefore(internal_key, nullptr);
  return found != nullptr && CompareEntry(found->entry, internal_key) == 0;
}

/// Iterates over the entries of all buckets, in order.
class SlotMemTable::Walk : public MemTableRep::Iterator {
 public:
  explicit Walk(const SlotMemTable& table) : table_(table) {}

  bool Valid() const override { return node_ != nullptr; }
  const char* key() const override { return node_->entry; }

  void Next() override {
    NextInBucket();
    if (node_ == nullptr) {
      EnterFirstFrom(bucket_ + 1);
      if (++buckets_passed_ > kPrefetchAfter) PrefetchBuckets();
    }
  }
  void Prev() override {
    node_ = table_.BucketAt(bucket_).LastBefore(InternalKey());
    if (node_ == nullptr) EnterLastBefore(bucket_);
  }
  void Seek(const Slice& internal_key, const char* /*entry*/) override {
    SeekInBucket(internal_key);
    if (node_ == nullptr) EnterFirstFrom(bucket_ + 1);
  }
  void SeekForPrev(const Slice& internal_key, const char* entry) override {
    Seek(internal_key, entry);
    if (node_ == nullptr) {
      SeekToLast();
    } else if (CompareEntry(node_->entry, internal_key) > 0) {
      Prev();
    }
  }
  void SeekToFirst() override { EnterFirstFrom(0); }
  void SeekToLast() override { EnterLastBefore(table_.buckets_->count); }

 protected:
  void SeekInBucket(const Slice& internal_key) {
    bucket_ = table_.BucketOf(internal_key);
    node_ = table_.BucketAt(bucket_).FirstNotBefore(internal_key, nullptr);
    table_.lifetime_.AfterUse();
  }
  void NextInBucket() { node_ = node_->tower()[0].load(std::memory_order_acquire); }

 private:
  // A walk that has passed this many buckets is probably a long one, such as that of a flush. It then
  // prefetches the first entries of the next kBucketsAhead buckets.
  static constexpr size_t kPrefetchAfter = 32;
  static constexpr size_t kBucketsAhead = 32;

  Slice InternalKey() const { return InternalKeyOf(node_->entry); }

  void PrefetchBuckets() {
    if (bucket_ == BucketSet::kNone) return;
    const size_t end = std::min(bucket_ + kBucketsAhead, table_.buckets_->count);
    for (prefetched_ = std::max(prefetched_, bucket_ + 1); prefetched_ < end; ++prefetched_) {
      PrefetchBytes(table_.FirstOf(prefetched_), 2 * kCacheLineBytes);
    }
  }

  void EnterFirstFrom(size_t number) {
    bucket_ = table_.occupied_.Next(number);
    node_ = bucket_ == BucketSet::kNone ? nullptr : table_.FirstOf(bucket_);
  }
  void EnterLastBefore(size_t number) {
    bucket_ = number == 0 ? BucketSet::kNone : table_.occupied_.Previous(number - 1);
    node_ = bucket_ == BucketSet::kNone ? nullptr : table_.BucketAt(bucket_).Last();
  }

  const SlotMemTable& table_;
  size_t bucket_ = BucketSet::kNone;
  Node* node_ = nullptr;
  size_t buckets_passed_ = 0;
  size_t prefetched_ = 0;  ///< the first bucket that has not been prefetched
};

/// A walk that prevents entries from being dropped while it exists.
class SlotMemTable::CountedWalk final : public Walk {
 public:
  explicit CountedWalk(const SlotMemTable& table)
      : Walk(table), walks_(table.walks_), lifetime_(table.lifetime_) {
    walks_.fetch_add(1, std::memory_order_acq_rel);
  }
  ~CountedWalk() override {
    walks_.fetch_sub(1, std::memory_order_acq_rel);
    lifetime_.AfterUse();
  }
  CountedWalk(const CountedWalk&) = delete;
  CountedWalk& operator=(const CountedWalk&) = delete;

 private:
  std::atomic<size_t>& walks_;
  const UnseenLifetime& lifetime_;
};

/// The walk with which MemTableRep::Get reads a single key. RocksDB 7.8 never destroys it, so it cannot be
/// counted. It need not be, because it never leaves the key's bucket, and nobody writes to a slot while one
/// of its keys is read. RocksDB creates the next one only when the last one is no longer used, so one place
/// per thread is enough.
class SlotMemTable::PointRead final : public Walk {
 public:
  static PointRead* In(const SlotMemTable& table) {
    alignas(PointRead) static thread_local std::byte place[sizeof(PointRead)];
    return new (place) PointRead(table);
  }
  static void operator delete(void* /*place*/) {}

  void Seek(const Slice& internal_key, const char* /*entry*/) override { SeekInBucket(internal_key); }
  void Next() override { NextInBucket(); }

 private:
  using Walk::Walk;
  static void* operator new(size_t /*bytes*/, void* place) { return place; }
};

rocksdb::MemTableRep::Iterator* SlotMemTable::GetIterator(rocksdb::Arena* arena) {
  lifetime_.BeforeUse();
  if (arena == nullptr) return new CountedWalk(*this);
  return new (ArenaMemory(arena).AllocateAligned(sizeof(CountedWalk))) CountedWalk(*this);
}

rocksdb::MemTableRep::Iterator* SlotMemTable::GetDynamicPrefixIterator(rocksdb::Arena* arena) {
  lifetime_.BeforeUse();
  if (arena == nullptr) return PointRead::In(*this);
  return GetIterator(arena);
}

class SlotMemTableFactory final : public rocksdb::MemTableRepFactory {
 public:
  SlotMemTableFactory(int hash_bits, std::shared_ptr<LatestBuckets> latest,
                      std::shared_ptr<const SnapshotCount> snapshots)
      : hash_bits_(hash_bits), latest_(std::move(latest)), snapshots_(std::move(snapshots)) {}

  rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator& /*compare*/,
                                          rocksdb::Allocator* allocator,
                                          const rocksdb::SliceTransform* /*prefix_extractor*/,
                                          rocksdb::Logger* /*logger*/) override {
    auto buckets = std::make_shared<MemTableBuckets>(hash_bits_);
    if (latest_ != nullptr) latest_->Set(buckets);
    return new SlotMemTable(allocator, std::move(buckets), snapshots_);
  }
  static const char* kClassName() { return "SlotMemTableFactory"; }
  const char* Name() const override { return kClassName(); }

 private:
  const int hash_bits_;
  const std::shared_ptr<LatestBuckets> latest_;
  const std::shared_ptr<const SnapshotCount> snapshots_;
};

}  // namespace

void PrefetchBucket(const MemTableBuckets& buckets, std::string_view key) {
  PrefetchBytes(&buckets.buckets[buckets.NumberOf({key.data(), key.size()})], 1);
}

void PrefetchFirstEntry(const MemTableBuckets& buckets, std::string_view key) {
  const Bucket& bucket = buckets.buckets[buckets.NumberOf({key.data(), key.size()})];
  // The memtable may have been destroyed meanwhile, so the pointer must not be dereferenced.
  PrefetchBytes(bucket.first.load(std::memory_order_relaxed), 2 * kCacheLineBytes);
}

std::shared_ptr<rocksdb::MemTableRepFactory> NewSlotMemTableFactory(
    size_t write_buffer_bytes, std::shared_ptr<LatestBuckets> latest,
    std::shared_ptr<const SnapshotCount> snapshots) {
  int hash_bits = 0;
  const auto bytes_with = [](int bits) { return (size_t{kSlotCount} << bits) * sizeof(Bucket); };
  while (hash_bits < kMaxHashBits && bytes_with(hash_bits + 1) <= write_buffer_bytes / kBucketBytesShare)
    ++hash_bits;
  return std::make_shared<SlotMemTableFactory>(hash_bits, std::move(latest), std::move(snapshots));
}

}  // namespace orrery::storage
