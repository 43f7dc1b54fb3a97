#pragma once

#include <string_view>
#include <vector>

namespace orrery::rdb {

/// Orrery's streams have no idempotent producers. Removes them from a command that Redis has logged or
/// replicated. Returns false if nothing is left to apply. REQUIRES: `words` is not empty.
[[nodiscard]] bool StripIdempotentProducers(std::vector<std::string_view>* words);

}  // namespace orrery::rdb
