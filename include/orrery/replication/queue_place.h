#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/big_endian.h"

namespace orrery::replication {

/// See BlockedRequests.
inline constexpr uint64_t kUsualSpareElements = 16;

/// The bytes of Request::place. Places sort by the wall clock, which nodes can compare, then by arrival on
/// the entry loop, then randomly.
struct QueuePlace {
  /// For a client that must have a key to itself. No key has this many elements, and sums do not overflow.
  static constexpr uint64_t kWholeKey = uint64_t{1} << 40;

  uint64_t wall_ms = 0;
  uint64_t arrival = 0;
  uint64_t random = 0;
  uint64_t demand = kWholeKey;  ///< the most elements that the client takes

  std::string ToBytes() const {
    std::string bytes;
    for (const uint64_t word : {wall_ms, arrival, random}) AppendBigEndian(word, kWordBytes, &bytes);
    if (demand < kWholeKey) AppendBigEndian(demand, kWordBytes, &bytes);
    return bytes;
  }

  /// Versions before 0.3 send none.
  static uint64_t DemandIn(std::string_view bytes) {
    return bytes.size() == 4 * kWordBytes ? std::min(ReadBigEndian64(bytes.substr(3 * kWordBytes)), kWholeKey)
                                          : kWholeKey;
  }

 private:
  static constexpr size_t kWordBytes = 8;
};

}  // namespace orrery::replication
