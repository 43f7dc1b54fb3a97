#include "types/derived/index_node.h"

#include <algorithm>

#include "orrery/base/big_endian.h"
#include "orrery/base/check.h"
#include "orrery/base/codec.h"

namespace orrery::types {
namespace {

// Nodes with long keys hold fewer entries.
constexpr size_t kNodeBytesMax = 8192;
// Room for one more entry of the usual size.
constexpr size_t kSpareBytes = 64;

}  // namespace

Status DamagedNode() {
  return Status::Corruption("node of a counted index does not decode");
}

void IndexNode::Clear(uint8_t level) {
  bytes_.assign(1, static_cast<char>(level));
  size_ = 0;
  total_ = 0;
}

std::string_view IndexNode::LongKeyAt(size_t begin) const {
  Decoder in(std::string_view(bytes_).substr(begin));
  const std::string_view key = in.GetBytes();
  return in.ok() ? key : std::string_view();
}

bool IndexNode::Assign(std::string_view bytes) {
  if (bytes.empty()) return false;
  if (bytes_.capacity() < bytes.size()) bytes_.reserve(bytes.size() + kSpareBytes);
  bytes_ = bytes;
  return FindEntries();
}

bool IndexNode::FindEntries() {
  const char* const bytes = bytes_.data();
  const size_t end = bytes_.size(), count_bytes = is_leaf() ? 0 : kIndexCountBytes;
  size_t found = 0, at = 1;
  while (at < end && found < kEntriesMax) {
    begins_[found++] = static_cast<uint32_t>(at);
    if (const auto length = static_cast<uint8_t>(bytes[at]); length < 0x80) {
      // Neighbors often have the same length. In this loop, no step waits for the byte of the one before.
      const size_t step = 1 + length + count_bytes;
      for (at += step; at < end && found < kEntriesMax && static_cast<uint8_t>(bytes[at]) == length;
           at += step)
        begins_[found++] = static_cast<uint32_t>(at);
      continue;
    }
    const std::string_view key = LongKeyAt(at);
    if (key.data() == nullptr) return false;
    at = static_cast<size_t>(key.data() - bytes) + key.size() + count_bytes;
  }
  if (at != end) return false;
  size_ = found;
  total_ = CountBefore(size_);
  // Counts that overflow would lead ChildAt beyond the entries.
  for (size_t i = 0; i < size_ && !is_leaf(); ++i) {
    if (count(i) > UINT64_MAX / (2 * kEntriesMax)) return false;
  }
  return true;
}

uint64_t IndexNode::CountBefore(size_t position) const {
  if (is_leaf()) return position;
  uint64_t sum = 0;
  for (size_t i = 0; i < position; ++i) sum += count(i);
  return sum;
}

bool IndexNode::IsTooLarge() const {
  return size() > kIndexNodeEntriesMax || (bytes_.size() > kNodeBytesMax && size() > UnsplitMax());
}

bool IndexNode::IsTooSmall() const {
  return size() < kIndexNodeEntriesMax / 4 &&
         (bytes_.size() < kNodeBytesMax / 4 || size() < UnsplitMax() / 2);
}

bool IndexNode::MayMergeWith(const IndexNode& neighbor) const {
  const size_t entries = size() + neighbor.size(), bytes = bytes_.size() + neighbor.bytes_.size();
  return entries <= UnsplitMax() || (entries <= kMergedMax && bytes <= kNodeBytesMax * 3 / 4);
}

// Lists and sets that are ordered by time change at their ends, so these are tried first.
size_t IndexNode::UpperBound(std::string_view key) const {
  // The first eight bytes nearly always decide, and need no call of memcmp.
  const auto is_before = [this, key, head = ReadBigEndian64(key)](size_t position) {
    const uint64_t other = ReadBigEndian64(this->key(position));
    return head != other ? head < other : key < this->key(position);
  };
  if (size_ == 0 || !is_before(size_ - 1)) return size_;
  if (size_ == 1 || is_before(1)) return is_before(0) ? 0 : 1;
  size_t least = 2, end = size_ - 1;
  while (least < end) {
    const size_t middle = least + (end - least) / 2;
    if (!is_before(middle)) {
      least = middle + 1;
    } else {
      end = middle;
    }
  }
  return least;
}

// Counts from the nearer end.
size_t IndexNode::ChildAt(uint64_t* rank) const {
  if (*rank < total_ / 2) {
    size_t child = 0;
    for (; *rank >= count(child); ++child) *rank -= count(child);
    return child;
  }
  size_t child = size_ - 1;
  uint64_t after = total_ - 1 - *rank;
  for (; after >= count(child); --child) after -= count(child);
  *rank = count(child) - 1 - after;
  return child;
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
  is_leaf() ? void(++total_) : SetCount(position, count);
}

void IndexNode::EraseAt(size_t position) {
  const size_t begin = BeginOf(position), bytes = BeginOf(position + 1) - begin;
  total_ -= count(position);
  bytes_.erase(begin, bytes);
  --size_;
  for (size_t i = position; i < size_; ++i) begins_[i] = begins_[i + 1] - static_cast<uint32_t>(bytes);
}

void IndexNode::SetCount(size_t position, uint64_t count) {
  total_ += count - this->count(position);
  StoreLittle(count, &bytes_[BeginOf(position + 1) - kIndexCountBytes]);
}

IndexNode IndexNode::SplitAt(size_t position) {
  IndexNode right(level());
  const size_t begin = BeginOf(position);
  right.bytes_.append(bytes_, begin);
  bytes_.resize(begin);
  size_ = std::min(size_, position);
  ORRERY_CHECK(right.FindEntries());
  total_ -= right.total_;
  return right;
}

void IndexNode::Append(const IndexNode& next) {
  bytes_.append(next.bytes_, 1);
  ORRERY_CHECK(FindEntries());
}

}  // namespace orrery::types
