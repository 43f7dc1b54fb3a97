#include "replication/replica/backlog_ring.h"

#include "orrery/base/prefetch.h"

namespace orrery::replication {
namespace {

constexpr size_t kCopiedEventBytesMax = 1024;
constexpr size_t kRingChunkBytes = size_t{32} << 10;

}  // namespace

causality::EventPtr BacklogRing::Record::Event() const {
  if (owner != nullptr) return owner;
  return std::make_shared<const causality::EncodedEvent>(
      causality::EncodedEvent{slot, dot, std::string(bytes)});
}

void BacklogRing::Append(const causality::EventPtr& event, uint64_t previous) {
  const std::string_view bytes = event->bytes;
  const bool is_small = bytes.size() <= kCopiedEventBytesMax;
  records_.push_back(
      {event->slot, event->dot, previous, is_small ? Copy(bytes) : bytes, is_small ? nullptr : event});
  bytes_ += CostOf(bytes.size());
}

std::string_view BacklogRing::Copy(std::string_view bytes) {
  if (chunks_.empty() || chunks_.back().size() + bytes.size() >= kRingChunkBytes)
    chunks_.emplace_back().reserve(kRingChunkBytes - 1);  // a string adds a NUL
  const std::string_view chunk = chunks_.back().append(bytes);
  PrefetchBytes(chunk.end(), 5 * kCacheLineBytes);
  return chunk.substr(chunk.size() - bytes.size());
}

void BacklogRing::DropOldest() {
  const Record& oldest = records_.front();
  bytes_ -= CostOf(oldest.bytes.size());
  if (oldest.owner == nullptr && oldest.bytes.end() == std::string_view(chunks_.front()).end())
    chunks_.pop_front();
  records_.pop_front();
  ++begin_;
}

}  // namespace orrery::replication
