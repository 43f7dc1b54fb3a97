#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace orrery::server {

/// The limits of this process's control group and of the groups above it. Containers and systemd's services
/// have such limits. Empty where there is none.
struct ContainerLimits {
  std::optional<double> cores;  ///< CPU quota
  std::optional<uint64_t> memory_bytes;
};

/// Reads control groups of version 1 and 2. root: a folder to use instead of "/", for tests.
ContainerLimits ReadContainerLimits(const std::string& root = "");

/// How many of the allowed cores the process can keep busy within its quota. At least one.
uint32_t UsableCores(uint32_t allowed_cores, const ContainerLimits& limits);
/// The same for this process.
uint32_t UsableCores();
/// The machine's memory, or the container's limit if that is lower.
uint64_t UsableMemoryBytes();

}  // namespace orrery::server
