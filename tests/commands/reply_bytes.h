#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace orrery::commands {

// Expected replies in RESP.

inline std::string Bulk(std::string_view text) {
  return "$" + std::to_string(text.size()) + "\r\n" + std::string(text) + "\r\n";
}

inline std::string Array(const std::vector<std::string_view>& texts) {
  std::string reply = "*" + std::to_string(texts.size()) + "\r\n";
  for (const std::string_view text : texts) reply += Bulk(text);
  return reply;
}

}  // namespace orrery::commands
