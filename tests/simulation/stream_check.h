#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "orrery/causality/slot_clock.h"
#include "orrery/storage/row_store.h"
#include "simulation/history.h"
#include "simulation/operation.h"

namespace orrery::simulation {

/// Checks a key of kind u: a stream with the one group "g", which no client moves or destroys.
///
///   - An entry stays until a command that has seen it trims or deletes it.
///   - Its ID is above all IDs that its coordinator has seen, and no other node generates the same ID.
///   - It was delivered or is still due. No coordinator that knows of a delivery repeats it.
///   - It is pending exactly if it has a delivery that no XACK has seen.
///   - The IDs in each reply rise, and the derived counts match the rows.
///
/// `store` and `clock` belong to a home at rest. Returns the difference; empty if there is none.
std::string StreamDifference(const History& history, const storage::RowStore& store,
                             const causality::SlotClock& clock, const std::string& key,
                             const std::map<uint64_t, Operation*>& operations);

/// How many values one actor may leave in a row. 1, except for some rows of streams.
size_t ValuesPerActorMax(const std::string& row_key);

/// The IDs of the key's entries in a reply of XREAD or XREADGROUP.
std::vector<std::string> IdsInReadReply(const std::string& reply, const std::string& key);

}  // namespace orrery::simulation
