#pragma once

#include <string>
#include <vector>

#include "orrery/causality/slot_clock.h"
#include "simulation/history.h"
#include "simulation/operation.h"

namespace orrery::simulation {

/// Whether the collection has exactly the elements that it must have at this clock, judged only by the
/// clients' commands and what each of them saw. An added element must exist unless a command saw it and then
/// removed it. A hash field must not show a value that a command saw and then overwrote. Returns the
/// difference; empty if there is none.
///
/// REQUIRES: IsElementKind() is true for the key's kind; `operations` contains all operations on the key.
std::string ElementDifference(const History& history, SlotId slot, const causality::SlotClock& clock,
                              const std::string& key, const std::vector<const Operation*>& operations);

/// Whether keys of this kind are changed only by DEL and by commands that name the elements that they add or
/// remove.
bool IsElementKind(char kind);

}  // namespace orrery::simulation
