#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

namespace orrery {

/// Like Hash64, for bytes that are not in one place. next_piece returns an empty one after the last.
uint64_t HashOfPieces(const std::function<std::string_view()>& next_piece);

}  // namespace orrery
