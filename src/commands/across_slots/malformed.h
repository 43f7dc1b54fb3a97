#pragma once

#include <string_view>

namespace orrery::commands {

// What the client gets if an operation cannot parse the reply of a slot.
inline constexpr std::string_view kMalformedRows = "-ERR A node sent malformed rows\r\n";
inline constexpr std::string_view kMalformedPage = "-ERR A node sent a malformed page of keys\r\n";
inline constexpr std::string_view kMalformedReply = "-ERR A node sent a malformed reply\r\n";

}  // namespace orrery::commands
