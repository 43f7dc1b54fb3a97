#include "storage/batch/deleted_ranges.h"

#include <algorithm>
#include <utility>

#include "storage/batch/pending_batch.h"

namespace orrery::storage {
namespace {

uint32_t GroupOf(Table table, std::string_view key) {
  return static_cast<uint32_t>(table) << 16 | static_cast<uint32_t>(static_cast<uint8_t>(key[0])) << 8 |
         static_cast<uint8_t>(key[1]);
}

// The first possible key after this one.
std::string SuccessorOf(std::string_view key) {
  std::string successor(key);
  successor.push_back('\0');
  return successor;
}

}  // namespace

const DeletedRanges::Ranges* DeletedRanges::Find(Table table, std::string_view key) const {
  if (key.size() < kSlotBytes) return nullptr;
  const auto slot = slots_.find(GroupOf(table, key));
  return slot == slots_.end() ? nullptr : &slot->second;
}

void DeletedRanges::Note(Table table, std::string_view from, std::string_view to) {
  if (from.size() < kSlotBytes) return;
  // Other shards may write to the slots after this one.
  const std::string slot_end = PrefixEnd(from.substr(0, kSlotBytes));
  std::string begin(from);
  std::string end(to.empty() || (!slot_end.empty() && to > slot_end) ? std::string_view(slot_end) : to);
  if (end <= begin) return;
  if (count_ >= kRangesMax) Clear();
  Ranges& deleted_ranges = slots_[GroupOf(table, from)];
  auto next = deleted_ranges.lower_bound(begin);
  if (next != deleted_ranges.begin() && std::prev(next)->second.end >= begin) --next;
  while (next != deleted_ranges.end() && next->first <= end) {
    begin = std::min(begin, next->first);
    end = std::max(end, next->second.end);
    next = deleted_ranges.erase(next);
    --count_;
  }
  deleted_ranges.emplace_hint(next, std::move(begin), Range{std::move(end)});
  ++count_;
}

const std::string* DeletedRanges::EndOf(Table table, std::string_view key) const {
  if (count_ == 0) return nullptr;
  const Ranges* const deleted_ranges = Find(table, key);
  if (deleted_ranges == nullptr) return nullptr;
  const auto successor = deleted_ranges->upper_bound(key);
  if (successor == deleted_ranges->begin()) return nullptr;
  const std::string& end = std::prev(successor)->second.end;
  return key < end ? &end : nullptr;
}

void DeletedRanges::OnPut(Table table, std::string_view key) {
  if (count_ == 0) return;
  Ranges* const deleted_ranges = Find(table, key);
  if (deleted_ranges == nullptr) return;
  const auto successor = deleted_ranges->upper_bound(key);
  if (successor == deleted_ranges->begin()) return;
  const auto gap = std::prev(successor);
  Range& range = gap->second;
  if (range.end <= key) return;
  if (count_ >= kRangesMax) return Clear();
  // A range that only shrinks keeps the side on which the next put is likely.
  const bool only_shrinks = range.splits == kSplitsMax;
  const bool keeps_left = !only_shrinks || !range.follows_put;
  const bool keeps_right = !only_shrinks || range.follows_put;
  const int splits = only_shrinks ? kSplitsMax : range.splits + 1;
  if (std::string right = SuccessorOf(key); keeps_right && right < range.end) {
    deleted_ranges->emplace_hint(successor, std::move(right), Range{std::move(range.end), splits, true});
    ++count_;
  }
  if (keeps_left && gap->first < key) {
    range = {std::string(key), splits, false};
    return;
  }
  deleted_ranges->erase(gap);
  --count_;
}

// A single deleted key does not start a range, but it extends a range that it is adjacent to.
void DeletedRanges::OnDelete(Table table, std::string_view key) {
  if (count_ == 0) return;
  Ranges* const deleted_ranges = Find(table, key);
  if (deleted_ranges == nullptr) return;
  const std::string successor = SuccessorOf(key);
  const auto right = deleted_ranges->find(successor);
  const auto after = deleted_ranges->upper_bound(key);
  const auto left = after == deleted_ranges->begin() ? deleted_ranges->end() : std::prev(after);
  const bool joins_left = left != deleted_ranges->end() && left->second.end == key;
  if (joins_left) left->second = {right == deleted_ranges->end() ? successor : right->second.end};
  if (right == deleted_ranges->end()) return;
  std::string end = std::move(right->second.end);
  deleted_ranges->erase(right);
  --count_;
  if (joins_left) return;
  deleted_ranges->emplace(key, Range{std::move(end)});
  ++count_;
}

void DeletedRanges::Clear() {
  slots_.clear();
  count_ = 0;
}

}  // namespace orrery::storage
