#pragma once

#include <string_view>

namespace orrery::storage {

/// The keys of Table::kSlots with this prefix say where each row journal starts.
inline constexpr std::string_view kJournalStartPrefix = "\xff\xfd";

}  // namespace orrery::storage
