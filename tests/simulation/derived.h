#pragma once

#include <optional>
#include <string>

#include "orrery/base/slot.h"
#include "orrery/storage/row_store.h"

namespace orrery::simulation {

/// Compares the data that the store derives from a slot's rows (key counts, expiry times, summaries and
/// orders of collections) with a fresh computation. Returns the difference; empty if there is none.
std::string DerivedDifference(const storage::RowStore& store, SlotId slot);

/// The sum over the rows of the slot; nullopt if they cannot be read.
std::optional<uint64_t> LogicalBytesOf(const storage::RowStore& store, SlotId slot);

}  // namespace orrery::simulation
