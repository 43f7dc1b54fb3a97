#pragma once

#include <algorithm>

namespace orrery {

/// Sorts the values of a vector, and removes repetitions.
template <typename Vector>
void SortUnique(Vector* values) {
  std::ranges::sort(*values);
  values->erase(std::unique(values->begin(), values->end()), values->end());
}

}  // namespace orrery
