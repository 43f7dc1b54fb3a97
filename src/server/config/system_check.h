#pragma once

#include <cstddef>
#include <string>

namespace orrery::server {

/// `--check-system`: looks for machine settings that slow down or limit a node. *report gets a line for each
/// check, with advice if it failed. Returns true if all checks pass.
bool CheckSystem(std::string* report);

/// `--test-memory`: writes patterns to the given amount of memory and reads them back. Returns false if the
/// data differs or the allocation fails; *report says which.
bool TestMemory(size_t megabytes, std::string* report);

}  // namespace orrery::server
