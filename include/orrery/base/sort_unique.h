#pragma once

#include <algorithm>
#include <functional>

namespace orrery {

/// Sorts the values of a vector, and removes repetitions.
template <typename Vector, typename Less = std::ranges::less>
void SortUnique(Vector* values, Less less = {}) {
  std::sort(values->begin(), values->end(), less);
  values->erase(std::unique(values->begin(), values->end()), values->end());
}

}  // namespace orrery
