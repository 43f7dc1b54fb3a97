#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/codec.h"
#include "orrery/messaging/interest_table.h"

namespace orrery::messaging {

/// A set of loops of one node. On a node with more than 64 loops, several of them share a bit.
using LoopMask = uint64_t;
inline constexpr LoopMask kAllLoops = ~LoopMask{0};
constexpr LoopMask MaskOf(size_t loop) {
  return LoopMask{1} << (loop % 64);
}

/// One item of a packet. All types have the same fields, so that a reader can skip an unknown type.
struct Record {
  enum class Type : uint8_t {
    kHello = 1,        ///< the sender may have lost records in either direction, and asks for a snapshot
    kSnapshot = 2,     ///< all interests of the sender follow; `number` is 1 if not all in this packet
    kInterest = 3,     ///< `number` clients of the sender listen to the topic
    kMessage = 4,      ///< `payload` was published to the topic; `number` is 1 for a keyspace notification
    kSync = 5,         ///< asks for a kSynced with the same `number`
    kSynced = 6,       ///< the sender has processed everything before that kSync
    kKeyChange = 7,    ///< the key `name` has changed; see KeyChange
    kDropCaches = 8,   ///< `number` is a DropCause
    kSnapshotEnd = 9,  ///< of a snapshot in several packets
  };

  Type type = Type::kHello;
  TopicKind kind = TopicKind::kChannel;
  uint64_t number = 0;
  std::string_view name = {};
  std::string_view payload = {};
};

/// A packet holds the records that one loop sends to one node in one turn (docs/internals/peer-protocol.md).
struct PacketHeader {
  uint16_t loop = 0;   ///< of the sender
  uint16_t loops = 1;  ///< of the sender's node
  LoopMask recipients = 0;
};

class PacketWriter {
 public:
  PacketWriter();
  void Add(LoopMask recipients, const Record& record);
  std::string Finish(uint16_t loop, uint16_t loops) &&;

 private:
  std::string bytes_;
  LoopMask recipients_ = 0;
};

/// Any input is safe to read. Views point into the input.
class PacketReader {
 public:
  explicit PacketReader(std::string_view packet);
  const PacketHeader& header() const { return header_; }
  /// Reads the next record for this loop. False at the end and at malformed bytes.
  bool Next(uint16_t loop, Record* record);

 private:
  Decoder in_;
  PacketHeader header_;
};

}  // namespace orrery::messaging
