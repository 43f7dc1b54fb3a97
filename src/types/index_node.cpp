#include "types/index_node.h"

#include <algorithm>

#include "orrery/base/check.h"
#include "orrery/base/codec.h"

namespace orrery::types {
namespace {

// Nodes with long keys hold fewer entries.
constexpr size_t kNodeBytesMax = 8192;
constexpr size_t kEntriesMin = 4;
// Room for one more entry of the usual size.
constexpr size_t kSpareBytes = 64;

}  // namespace

std::string_view IndexEntries::LongKeyOf(std::string_view entries) {
  Decoder in(entries);
  const std::string_view key = in.GetBytes();
  return in.ok() ? key : std::string_view();
}

bool IndexNode::Assign(std::string_view bytes) {
  bytes_.reserve(bytes.size() + kSpareBytes);
  bytes_ = bytes;
  return FindEntries();
}

bool IndexNode::FindEntries() {
  const size_t end = bytes_.size();
  IndexEntries entries(bytes_);
  size_t found = 0;
  for (size_t begin = 1; entries.Next(); begin = end - entries.remaining()) {
    if (found == kEntriesMax) return false;
    begins_[found++] = static_cast<uint32_t>(begin);
  }
  size_ = found;
  return entries.ok();
}

std::string_view IndexNode::key(size_t position) const {
  const size_t begin = begins_[position];
  return IndexEntries::KeyOf({&bytes_[begin], bytes_.size() - begin});
}

uint64_t IndexNode::count(size_t position) const {
  return is_leaf() ? 1 : LoadLittle<uint64_t>(&bytes_[BeginOf(position + 1) - kIndexCountBytes]);
}

uint64_t IndexNode::Total() const {
  if (is_leaf()) return size_;
  uint64_t total = 0;
  for (size_t i = 0; i < size_; ++i) total += count(i);
  return total;
}

bool IndexNode::IsTooLarge() const {
  return size() > kIndexNodeEntriesMax || (bytes_.size() > kNodeBytesMax && size() > kEntriesMin);
}

size_t IndexNode::LowerBound(std::string_view key) const {
  size_t least = 0, end = size_;
  while (least < end) {
    const size_t middle = least + (end - least) / 2;
    if (this->key(middle) < key) {
      least = middle + 1;
    } else {
      end = middle;
    }
  }
  return least;
}

size_t IndexNode::ChildFor(std::string_view key) const {
  const size_t at = LowerBound(key);
  const bool begins_there = at < size() && this->key(at) == key;
  return begins_there || at == 0 ? at : at - 1;
}

void IndexNode::InsertAt(size_t position, std::string_view key, uint64_t count) {
  ORRERY_CHECK(size_ < kEntriesMax);
  const size_t begin = BeginOf(position);
  PieceEncoder<kVarintBytesMax> length;
  length.PutVarint(key.size());
  const size_t bytes = length.bytes().size() + key.size() + (is_leaf() ? 0 : kIndexCountBytes);
  bytes_.insert(begin, bytes, '\0');
  std::ranges::copy(key, std::ranges::copy(length.bytes(), &bytes_[begin]).out);
  for (size_t i = size_++; i > position; --i) begins_[i] = begins_[i - 1] + static_cast<uint32_t>(bytes);
  begins_[position] = static_cast<uint32_t>(begin);
  if (!is_leaf()) SetCount(position, count);
}

void IndexNode::EraseAt(size_t position) {
  const size_t begin = BeginOf(position), bytes = BeginOf(position + 1) - begin;
  bytes_.erase(begin, bytes);
  --size_;
  for (size_t i = position; i < size_; ++i) begins_[i] = begins_[i + 1] - static_cast<uint32_t>(bytes);
}

void IndexNode::SetCount(size_t position, uint64_t count) {
  StoreLittle(count, &bytes_[BeginOf(position + 1) - kIndexCountBytes]);
}

IndexNode IndexNode::SplitAt(size_t position) {
  IndexNode right(level());
  const size_t begin = BeginOf(position);
  right.bytes_.append(bytes_, begin);
  bytes_.resize(begin);
  size_ = std::min(size_, position);
  ORRERY_CHECK(right.FindEntries());
  return right;
}

void IndexNode::Append(const IndexNode& next) {
  bytes_.append(next.bytes_, 1);
  ORRERY_CHECK(FindEntries());
}

}  // namespace orrery::types
