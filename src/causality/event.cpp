#include "orrery/causality/event.h"

#include <utility>

#include "orrery/causality/voided_set.h"

namespace orrery::causality {
namespace {

// Enough for the slot, the dot, the time and the number of scopes.
constexpr size_t kHeadBytesMax = 64;
static_assert(kHeadBytesMax > kDotBytesMax + sizeof(HybridTime) + 2 * Encoder::kVarintBytesMax);
// EncodeEvent keeps its buffer from call to call, up to this size.
constexpr size_t kBufferBytesKept = 4096;

void EncodeChange(const RowChange& change, Encoder* out) {
  out->PutBytes(change.row_key);
  out->PutVarint(change.removed.size());
  for (const CellId& id : change.removed) EncodeCellId(id, out);
  out->PutVarint(change.added.size());
  for (const Cell& cell : change.added) EncodeCell(cell, out);
}

void DecodeChange(Decoder* in, RowChange* change) {
  change->row_key.assign(in->GetBytes());
  const uint64_t removed = in->GetCount(11);
  change->removed.clear();
  change->removed.reserve(removed);
  for (uint64_t i = 0; i < removed && in->ok(); ++i) change->removed.push_back(DecodeCellId(in));
  const uint64_t added = in->GetCount(20);
  change->added.resize(added);
  for (uint64_t i = 0; i < added && in->ok(); ++i) DecodeCell(in, &change->added[i]);
}

// Not inlined: GCC 12 gives a false warning when it sees the move of a string that it knows to be long.
[[gnu::noinline]] std::string TakeBuffer(std::string* buffer) {
  return std::exchange(*buffer, {});
}

}  // namespace

// Backlogs keep events for a long time, so the returned string should have no spare capacity. The bytes are
// therefore collected in a reused buffer first.
std::string EncodeEvent(const Event& event) {
  static thread_local std::string gathered;
  gathered.clear();
  Encoder out(&gathered);
  PieceEncoder<kHeadBytesMax> head;
  head.PutU16(event.slot);
  Encode(event.dot, &head);
  head.PutU64(event.hlc);
  head.PutVarint(event.scopes.size());
  out.PutRaw(head.bytes());
  for (const ScopeRemoval& scope : event.scopes) EncodeScope(scope, &out);
  out.PutVarint(event.changes.size());
  for (const RowChange& change : event.changes) EncodeChange(change, &out);
  if (gathered.size() <= kBufferBytesKept) return gathered;
  return TakeBuffer(&gathered);
}

EventPtr MakeEventPtr(const Event& event) {
  return std::make_shared<const EncodedEvent>(EncodedEvent{event.slot, event.dot, EncodeEvent(event)});
}

bool DecodeEvent(std::string_view bytes, Event* event) {
  Decoder in(bytes);
  event->slot = in.GetU16();
  event->dot = DecodeDot(&in);
  event->hlc = in.GetU64();
  const uint64_t scopes = in.GetCount(3);
  event->scopes.clear();
  for (uint64_t i = 0; i < scopes && in.ok(); ++i) event->scopes.push_back(DecodeScope(&in));
  const uint64_t changes = in.GetCount(3);
  event->changes.resize(changes);
  for (uint64_t i = 0; i < changes && in.ok(); ++i) DecodeChange(&in, &event->changes[i]);
  return in.done() && event->slot < kSlotCount && event->dot.counter > 0;
}

std::string_view FirstRowKeyOf(const EncodedEvent& event) {
  Decoder in(event.bytes);
  in.GetU16();
  DecodeDot(&in);
  in.GetU64();
  const bool has_scopes = in.GetVarint() > 0;
  return has_scopes || in.GetVarint() == 0 ? std::string_view() : in.GetBytes();
}

EventPtr EventPtrFromBytes(std::string_view bytes) {
  Decoder in(bytes);
  EncodedEvent event;
  event.slot = in.GetU16();
  event.dot = DecodeDot(&in);
  if (!in.ok() || event.slot >= kSlotCount || event.dot.counter == 0) return nullptr;
  event.bytes = std::string(bytes);
  return std::make_shared<const EncodedEvent>(std::move(event));
}

}  // namespace orrery::causality
