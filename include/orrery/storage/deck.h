#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orrery/base/packed_strings.h"

namespace orrery::storage {

/// A list from which the commands of one transaction draw a collection's elements at random. A search in the
/// rows would have to pass all that they have removed.
struct Deck {
  std::string prefix;  ///< of the elements' rows
  uint64_t draws = 0;  ///< without the list
  PackedStrings elements = {};
  std::vector<uint32_t> left = {};  ///< indexes of these, without those that a draw has found removed
};

}  // namespace orrery::storage
