#pragma once

#include <string_view>

#include "orrery/base/inline_bytes.h"
#include "orrery/base/short_bytes.h"
#include "orrery/base/slot.h"
#include "orrery/storage/row_key.h"

namespace orrery::storage {

/// The same key as from WithSlot, for a single call of the store.
class SlotRowKey : public InlineBytes {
 public:
  SlotRowKey(SlotId slot, std::string_view row_key, std::string_view suffix = {}) {
    char* const at = WriteSlotPrefix(slot, Reset(kSlotPrefixBytes + row_key.size() + suffix.size()));
    CopyBytes(suffix, CopyBytes(row_key, at));
  }
};

}  // namespace orrery::storage
