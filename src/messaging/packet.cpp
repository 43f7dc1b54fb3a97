#include "orrery/messaging/packet.h"

#include <utility>

namespace orrery::messaging {
namespace {

constexpr size_t kHeaderBytes = 12;

}  // namespace

PacketWriter::PacketWriter() : bytes_(kHeaderBytes, '\0') {}

void PacketWriter::Add(LoopMask recipients, const Record& record) {
  recipients_ |= recipients;
  PieceEncoder<2 + 2 * kVarintBytesMax> head;
  head.PutVarint(recipients);
  head.PutU8(static_cast<uint8_t>(record.type));
  head.PutU8(static_cast<uint8_t>(record.kind));
  head.PutVarint(record.number);
  Encoder out(&bytes_);
  out.PutRaw(head.bytes());
  out.PutBytes(record.name);
  out.PutBytes(record.payload);
}

std::string PacketWriter::Finish(uint16_t loop, uint16_t loops) && {
  PieceEncoder<kHeaderBytes> header;
  header.PutU16(loop);
  header.PutU16(loops);
  header.PutU64(recipients_);
  header.bytes().copy(bytes_.data(), kHeaderBytes);
  return std::move(bytes_);
}

PacketReader::PacketReader(std::string_view packet)
    : in_(packet), header_{in_.GetU16(), in_.GetU16(), in_.GetU64()} {}

bool PacketReader::Next(uint16_t loop, Record* record) {
  while (in_.remaining() > 0) {
    const LoopMask recipients = in_.GetVarint();
    *record = {static_cast<Record::Type>(in_.GetU8()), static_cast<TopicKind>(in_.GetU8()), in_.GetVarint(),
               in_.GetBytes(), in_.GetBytes()};
    const bool is_known = static_cast<size_t>(record->kind) < kTopicKinds;
    if (in_.ok() && is_known && (recipients & MaskOf(loop)) != 0) return true;
  }
  return false;
}

}  // namespace orrery::messaging
