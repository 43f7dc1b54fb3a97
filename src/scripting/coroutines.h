#pragma once

#include "scripting/run.h"

// A script's own coroutines. When the engine suspends one, all that wait for it yield too. The engine later
// resumes the innermost one directly, and passes its results outward. Each switch carries exactly one value,
// because sandbox.lua packs arguments and results into a table.

namespace orrery::scripting {

/// Adds resume, yield, status and running to the table on top.
void AddCoroutineFunctions(lua_State* lua);

/// Moves the outcome of the innermost coroutine to the one that resumed it. Returns the number of values.
int ReturnToResumer(RunState* run, int status);

/// Marks the coroutines that the run is in as dead. A library may still hold them in a variable.
void AbandonCoroutines(RunState* run);

}  // namespace orrery::scripting
