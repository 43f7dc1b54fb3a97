#pragma once

#include <istream>
#include <string>
#include <vector>

#include "orrery/base/status.h"

namespace orrery::importer {

/// Reads the manifest of an append-only directory. Returns the files to load, base first: at least one, each
/// once, and all in that directory. Error messages are for the user.
Result<std::vector<std::string>> ParseManifest(std::istream& in);

}  // namespace orrery::importer
