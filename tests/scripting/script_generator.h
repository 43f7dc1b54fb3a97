#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// Random scripts whose reply describes all that they have computed. A seed always gives the same script. No
// script depends on an address or on the collector, so the engine and Redis must give the same reply.

namespace orrery::scripting {

/// Names such as "string.sub", sorted.
std::vector<std::string_view> GeneratedFunctions();

/// Calls one of these functions with fitting, extreme or wrong arguments.
std::string GenerateCall(std::string_view function, uint32_t seed);

/// Works on tables with holes, varargs, coroutines and metatables.
std::string GenerateProgram(uint32_t seed);

}  // namespace orrery::scripting
