#include <cctype>

#include "server/config/setting.h"

namespace orrery::server {

bool ParseMemory(std::string_view text, uint64_t* bytes) {
  size_t digits = 0;
  uint64_t value = 0;
  while (digits < text.size() && text[digits] >= '0' && text[digits] <= '9') {
    const auto digit = static_cast<uint64_t>(text[digits++] - '0');
    if (__builtin_mul_overflow(value, uint64_t{10}, &value) || __builtin_add_overflow(value, digit, &value))
      return false;
  }
  if (digits == 0 && !text.empty()) return false;
  std::string unit;
  for (char c : text.substr(digits)) unit += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  static constexpr std::pair<std::string_view, uint64_t> kUnits[] = {{"", 1},
                                                                     {"b", 1},
                                                                     {"k", 1000},
                                                                     {"kb", 1024},
                                                                     {"m", 1000 * 1000},
                                                                     {"mb", 1024 * 1024},
                                                                     {"g", 1000000000},
                                                                     {"gb", 1024 * 1024 * 1024}};
  for (const auto& [name, factor] : kUnits) {
    if (unit == name) return !__builtin_mul_overflow(value, factor, bytes);
  }
  return false;
}

std::string FormatMemory(uint64_t bytes) {
  static constexpr std::pair<std::string_view, uint64_t> kUnits[] = {
      {"gb", uint64_t{1} << 30}, {"mb", uint64_t{1} << 20}, {"kb", uint64_t{1} << 10}};
  for (const auto& [name, factor] : kUnits) {
    if (bytes >= factor && bytes % factor == 0) return std::to_string(bytes / factor) + std::string(name);
  }
  return std::to_string(bytes);
}

}  // namespace orrery::server
