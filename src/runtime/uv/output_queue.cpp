#include "runtime/uv/output_queue.h"

#include <algorithm>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/short_bytes.h"

namespace orrery::runtime {
namespace {

/// Up to this size, copying bytes is cheaper than queueing them as a separate piece.
constexpr size_t kCopyMaxBytes = 4096;
/// Bytes added to a longer queue may wait for a long time. Copying them to free unused memory then pays off.
constexpr size_t kLongQueueBytes = size_t{1} << 20;
/// A longer copy would delay the loop. The kernel has given no memory to the unused pages anyway.
constexpr size_t kShrunkBytesMax = size_t{16} << 20;

}  // namespace

void OutputQueue::Append(std::string&& bytes) {
  if (bytes.size() <= kCopyMaxBytes) return AppendCopy(bytes);
  const bool wastes_memory = bytes.capacity() - bytes.size() > bytes.size() / 8;
  if (wastes_memory && this->bytes() >= kLongQueueBytes && bytes.size() <= kShrunkBytesMax)
    bytes.shrink_to_fit();
  Seal();
  sealed_bytes_ += bytes.size();
  chunks_.push_back(std::move(bytes));
}

// Fills each chunk completely, so that no chunk has to grow.
void OutputQueue::AppendCopy(std::string_view bytes) {
  while (!bytes.empty()) {
    std::string& tail = Tail();
    const size_t fitting = std::min(bytes.size(), ChunkPool::kChunkBytes - tail.size());
    AppendBytes(bytes.substr(0, fitting), &tail);
    bytes.remove_prefix(fitting);
  }
}

std::string& OutputQueue::Tail() {
  if (tail_open_ && chunks_.back().size() >= ChunkPool::kChunkBytes) Seal();
  if (!tail_open_) {
    chunks_.push_back(pool_.Take());
    tail_open_ = true;
  }
  return chunks_.back();
}

void OutputQueue::Seal() {
  if (!tail_open_) return;
  tail_open_ = false;
  sealed_bytes_ += chunks_.back().size();
}

size_t OutputQueue::Peek(iovec* pieces, size_t max) const {
  size_t count = 0;
  size_t skip = offset_;
  for (size_t i = front_; i < chunks_.size() && count < max; ++i) {
    const size_t size = chunks_[i].size() - skip;
    if (size > 0) pieces[count++] = {const_cast<char*>(chunks_[i].data()) + skip, size};
    skip = 0;
  }
  return count;
}

void OutputQueue::Consume(size_t n) {
  ORRERY_CHECK(n <= bytes());
  if (n == bytes()) return Clear();
  offset_ += n;
  // The last chunk stays open for more bytes even when part of it has been sent. Otherwise, slow readers
  // would cause long queues of nearly empty chunks.
  const size_t sealed_end = chunks_.size() - (tail_open_ ? 1 : 0);
  while (front_ < sealed_end && offset_ >= chunks_[front_].size()) {
    offset_ -= chunks_[front_].size();
    sealed_bytes_ -= chunks_[front_].size();
    pool_.Give(std::move(chunks_[front_++]));
  }
  if (front_ >= 64 && front_ * 2 >= chunks_.size()) {
    chunks_.erase(chunks_.begin(), chunks_.begin() + static_cast<std::ptrdiff_t>(front_));
    front_ = 0;
  }
}

void OutputQueue::Clear() {
  for (size_t i = front_; i < chunks_.size(); ++i) pool_.Give(std::move(chunks_[i]));
  chunks_.clear();
  if (chunks_.capacity() > 256) chunks_.shrink_to_fit();
  front_ = offset_ = sealed_bytes_ = 0;
  tail_open_ = false;
}

}  // namespace orrery::runtime
