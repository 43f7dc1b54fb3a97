#pragma once

#include <cstdint>
#include <string>

#include "orrery/base/big_endian.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {

/// The key of a piece of an unfinished event or merge, in Table::kSlots. It is next to the slot's state, so
/// that a lost table file takes both.
inline std::string SliceKey(SlotId slot, char mark, uint64_t number) {
  std::string key = storage::SlotPrefix(slot) + mark;
  AppendBigEndian(number, sizeof(number), &key);
  return key;
}

}  // namespace orrery::replication
