#pragma once

#include <string>
#include <string_view>

#include "orrery/base/slot.h"
#include "orrery/storage/row_key.h"

namespace orrery::storage {

/// The same key as from WithSlot, for a single call of the store. Every read and write of a row needs such
/// a key, so keys of usual length are stored in the object itself, without an allocation. view() points
/// into the object.
class SlotRowKey {
 public:
  SlotRowKey(SlotId slot, std::string_view row_key, std::string_view suffix = {})
      : size_(kSlotPrefixBytes + row_key.size() + suffix.size()) {
    if (size_ > sizeof(inline_)) {
      longer_ = WithSlot(slot, row_key);
      longer_ += suffix;
      return;
    }
    char* const at = WriteSlotPrefix(slot, inline_);
    row_key.copy(at, row_key.size());
    suffix.copy(at + row_key.size(), suffix.size());
  }
  SlotRowKey(const SlotRowKey&) = delete;
  SlotRowKey& operator=(const SlotRowKey&) = delete;

  std::string_view view() const { return {size_ > sizeof(inline_) ? longer_.data() : inline_, size_}; }

 private:
  size_t size_;
  char inline_[120];
  std::string longer_;
};

}  // namespace orrery::storage
