#include "orrery/rdb/slot_imports.h"

#include <algorithm>
#include <vector>

#include "orrery/base/numbers.h"
#include "orrery/base/text.h"

namespace orrery::rdb {

// The options of both commands are pairs of a name and a value, except for SLOTSRANGE first last [first ...].
std::optional<Item> SlotImports::ItemOf(std::span<const std::string_view> command) {
  if (command.size() < 3 || LowerCase(command[0]) != "cluster" || LowerCase(command[1]) != "syncslots")
    return std::nullopt;
  const std::string step = LowerCase(command[2]);
  if (step != "establish" && step != "finish") return std::nullopt;
  Item item{Item::Kind::kSlotImport, 0, {""}};
  for (size_t i = 3; i + 1 < command.size();) {
    const std::string option = LowerCase(command[i++]);
    if (option == "slotsrange") {
      while (i < command.size() && ParseInteger(command[i])) item.words.emplace_back(command[i++]);
      continue;
    }
    if (option == "name") item.words[0] = command[i];
    ++i;
  }
  return item;
}

void SlotImports::Note(const Item& item) {
  if (item.kind != Item::Kind::kSlotImport) return;
  const std::vector<std::string>& words = item.words;
  slots_by_name_.erase(words[0]);
  const auto slot_at = [&](size_t i) {
    return static_cast<size_t>(std::clamp<int64_t>(ParseInteger(words[i]).value_or(0), 0, kSlotCount - 1));
  };
  for (size_t i = 1; i + 1 < words.size(); i += 2) {
    std::bitset<kSlotCount>& slots = slots_by_name_[words[0]];
    for (size_t slot = slot_at(i), last = slot_at(i + 1); slot <= last; ++slot) slots.set(slot);
  }
}

bool SlotImports::IsUnfinished(const Item& item) const {
  const std::string* key = slots_by_name_.empty() ? nullptr : KeyOf(item);
  if (key == nullptr) return false;
  const SlotId slot = SlotOf(*key);
  return std::ranges::any_of(slots_by_name_, [&](const auto& entry) { return entry.second.test(slot); });
}

}  // namespace orrery::rdb
