#include "orrery/base/hash.h"

#include "orrery/base/hash_of_pieces.h"

// Keys are short, so a call into the shared library would take as long as the hashing.
#define XXH_INLINE_ALL
#include <xxhash.h>

namespace orrery {

uint64_t Hash64(std::string_view bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

uint64_t HashOfPieces(const std::function<std::string_view()>& next_piece) {
  XXH3_state_t state{};
  XXH3_64bits_reset(&state);
  for (std::string_view piece = next_piece(); !piece.empty(); piece = next_piece())
    XXH3_64bits_update(&state, piece.data(), piece.size());
  return XXH3_64bits_digest(&state);
}

}  // namespace orrery
