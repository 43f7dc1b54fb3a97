#pragma once

#include <cstdint>

namespace orrery::commands {

/// Which commands become transactions when their keys are in several slots (`atomic-commands`).
enum class AtomicCommands : uint8_t {
  kNone,
  kWrites,  ///< those that write, except DEL and UNLINK
  kAll,
};

}  // namespace orrery::commands
