#pragma once

#include <string_view>

namespace orrery {

/// The first line of a reply of the Redis protocol, without its framing: the text of a status or an error, or
/// the digits of an integer. REQUIRES: the reply is not empty.
inline std::string_view ReplyLine(std::string_view reply) {
  return reply.substr(1, reply.find('\r') - 1);
}

}  // namespace orrery
