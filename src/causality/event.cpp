#include "orrery/causality/event.h"

#include <utility>

#include "orrery/base/short_bytes.h"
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

size_t EncodedChangeBytesMax(const RowChange& change) {
  size_t bytes =
      3 * Encoder::kVarintBytesMax + change.row_key.size() + change.removed.size() * (kDotBytesMax + 1);
  for (const Cell& cell : change.added) bytes += EncodedCellBytesMax(cell);
  return bytes;
}

void EncodeHead(const Event& event, Encoder* out) {
  PieceEncoder<kHeadBytesMax> head;
  head.PutU16(event.slot);
  Encode(event.dot, &head);
  head.PutU64(event.hlc);
  head.PutVarint(event.scopes.size());
  out->PutRaw(head.bytes());
}

void DecodeChange(Decoder* in, RowChange* change) {
  AssignBytes(in->GetBytes(), &change->row_key);
  const uint64_t removed = in->GetCount(11);
  change->removed.clear();
  change->removed.reserve(removed);
  for (uint64_t i = 0; i < removed && in->ok(); ++i) change->removed.push_back(DecodeCellId(in));
  const uint64_t added = in->GetCount(20);
  change->added.resize(added);
  for (uint64_t i = 0; i < added && in->ok(); ++i) DecodeCell(in, &change->added[i]);
}

Decoder AtScopes(std::string_view event_bytes) {
  Decoder in(event_bytes);
  in.GetU16();
  DecodeDot(&in);
  in.GetU64();
  return in;
}

}  // namespace

// Backlogs keep events for a long time, so the returned string should have no spare capacity. The bytes are
// therefore collected in a reused buffer first.
std::string EncodeEvent(const Event& event) {
  static thread_local std::string gathered;
  gathered.clear();
  Encoder out(&gathered);
  EncodeHead(event, &out);
  for (const ScopeRemoval& scope : event.scopes) EncodeScope(scope, &out);
  out.PutVarint(event.changes.size());
  for (const RowChange& change : event.changes) EncodeChange(change, &out);
  if (gathered.size() <= kBufferBytesKept) return gathered;
  return std::exchange(gathered, {});
}

void EncodedChanges::Append(const RowChange& change) {
  constexpr size_t kPieceBytes = size_t{256} << 10;
  const size_t bytes_max = EncodedChangeBytesMax(change);
  if (pieces.empty() || pieces.back().size() + bytes_max > pieces.back().capacity())
    pieces.emplace_back().reserve(std::max(kPieceBytes, bytes_max));
  Encoder out(&pieces.back());
  EncodeChange(change, &out);
  ++count;
}

// Reserves what the changes may need, because growing would copy them without a pause.
std::string EncodeLargeEvent(const Event& event, const AfterPiece& after_step, EncodedChanges first) {
  std::string bytes;
  Encoder out(&bytes);
  EncodeHead(event, &out);
  for (const ScopeRemoval& scope : event.scopes) {
    const size_t before = bytes.size();
    EncodeScope(scope, &out);
    after_step(bytes.size() - before);
  }
  out.PutVarint(first.count + event.changes.size());
  size_t bytes_max = bytes.size();
  for (const std::string& piece : first.pieces) bytes_max += piece.size();
  for (const RowChange& change : event.changes) {
    bytes_max += EncodedChangeBytesMax(change);
    after_step(0);
  }
  bytes.reserve(bytes_max);
  for (std::string& stored : first.pieces) {
    const std::string piece = std::move(stored);  // frees it
    bytes.append(piece);
    after_step(piece.size());
  }
  for (const RowChange& change : event.changes) {
    const size_t before = bytes.size();
    EncodeChange(change, &out);
    after_step(bytes.size() - before);
  }
  return bytes;
}

EventPtr MakeEventPtr(const Event& event) {
  return std::make_shared<const EncodedEvent>(EncodedEvent{event.slot, event.dot, EncodeEvent(event)});
}

EventReader::EventReader(std::string_view bytes, Event* event) : in_(bytes) {
  event->slot = in_.GetU16();
  event->dot = DecodeDot(&in_);
  event->hlc = in_.GetU64();
  if (event->slot >= kSlotCount || event->dot.counter == 0) in_.Fail();
  scopes_left_ = in_.GetCount(3);
  if (scopes_left_ == 0) changes_left_ = in_.GetCount(3);
}

std::optional<ScopeRemoval> EventReader::NextScope() {
  if (scopes_left_ == 0) return std::nullopt;
  ScopeRemoval scope = DecodeScope(&in_);
  if (--scopes_left_ == 0) changes_left_ = in_.GetCount(3);
  return in_.ok() ? std::optional(std::move(scope)) : std::nullopt;
}

bool EventReader::Next(RowChange* change) {
  if (changes_left_ == 0 || !in_.ok()) return false;
  --changes_left_;
  DecodeChange(&in_, change);
  return in_.ok();
}

std::vector<RowChange> EventReader::NextChanges(size_t count_max, size_t bytes_max) {
  const size_t count = std::min(count_max, changes_left_);
  const size_t bytes_before = bytes_left();
  std::vector<RowChange> changes;
  changes.reserve(count);
  while (changes.size() < count && bytes_before - bytes_left() < bytes_max) Next(&changes.emplace_back());
  return changes;
}

bool DecodeEvent(std::string_view bytes, Event* event) {
  EventReader reader(bytes, event);
  event->scopes.clear();
  while (auto scope = reader.NextScope()) event->scopes.push_back(*std::move(scope));
  event->changes.resize(reader.changes_left());
  for (RowChange& change : event->changes) reader.Next(&change);
  return reader.done();
}

std::string_view FirstRowKeyOf(const EncodedEvent& event) {
  Decoder in = AtScopes(event.bytes);
  const bool has_scopes = in.GetVarint() > 0;
  return has_scopes || in.GetVarint() == 0 ? std::string_view() : in.GetBytes();
}

bool HasScopes(std::string_view event_bytes) {
  return AtScopes(event_bytes).GetVarint() > 0;
}

size_t CountSteps(const Event& event, size_t enough) {
  size_t steps = event.changes.size();
  for (size_t i = 0; i < event.scopes.size() && steps < enough; ++i) steps += event.scopes[i].steps();
  return steps;
}

size_t CountSteps(const EncodedEvent& event, size_t enough) {
  Decoder in = AtScopes(event.bytes);
  size_t steps = 0;
  for (uint64_t left = in.GetCount(); left > 0 && steps < enough; --left) steps += DecodeScope(&in).steps();
  return steps < enough ? steps + in.GetCount() : steps;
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
