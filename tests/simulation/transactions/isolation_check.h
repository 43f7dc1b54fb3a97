#pragma once

#include <string>
#include <vector>

#include "simulation/operation.h"

// What the clients of transactions may see while nothing fails. Each function describes the first violation,
// or returns an empty string.

namespace orrery::simulation {

/// The balances of each audit add up to zero.
std::string AuditViolation(const std::vector<const Call*>& calls);
/// All twins together behave like one key of a single Redis, even for reads outside of transactions.
std::string TwinViolation(const std::vector<const Call*>& calls);
/// No two CAS commands set a key to the same value, and none fails unless another one wrote meanwhile.
std::string WatchViolation(const std::vector<const Call*>& calls);

}  // namespace orrery::simulation
