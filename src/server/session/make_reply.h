#pragma once

#include <string>

#include "orrery/resp/reply_writer.h"

namespace orrery::server {

/// Serializes one reply or push message.
template <typename Write>
std::string MakeReply(resp::Protocol protocol, const Write& write) {
  std::string bytes;
  resp::ReplyWriter writer(&bytes, protocol);
  write(writer);
  return bytes;
}

}  // namespace orrery::server
