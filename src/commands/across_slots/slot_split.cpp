#include "commands/across_slots/slot_split.h"

#include <algorithm>
#include <bit>

namespace orrery::commands {

std::optional<SlotId> CommonSlot(const CommandSpec& spec, Args args) {
  std::optional<SlotId> common;
  SlotFinder slots;
  for (CallKeyWalk walk(spec, args); walk.valid(); walk.Next()) {
    const SlotId slot = slots.Of(args[walk.position()]);
    if (common.value_or(slot) != slot) return std::nullopt;
    common = slot;
  }
  return common;
}

SlotSplitter::SlotSplitter(size_t keys_max) {
  const size_t parts_max = std::min<size_t>(keys_max, kSlotCount);
  parts_.reserve(parts_max);
  table_.resize(std::bit_ceil(2 * parts_max));
}

void SlotSplitter::Add(std::string_view key) {
  const SlotId slot = SlotOf(key);
  const size_t mask = table_.size() - 1;
  size_t at = slot & mask;
  while (table_[at] != 0 && parts_[table_[at] - 1].slot != slot) at = (at + 1) & mask;
  if (table_[at] == 0) {
    parts_.emplace_back().slot = slot;
    table_[at] = static_cast<uint16_t>(parts_.size());
  }
  parts_[table_[at] - 1].keys.push_back(keys_++);
}

std::vector<SlotPart> SplitBySlot(const CommandSpec& spec, Args args) {
  SlotSplitter splitter(args.size());
  for (CallKeyWalk walk(spec, args); walk.valid(); walk.Next()) splitter.Add(args[walk.position()]);
  return splitter.TakeParts();
}

bool HasLongWord(Args words) {
  constexpr size_t kCopiedBytesMax = 1024;
  return std::ranges::any_of(words, [](std::string_view word) { return word.size() > kCopiedBytesMax; });
}

replication::Arguments PartArguments(const KeyRange& range, Args args, const SlotPart& part,
                                     const SharedStringsPtr& shared) {
  const auto step = static_cast<size_t>(range.step);
  absl::InlinedVector<std::string_view, 8> words;
  words.reserve(1 + part.keys.size() * step);
  words.push_back(args[0]);
  for (uint32_t key : part.keys) {
    const size_t begin = static_cast<size_t>(range.first) + size_t{key} * step;
    const size_t end = std::min(begin + step, args.size());
    for (size_t i = begin; i < end; ++i) words.push_back(args[i]);
  }
  return replication::Arguments(words, shared != nullptr && HasLongWord(words) ? shared : kNotShared);
}

}  // namespace orrery::commands
