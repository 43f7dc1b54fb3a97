#pragma once

#include <string>
#include <vector>

namespace orrery::importer {

bool AsksForImport(const std::vector<std::string>& args);

/// Runs `orrery-server --import`, which is a client of a running cluster. Returns the exit status.
int RunImport(const std::vector<std::string>& args);

}  // namespace orrery::importer
