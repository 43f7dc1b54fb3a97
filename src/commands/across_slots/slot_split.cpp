#include "commands/across_slots/slot_split.h"

#include <algorithm>
#include <bit>

namespace orrery::commands {

namespace {

template <typename Walk>
std::optional<SlotId> CommonSlotOf(Walk walk, Args args) {
  std::optional<SlotId> common;
  for (; walk.valid(); walk.Next()) {
    const SlotId slot = SlotOf(args[walk.position()]);
    if (common.value_or(slot) != slot) return std::nullopt;
    common = slot;
  }
  return common;
}

template <typename Walk>
std::vector<SlotPart> PartsOf(Walk walk, Args args) {
  const size_t parts_max = std::min<size_t>(args.size(), kSlotCount);
  std::vector<SlotPart> parts;
  parts.reserve(parts_max);
  // A hash table with linear probing. An entry is the index of a slot's part, plus one.
  absl::InlinedVector<uint16_t, 128> table(std::bit_ceil(2 * parts_max));
  const size_t mask = table.size() - 1;
  for (uint32_t key = 0; walk.valid(); walk.Next(), ++key) {
    const SlotId slot = SlotOf(args[walk.position()]);
    size_t at = slot & mask;
    while (table[at] != 0 && parts[table[at] - 1].slot != slot) at = (at + 1) & mask;
    if (table[at] == 0) {
      parts.emplace_back().slot = slot;
      table[at] = static_cast<uint16_t>(parts.size());
    }
    parts[table[at] - 1].keys.push_back(key);
  }
  return parts;
}

}  // namespace

std::optional<SlotId> CommonSlot(const KeyRange& range, Args args) {
  return CommonSlotOf(KeyWalk(range, args.size()), args);
}
std::optional<SlotId> CommonSlot(const CommandSpec& spec, Args args) {
  return CommonSlotOf(CallKeyWalk(spec, args), args);
}

std::vector<SlotPart> SplitBySlot(const KeyRange& range, Args args) {
  return PartsOf(KeyWalk(range, args.size()), args);
}
std::vector<SlotPart> SplitBySlot(const CommandSpec& spec, Args args) {
  return PartsOf(CallKeyWalk(spec, args), args);
}

replication::Arguments PartArguments(const KeyRange& range, Args args, const SlotPart& part) {
  const auto step = static_cast<size_t>(range.step);
  absl::InlinedVector<std::string_view, 8> words;
  words.reserve(1 + part.keys.size() * step);
  words.push_back(args[0]);
  for (uint32_t key : part.keys) {
    const size_t begin = static_cast<size_t>(range.first) + size_t{key} * step;
    const size_t end = std::min(begin + step, args.size());
    words.insert(words.end(), args.begin() + static_cast<std::ptrdiff_t>(begin),
                 args.begin() + static_cast<std::ptrdiff_t>(end));
  }
  return replication::Arguments(words);
}

}  // namespace orrery::commands
