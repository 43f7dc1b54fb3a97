#include "orrery/base/hash.h"

// Keys are short, so a call into the shared library would take as long as the hashing.
#define XXH_INLINE_ALL
#include <xxhash.h>

namespace orrery {

uint64_t Hash64(std::string_view bytes, uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace orrery
