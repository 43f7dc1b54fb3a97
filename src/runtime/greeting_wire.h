#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/node_id.h"

namespace orrery::runtime::greeting {

// The bytes of the greeting's messages (docs/internals/peer-protocol.md), for both sides.

/// The first bytes in each direction of a link. No text protocol begins like this. The newline makes a server
/// of a text protocol answer at once, with an error that shows what it is.
inline constexpr std::string_view kMagic("\xd0ORRERY\n", 8);
/// The kind and the length of the body.
inline constexpr size_t kMessageHeaderBytes = 3;
inline constexpr size_t kBodyMaxBytes = 240;

enum Kind : uint8_t { kHello = 1, kChallenge = 2, kProof = 3, kWelcome = 4, kRefusal = 5 };

struct Message {
  uint8_t kind = 0;
  std::string_view body;
  std::string_view whole;  ///< with its header and, in the first message of a direction, kMagic
};

enum class Parse { kNeedMore, kMessage, kStranger, kMalformed };
/// Reads the message at the start of bytes. first: it must begin with kMagic.
Parse ParseMessage(std::string_view bytes, bool first, Message* message);

/// Makes a message. first: begin it with kMagic.
std::string MakeMessage(Kind kind, std::string_view body, bool first);

/// The fields that Hello and Challenge have in common.
struct Introduction {
  std::string_view cluster;
  NodeId id;
  uint64_t incarnation = 0;
  uint16_t loop_index = 0;
  uint16_t loop_count = 0;
  std::string_view nonce;
};
void PutIntroduction(const Introduction& introduction, std::string* out);
/// Returns false if the introduction is malformed or makes no sense. Ignores the bytes after it, which later
/// versions may use.
bool ReadIntroduction(std::string_view bytes, Introduction* introduction);

/// Guesses from the first bytes what the other side is.
std::string DescribeStranger(std::string_view bytes);
/// Replaces unprintable bytes with dots, for the log.
std::string Printable(std::string_view bytes);

/// The proofs of the two sides. Each covers everything that both sides have sent.
std::string DialMac(std::string_view secret, std::string_view hello, std::string_view challenge,
                    uint64_t known_incarnation, uint64_t dead_link);
std::string AcceptMac(std::string_view secret, std::string_view hello, std::string_view challenge,
                      std::string_view proof, uint64_t known_incarnation);

}  // namespace orrery::runtime::greeting
