// Bodies of the messages for placements and their transfer.

#include "replication/protocol/message_bodies.h"

namespace orrery::replication::bodies {

void Body(const OwnershipMessage& m, Encoder* out) {
  out->PutVarint(m.records.size());
  for (const PlacementRecord& record : m.records) EncodePlacementRecord(record, out);
}
void Read(Decoder* in, OwnershipMessage* m) {
  const uint64_t count = in->GetCount(21);
  for (uint64_t i = 0; i < count && in->ok(); ++i) m->records.push_back(DecodePlacementRecord(in));
}

void Body(const OwnershipHashMessage& m, Encoder* out) {
  out->PutU64(m.hash);
}
void Read(Decoder* in, OwnershipHashMessage* m) {
  m->hash = in->GetU64();
}

void Body(const OwnershipDigestsMessage& m, Encoder* out) {
  out->PutU8(m.answer ? 1 : 0);
  for (const uint64_t digest : m.digests) out->PutU64(digest);
}
void Read(Decoder* in, OwnershipDigestsMessage* m) {
  m->answer = in->GetU8() != 0;
  for (uint64_t& digest : m->digests) digest = in->GetU64();
}

void Body(const TransferAskMessage& m, Encoder* out) {
  out->PutU16(m.slot);
  out->PutU8(m.index);
  out->PutVarint(m.version);
  m.clock.Encode(out);
}
void Read(Decoder* in, TransferAskMessage* m) {
  m->slot = ReadSlot(in);
  m->index = in->GetU8();
  m->version = in->GetVarint();
  m->clock = SlotClock::Decode(in);
}

void Body(const TransferGrantMessage& m, Encoder* out) {
  out->PutU16(m.slot);
  out->PutU8(m.index);
  out->PutVarint(m.version);
  m.clock.Encode(out);
}
void Read(Decoder* in, TransferGrantMessage* m) {
  m->slot = ReadSlot(in);
  m->index = in->GetU8();
  m->version = in->GetVarint();
  m->clock = SlotClock::Decode(in);
}

void Body(const ReachCheckMessage& m, Encoder* out) {
  out->PutU16(m.slot);
  out->PutU16(m.loops);
}
void Read(Decoder* in, ReachCheckMessage* m) {
  m->slot = ReadSlot(in);
  m->loops = in->GetU16();
}

}  // namespace orrery::replication::bodies
