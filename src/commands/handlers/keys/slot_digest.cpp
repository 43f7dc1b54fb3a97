#include "commands/handlers/keys/slot_digest.h"

#include <charconv>

namespace orrery::commands {

std::string HexDigits(uint64_t value) {
  char digits[kDigestDigits];
  const char* end = std::to_chars(std::begin(digits), std::end(digits), value, 16).ptr;
  const auto size = static_cast<size_t>(end - digits);
  return std::string(kDigestDigits - size, '0') + std::string(digits, size);
}

}  // namespace orrery::commands
