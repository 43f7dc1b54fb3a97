#pragma once

#include <cstddef>

namespace orrery {

/// Makes a comparison with which a long sort calls may_pause, about as often as a walk over rows would.
/// *calls must outlive it.
template <typename MayPause, typename Less>
auto PausingLess(MayPause may_pause, size_t* calls, Less less) {
  return [may_pause, calls, less](const auto& a, const auto& b) {
    constexpr size_t kCallsPerRow = 16;
    if (++*calls % kCallsPerRow == 0) may_pause();
    return less(a, b);
  };
}

}  // namespace orrery
