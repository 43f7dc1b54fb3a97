#pragma once

#include <cstdint>

#include "orrery/commands/batch.h"
#include "orrery/runtime/clock.h"
#include "server/config/config.h"
#include "server/process/log.h"

namespace orrery::server {

class Worker;

/// The options of a loop's Lua engine. The clock and the log must outlive the engine.
scripting::EngineOptions EngineOptionsFor(const runtime::Clock* clock, Log* log, uint64_t random_seed);

/// Connects the scripts that run on the worker's loop to its settings, commands and counters. Call it again
/// when the settings change. No script may run after the worker is destroyed.
void ConfigureScriptHost(Worker& worker, commands::ScriptHost* host);

}  // namespace orrery::server
