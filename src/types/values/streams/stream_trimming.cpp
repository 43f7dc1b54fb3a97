// The part of StreamKey that trims.

#include <algorithm>
#include <bit>
#include <span>
#include <vector>

#include "orrery/types/stream_type.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::types {
namespace {

// Fewer entries are cheaper to remove one by one than as a range.
constexpr uint64_t kRangeEntriesMin = 8;
// Fewer entries are always counted from the front.
constexpr uint64_t kLongCountMin = 1024;
// Reading backwards is about this many times slower.
constexpr uint64_t kDescendCost = 4;

// Approximate trimming ends where Redis would end a node.
class TrimSteps {
 public:
  // A limit below one node would let the stream grow forever. Redis's nodes are smaller if entries are large.
  TrimSteps(const StreamKey& key, const TrimRule& rule, uint64_t length)
      : rounds_(rule.is_approximate &&
                (rule.limit >= kStreamNodeEntries || length - rule.keep < kStreamNodeEntries)),
        length_(length),
        gone_(rounds_ ? key.State().entries_added - length : 0) {}

  uint64_t RoundDown(uint64_t count) const {
    if (!rounds_ || count == length_) return count;
    return count - std::min(count, (gone_ + count) % kStreamNodeEntries);
  }

 private:
  bool rounds_;
  uint64_t length_;
  uint64_t gone_;
};

// The oldest entries of a stream.
struct Cut {
  uint64_t count = 0;
  StreamId last;
  std::vector<StreamId> first_ids;  // all of them, if there are fewer than kRangeEntriesMin
};

// The number of entries from this ID on, but at most `limit`.
uint64_t CountFrom(const StreamKey& key, StreamId first, uint64_t limit) {
  uint64_t count = 0;
  key.Ascend({first}, [&](StreamId, std::string_view) { return ++count < limit; });
  return count;
}

// Finds up to `most` entries below min_id. It counts from the front, until the end turns out to be nearer.
Cut FindCut(const StreamKey& key, const TrimSteps& steps, uint64_t length, uint64_t most,
            std::optional<StreamId> min_id) {
  Cut cut;
  uint64_t passed = 0;
  std::optional<uint64_t> few_left;
  key.Ascend({}, [&](StreamId id, std::string_view) {
    if (min_id && id >= *min_id) return false;
    if (++passed < kRangeEntriesMin) cut.first_ids.push_back(id);
    if (steps.RoundDown(passed) == passed) cut.count = passed, cut.last = id;
    if (passed >= kLongCountMin && std::has_single_bit(passed)) {
      const uint64_t few = passed / kDescendCost;
      const uint64_t left = std::max(length - most, min_id ? CountFrom(key, *min_id, few) : 0);
      if (left < few) few_left = left;
    }
    return passed < most && !few_left;
  });
  if (!few_left) return cut;
  cut.count = steps.RoundDown(length - *few_left);
  uint64_t newer = length - cut.count;
  key.Descend({}, [&](StreamId id, std::string_view) { return cut.last = id, newer-- > 0; });
  return cut;
}

}  // namespace

uint64_t StreamKey::Trim(const TrimRule& rule) {
  const uint64_t length = Length();
  if (length <= rule.keep) return 0;
  const TrimSteps steps(*this, rule, length);
  const uint64_t most = steps.RoundDown(std::min(length - rule.keep, rule.limit));
  if (most == 0) return 0;
  const Cut cut = FindCut(*this, steps, length, most, rule.min_id);
  if (cut.count < kRangeEntriesMin) {
    for (const StreamId id : std::span(cut.first_ids).first(cut.count)) TrimEntry(id);
    return cut.count;
  }
  KeepState();
  transaction().RemoveUpTo(PartPrefix(prefix_, StreamPart::kEntry), EntryKey(prefix_, cut.last) + '\0',
                           cut.count);
  Changed();
  return cut.count;
}

}  // namespace orrery::types
