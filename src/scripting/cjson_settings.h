#pragma once

#include "scripting/stack.h"

// In Redis, the settings of cjson outlast a script, but no other script runs in the middle of it. Here, what
// a run sets therefore stays its own until it ends. It keeps the settings that are not in force in
// RunProgress::other_json_settings.

namespace orrery::scripting {

/// Makes the setters of the global `cjson` save a setting before a run first changes it.
void GuardJsonSettings(lua_State* lua);
/// Puts the saved settings in force, and saves those that they replace.
void SwapJsonSettings(lua_State* main, const Reference& saved);

}  // namespace orrery::scripting
