// Bodies of the messages for commands: requests and replies, events, acknowledgements, probes and clocks.

#include "replication/protocol/message_bodies.h"

namespace orrery::replication::bodies {
namespace {

// A flag in the byte of the outcome: the reply is bound, and a dot follows.
constexpr uint8_t kIsHeld = 128;
// A flag in the byte of the hops: resumes_after follows the request.
constexpr uint8_t kResumes = 128;

template <typename Message>
void SlotAndDot(const Message& m, Encoder* out) {
  PieceEncoder<2 + causality::kDotBytesMax> piece;
  piece.PutU16(m.slot);
  Encode(m.upto, &piece);
  out->PutRaw(piece.bytes());
}

template <typename Message>
void ReadSlotAndDot(Decoder* in, Message* m) {
  m->slot = ReadSlot(in);
  m->upto = causality::DecodeDot(in);
}

constexpr size_t kReceiptHeadBytesMax = sizeof(SlotId) + sizeof(uint64_t) + causality::kDotBytesMax;

template <typename M, typename Out>
void ReceiptHead(const M& m, Out* out) {
  out->PutU16(m.slot);
  out->PutU64(m.request_id);
  causality::Encode(m.event, out);
}
template <typename M>
void ReadReceiptHead(Decoder* in, M* m) {
  m->slot = ReadSlot(in);
  m->request_id = in->GetU64();
  m->event = causality::DecodeDot(in);
}

}  // namespace

void Body(const ForwardMessage& m, Encoder* out) {
  PieceEncoder<17 + Encoder::kVarintBytesMax> head;
  head.PutU64(m.request_id);
  head.PutU8(static_cast<uint8_t>(m.hops | (m.resumes_after != 0 ? kResumes : 0)));
  head.PutVarint(m.age_ms);
  head.PutU64(m.count);
  out->PutRaw(head.bytes());
  EncodeRequest(m.request, out);
  if (m.resumes_after != 0) out->PutU64(m.resumes_after);
}
void Read(Decoder* in, ForwardMessage* m) {
  m->request_id = in->GetU64();
  const uint8_t hops_and_flag = in->GetU8();
  m->hops = static_cast<uint8_t>(hops_and_flag & ~kResumes);
  m->age_ms = in->GetVarint();
  m->count = in->GetU64();
  m->request = DecodeRequest(in);
  m->resumes_after = (hops_and_flag & kResumes) != 0 ? in->GetU64() : 0;
}

void Body(const ForwardReplyMessage& m, Encoder* out) {
  PieceEncoder<9 + causality::kDotBytesMax + Encoder::kVarintBytesMax> head;
  const bool is_held = m.after.counter != 0;
  head.PutU64(m.request_id);
  head.PutU8(static_cast<uint8_t>(static_cast<uint8_t>(m.response.outcome) | (is_held ? kIsHeld : 0)));
  if (is_held) Encode(m.after, &head);
  head.PutVarint(m.response.reply.size());
  out->PutRaw(head.bytes());
  out->PutRaw(m.response.reply);
}
void Read(Decoder* in, ForwardReplyMessage* m) {
  m->request_id = in->GetU64();
  const uint8_t bits = in->GetU8();
  const uint8_t outcome = bits & static_cast<uint8_t>(~kIsHeld);
  if (outcome > static_cast<uint8_t>(Outcome::kDiskError)) in->Fail();
  m->response.outcome = static_cast<Outcome>(outcome);
  m->after = (bits & kIsHeld) != 0 ? causality::DecodeDot(in) : causality::Dot();
  if ((bits & kIsHeld) != 0 && m->after.counter == 0) in->Fail();
  m->response.reply = in->GetBytes();
}

void Body(const EventMessage& m, Encoder* out) {
  out->PutVarint(m.committed);
  out->PutBytes(m.event->bytes);
}
void Read(Decoder* in, EventMessage* m) {
  m->committed = in->GetVarint();
  m->event = ReadEvent(in);
}

void Body(const AckMessage& m, Encoder* out) {
  SlotAndDot(m, out);
}
void Read(Decoder* in, AckMessage* m) {
  ReadSlotAndDot(in, m);
}

void Body(const CommitAskMessage& m, Encoder* out) {
  SlotAndDot(m, out);
}
void Read(Decoder* in, CommitAskMessage* m) {
  ReadSlotAndDot(in, m);
}

void Body(const CommitTellMessage& m, Encoder* out) {
  SlotAndDot(m, out);
}
void Read(Decoder* in, CommitTellMessage* m) {
  ReadSlotAndDot(in, m);
}

void Body(const ReceiptMessage& m, Encoder* out) {
  PieceEncoder<kReceiptHeadBytesMax + sizeof(NodeId)> head;
  ReceiptHead(m, &head);
  head.PutU64(m.entry.value);
  out->PutRaw(head.bytes());
  out->PutBytes(m.reply);
}
void Read(Decoder* in, ReceiptMessage* m) {
  ReadReceiptHead(in, m);
  m->entry = NodeId{in->GetU64()};
  m->reply = in->GetBytes();
}

void Body(const ReceiptAskMessage& m, Encoder* out) {
  ReceiptHead(m, out);
}
void Read(Decoder* in, ReceiptAskMessage* m) {
  ReadReceiptHead(in, m);
}

void Body(const ReceiptTellMessage& m, Encoder* out) {
  ReceiptHead(m, out);
  out->PutU8(m.has_event ? 1 : 0);
  out->PutBytes(m.reply);
}
void Read(Decoder* in, ReceiptTellMessage* m) {
  ReadReceiptHead(in, m);
  m->has_event = in->GetU8() != 0;
  m->reply = in->GetBytes();
}

void Body(const ProbeMessage& m, Encoder* out) {
  out->PutU16(m.slot);
  out->PutVarint(m.probe_id);
  out->PutU8(m.as_fallback ? 1 : 0);
  m.clock.Encode(out);
}
void Read(Decoder* in, ProbeMessage* m) {
  m->slot = ReadSlot(in);
  m->probe_id = in->GetVarint();
  m->as_fallback = in->GetU8() != 0;
  m->clock = SlotClock::Decode(in);
}

constexpr uint64_t kWantsSyncedBit = uint64_t{1} << 63;
constexpr uint8_t kHomeWithSyncedClock = 2;

void Body(const ClockAskMessage& m, Encoder* out) {
  out->PutU16(m.slot);
  out->PutVarint(m.ask_id | (m.wants_synced ? kWantsSyncedBit : 0));
}
void Read(Decoder* in, ClockAskMessage* m) {
  m->slot = ReadSlot(in);
  const uint64_t id = in->GetVarint();
  m->ask_id = id & ~kWantsSyncedBit;
  m->wants_synced = (id & kWantsSyncedBit) != 0;
}

void Body(const ClockTellMessage& m, Encoder* out) {
  out->PutU16(m.slot);
  out->PutVarint(m.ask_id);
  out->PutU8(m.synced ? kHomeWithSyncedClock : uint8_t{m.is_home});
  m.clock.Encode(out);
  if (m.synced) m.synced->Encode(out);
}
void Read(Decoder* in, ClockTellMessage* m) {
  m->slot = ReadSlot(in);
  m->ask_id = in->GetVarint();
  const uint8_t kind = in->GetU8();
  m->is_home = kind != 0;
  m->clock = SlotClock::Decode(in);
  if (kind == kHomeWithSyncedClock) m->synced = SlotClock::Decode(in);
}

void Body(const ProbeReplyMessage& m, Encoder* out) {
  out->PutU16(m.slot);
  out->PutVarint(m.probe_id);
  out->PutU8(m.equal ? 1 : 0);
  if (!m.equal) m.clock.Encode(out);
}
void Read(Decoder* in, ProbeReplyMessage* m) {
  m->slot = ReadSlot(in);
  m->probe_id = in->GetVarint();
  m->equal = in->GetU8() != 0;
  if (!m->equal) m->clock = SlotClock::Decode(in);
}

void Body(const LoopQuestion& m, Encoder* out) {
  out->PutVarint(m.id);
  out->PutU16(m.loop);
  out->PutU16(m.loops);
}
void Read(Decoder* in, LoopQuestion* m) {
  m->id = in->GetVarint();
  m->loop = in->GetU16();
  m->loops = in->GetU16();
  if (m->loop >= m->loops) in->Fail();
}

void Body(const TurnProbeReplyMessage& m, Encoder* out) {
  out->PutVarint(m.id);
  out->PutU16(m.loop);
  out->PutU64(m.count);
}
void Read(Decoder* in, TurnProbeReplyMessage* m) {
  m->id = in->GetVarint();
  m->loop = in->GetU16();
  m->count = in->GetU64();
  if (m->count == 0) in->Fail();
}

void Body(const ReadAskMessage& m, Encoder* out) {
  Body(static_cast<const LoopQuestion&>(m), out);
  out->PutVarint(m.slots.size());
  for (const SlotId slot : m.slots) out->PutU16(slot);
}
void Read(Decoder* in, ReadAskMessage* m) {
  Read(in, static_cast<LoopQuestion*>(m));
  m->slots.resize(in->GetCount(sizeof(SlotId)));
  for (SlotId& slot : m->slots) slot = ReadSlot(in);
}

void Body(const ReadGrantMessage& m, Encoder* out) {
  out->PutVarint(m.id);
  out->PutU16(m.loop);
  out->PutVarint(m.wall_ms);
  out->PutVarint(m.expired_ms);
  out->PutVarint(m.fingerprints.size());
  for (const uint64_t fingerprint : m.fingerprints) out->PutU64(fingerprint);
}
void Read(Decoder* in, ReadGrantMessage* m) {
  m->id = in->GetVarint();
  m->loop = in->GetU16();
  m->wall_ms = in->GetVarint();
  m->expired_ms = in->GetVarint();
  m->fingerprints.resize(in->GetCount(sizeof(uint64_t)));
  for (uint64_t& fingerprint : m->fingerprints) fingerprint = in->GetU64();
}

void Body(const CountedReplyMessage& m, Encoder* out) {
  out->PutU64(m.count);
  Body(static_cast<const ProbeReplyMessage&>(m), out);
}
void Read(Decoder* in, CountedReplyMessage* m) {
  m->count = in->GetU64();
  if (m->count == 0) in->Fail();
  Read(in, static_cast<ProbeReplyMessage*>(m));
}

void Body(const ClockMessage& m, Encoder* out) {
  out->PutU16(m.slot);
  out->PutU8(m.answer ? 1 : 0);
  m.clock.Encode(out);
}
void Read(Decoder* in, ClockMessage* m) {
  m->slot = ReadSlot(in);
  m->answer = in->GetU8() != 0;
  m->clock = SlotClock::Decode(in);
}

void Body(const EchoMessage& m, Encoder* out) {
  out->PutU16(m.slot);
  out->PutU8(m.answer ? 1 : 0);
  out->PutVarint(m.number);
}
void Read(Decoder* in, EchoMessage* m) {
  m->slot = ReadSlot(in);
  m->answer = in->GetU8() != 0;
  m->number = in->GetVarint();
}

void Body(const BehindMessage& m, Encoder* out) {
  out->PutU16(m.slot);
}
void Read(Decoder* in, BehindMessage* m) {
  m->slot = ReadSlot(in);
}

void Body(const PieceMessage& m, Encoder* out) {
  Body(PieceAckMessage{m.loop, m.number}, out);
  out->PutVarint(m.value_bytes);
  out->PutVarint(m.offset);
  out->PutBytes(m.bytes);
  out->PutBytes(m.rest);
}
void Read(Decoder* in, PieceMessage* m) {
  *m = {in->GetU16(), in->GetVarint(), in->GetVarint(), in->GetVarint(), in->GetBytes(), in->GetBytes()};
  if (m->value_bytes > UINT32_MAX || m->offset > m->value_bytes ||
      m->bytes.size() > m->value_bytes - m->offset)
    in->Fail();
}

void Body(const PieceAckMessage& m, Encoder* out) {
  out->PutU16(m.loop);
  out->PutVarint(m.number);
}
void Read(Decoder* in, PieceAckMessage* m) {
  *m = {in->GetU16(), in->GetVarint()};
}

}  // namespace orrery::replication::bodies
