#pragma once

#include <cstddef>
#include <string_view>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// The options of MIGRATE host port key db timeout [COPY] [REPLACE] [AUTH password | AUTH2 user password]
/// [KEYS key...].
struct MigrateArguments {
  std::string_view error;  ///< if not empty, the options are invalid
  bool copies = false;
  bool replaces = false;
  Args credentials;  ///< the arguments for AUTH
  size_t first_key = 3;
  size_t key_count = 1;
};

/// Does not check the numbers. The result points into the arguments. Pure. REQUIRES: they fit the arity.
MigrateArguments ParseMigrate(Args args);

}  // namespace orrery::commands
