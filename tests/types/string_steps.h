#pragma once

#include <optional>
#include <string_view>

#include "orrery/types/string_type.h"
#include "types/test_slot.h"

namespace orrery::types {

// What the tests of strings do to one key of a TestSlot.

inline constexpr std::string_view kKey = "key";

inline StringKey At(storage::Transaction& transaction, std::string_view key = kKey) {
  return {&transaction, 0, key};
}

inline std::optional<causality::Event> Set(TestSlot& slot, std::string_view value,
                                           Lifetime lifetime = Lifetime::Forever()) {
  return slot.Run([&](storage::Transaction& transaction) { At(transaction).Set(value, lifetime); });
}

inline std::optional<causality::Event> Increment(TestSlot& slot, int64_t delta) {
  return slot.Run([&](storage::Transaction& transaction) { At(transaction).Increment(delta); });
}

}  // namespace orrery::types
