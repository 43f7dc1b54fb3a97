#pragma once

#include <cstdint>

namespace orrery::server {

/// Which commands of a pipeline wait for earlier ones in other slots (`ordered-pipelines`).
enum class OrderedPipelines : uint8_t {
  kNone,
  kAdditions,  ///< see AdditionOrder
  kWrites,     ///< all, except a read that follows only reads
  kAll,
};

inline bool OrdersAllWrites(OrderedPipelines setting) {
  return setting >= OrderedPipelines::kWrites;
}

}  // namespace orrery::server
