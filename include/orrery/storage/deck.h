#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "orrery/runtime/lazily_freed.h"

namespace orrery::storage {

/// A copy of a collection's elements, from which the commands of one transaction draw at random. A walk over
/// the rows would have to pass all that they have removed. An element is the end of its row's key here.
struct Deck {
  /// Sorted.
  using Page = std::vector<std::string>;

  std::string prefix;   ///< of the elements' rows
  uint64_t now_ms = 0;  ///< decides which of them have expired
  uint64_t draws = 0;   ///< without pages
  /// Equal parts of the hash order. A page is read when a draw first needs it.
  runtime::LazilyFreed<std::vector<std::optional<Page>>, /*kFreedAtOnceMax=*/512> pages = {};
  size_t bytes = 0;                       ///< of their elements
  std::vector<std::string> changed = {};  ///< the pages may be wrong about these
};

}  // namespace orrery::storage
