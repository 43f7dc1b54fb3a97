#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/slot.h"
#include "orrery/commands/command_keys.h"

namespace orrery::commands {

/// The keys of one command that share a slot.
struct SlotPart {
  SlotId slot = 0;
  /// Zero-based indexes into the command's keys; ascending, never empty.
  absl::InlinedVector<uint32_t, 4> keys;
};

/// The slot that all keys share, or nullopt if they differ or there are none. Does not allocate.
std::optional<SlotId> CommonSlot(const CommandSpec& spec, Args args);

/// Groups keys by slot, one at a time. Parts are ordered by their first key.
class SlotSplitter {
 public:
  explicit SlotSplitter(size_t keys_max);
  void Add(std::string_view key);
  std::vector<SlotPart> TakeParts() { return std::move(parts_); }

 private:
  std::vector<SlotPart> parts_;
  /// A hash table with linear probing. An entry is the index of a slot's part, plus one.
  absl::InlinedVector<uint16_t, 128> table_;
  uint32_t keys_ = 0;
};

std::vector<SlotPart> SplitBySlot(const CommandSpec& spec, Args args);

/// Whether one of the words is so long that a request should borrow them.
bool HasLongWord(Args words);

/// The arguments for one part: the command name, then each key with its values. They borrow from
/// `shared` if they are long.
replication::Arguments PartArguments(const KeyRange& range, Args args, const SlotPart& part,
                                     const SharedStringsPtr& shared = nullptr);

}  // namespace orrery::commands
