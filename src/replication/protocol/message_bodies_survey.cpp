// Bodies of the messages for surveys, for eviction and for pruning old incarnations.

#include "replication/protocol/message_bodies.h"

namespace orrery::replication::bodies {
namespace {

void PutSlots(const std::bitset<kSlotCount>& slots, Encoder* out) {
  for (uint32_t first = 0; first < kSlotCount; first += 8) {
    unsigned byte = 0;
    for (uint32_t i = 0; i < 8; ++i) byte |= slots[first + i] ? 1U << i : 0U;
    out->PutU8(static_cast<uint8_t>(byte));
  }
}

std::bitset<kSlotCount> ReadSlots(Decoder* in) {
  std::bitset<kSlotCount> slots;
  const std::string_view bytes = in->GetRaw(kSlotCount / 8);
  for (uint32_t slot = 0; slot < kSlotCount && in->ok(); ++slot) {
    slots[slot] = (static_cast<uint8_t>(bytes[slot / 8]) >> (slot % 8) & 1) != 0;
  }
  return slots;
}

PruneAskMessage::Step ReadStep(Decoder* in) {
  const uint8_t step = in->GetU8();
  if (step < 1 || step > 5) in->Fail();
  return static_cast<PruneAskMessage::Step>(step);
}

}  // namespace

void Body(const FillMessage& m, Encoder* out) {
  for (const uint64_t n : {m.number, m.bytes, m.limit, m.grown, m.keys, m.evictable_keys}) out->PutVarint(n);
  out->PutU8(m.is_stuck ? 1 : 0);
}
void Read(Decoder* in, FillMessage* m) {
  for (uint64_t* n : {&m->number, &m->bytes, &m->limit, &m->grown, &m->keys, &m->evictable_keys})
    *n = in->GetVarint();
  m->is_stuck = in->GetU8() != 0;
}

void Body(const SurveyMessage& m, Encoder* out) {
  out->PutU64(m.survey_id);
  out->PutU8(m.db);
  if (m.skips_slots) out->PutU8(1);
}
void Read(Decoder* in, SurveyMessage* m) {
  m->survey_id = in->GetU64();
  m->db = in->GetU8();
  m->skips_slots = in->remaining() > 0;
  if (m->skips_slots && in->GetU8() != 1) in->Fail();
}

void Body(const SurveyReplyMessage& m, Encoder* out) {
  out->PutU64(m.survey_id);
  out->PutU16(m.loop);
  out->PutU16(m.loops);
  PutSlots(m.in_service, out);
  out->PutVarint(m.entries.size());
  for (const auto& entry : m.entries) {
    out->PutU16(entry.slot);
    out->PutU64(entry.clock_hash);
    out->PutVarint(entry.keys);
  }
  out->PutVarint(m.hinted.size());
  for (SlotId slot : m.hinted) out->PutU16(slot);
  if (m.oldest_flush != 0) out->PutU64(m.oldest_flush);
}
void Read(Decoder* in, SurveyReplyMessage* m) {
  m->survey_id = in->GetU64();
  m->loop = in->GetU16();
  m->loops = in->GetU16();
  if (m->loop >= m->loops) in->Fail();
  m->in_service = ReadSlots(in);
  const uint64_t entries = in->GetCount(11);
  for (uint64_t i = 0; i < entries && in->ok(); ++i) {
    const SlotId slot = ReadSlot(in);
    if (i > 0 && slot <= m->entries.back().slot) in->Fail();
    const uint64_t clock_hash = in->GetU64();
    m->entries.push_back({slot, clock_hash, in->GetVarint()});
  }
  const uint64_t hinted = in->GetCount(2);
  for (uint64_t i = 0; i < hinted && in->ok(); ++i) m->hinted.push_back(ReadSlot(in));
  if (in->remaining() > 0) m->oldest_flush = in->GetU64();
}

void Body(const PruneAskMessage& m, Encoder* out) {
  out->PutU64(m.round);
  out->PutU8(static_cast<uint8_t>(m.step));
  out->PutU64(m.members_hash);
  out->PutVarint(m.entries.size());
  for (const auto& entry : m.entries) {
    out->PutU16(entry.slot);
    out->PutU64(entry.homes_hash);
    EncodeOldIncarnations(entry.incarnations, out);
  }
}
void Read(Decoder* in, PruneAskMessage* m) {
  m->round = in->GetU64();
  m->step = ReadStep(in);
  m->members_hash = in->GetU64();
  const uint64_t entries = in->GetCount(12);
  for (uint64_t i = 0; i < entries && in->ok(); ++i) {
    const SlotId slot = ReadSlot(in);
    const uint64_t homes_hash = in->GetU64();
    m->entries.push_back({slot, homes_hash, DecodeOldIncarnations(in)});
  }
}

void Body(const PruneAnswerMessage& m, Encoder* out) {
  out->PutU64(m.round);
  out->PutU8(static_cast<uint8_t>(m.step));
  out->PutVarint(m.entries.size());
  for (const auto& entry : m.entries) {
    out->PutU16(entry.slot);
    out->PutU8(entry.agrees ? 1 : 0);
  }
}
void Read(Decoder* in, PruneAnswerMessage* m) {
  m->round = in->GetU64();
  m->step = ReadStep(in);
  const uint64_t entries = in->GetCount(3);
  for (uint64_t i = 0; i < entries && in->ok(); ++i) {
    const SlotId slot = ReadSlot(in);
    m->entries.push_back({slot, in->GetU8() != 0});
  }
}

}  // namespace orrery::replication::bodies
