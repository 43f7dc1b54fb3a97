#pragma once

#include <bitset>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "orrery/base/slot.h"
#include "orrery/rdb/reader.h"

namespace orrery::rdb {

/// Knows which slots a Valkey master was still importing when its files ended. Their keys are partial copies
/// of another master's keys, and Valkey deletes them after loading. A log may finish an import that began in
/// the snapshot, so the answer is known only after the last file. Pure.
///
/// The words of an item of the kind kSlotImport are the import's name, and then the first and last slot of
/// each range. The name alone ends the import.
class SlotImports {
 public:
  /// The item for a logged CLUSTER SYNCSLOTS ESTABLISH or FINISH. nullopt for other commands.
  static std::optional<Item> ItemOf(std::span<const std::string_view> command);

  /// Call this with all items, in order.
  void Note(const Item& item);
  /// Whether the item's key is in a slot whose import has not ended.
  bool IsUnfinished(const Item& item) const;

 private:
  std::map<std::string, std::bitset<kSlotCount>> slots_by_name_;
};

}  // namespace orrery::rdb
