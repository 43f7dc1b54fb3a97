#include "types/values/streams/stream_rows.h"

#include <algorithm>

#include "orrery/base/codec.h"
#include "orrery/base/marks.h"

namespace orrery::types {
namespace {

template <typename Out>
void PutVarintId(StreamId id, Out* out) {
  out->PutVarint(id.ms);
  out->PutVarint(id.sequence);
}

StreamId GetVarintId(Decoder* in) {
  return {in->GetVarint(), in->GetVarint()};
}

}  // namespace

std::string PartPrefix(std::string_view stream, StreamPart part) {
  std::string prefix;
  prefix.reserve(stream.size() + 1 + StreamId::kBytes);
  prefix.append(stream).push_back(static_cast<char>(part));
  return prefix;
}

std::string GroupPrefix(std::string_view stream, StreamPart part, std::string_view group) {
  std::string prefix = PartPrefix(stream, part);
  Encoder(&prefix).PutBytes(group);
  return prefix;
}

std::string EntryKey(std::string_view stream, StreamId id) {
  std::string key = PartPrefix(stream, StreamPart::kEntry);
  id.AppendTo(&key);
  return key;
}

std::string WithId(std::string_view prefix, StreamId id) {
  std::string key;
  key.reserve(prefix.size() + StreamId::kBytes);
  id.AppendTo(&key.append(prefix));
  return key;
}

StreamId IdOfRow(std::string_view row_key) {
  return StreamId::FromBytes(row_key.substr(row_key.size() - std::min(row_key.size(), StreamId::kBytes)));
}

std::string EncodeState(const StreamState& state) {
  PieceEncoder<5 * kVarintBytesMax + 1> out;
  PutVarintId(state.last_id, &out);
  PutVarintId(state.max_deleted_id, &out);
  out.PutVarint(state.entries_added);
  out.PutU8(state.last_id_is_tagged ? 1 : 0);
  return std::string(out.bytes());
}

StreamState StateOfRow(const causality::Row& row) {
  StreamState merged;
  for (const causality::Cell& cell : row.cells) {
    Decoder in(cell.payload);
    const StreamState state{GetVarintId(&in), GetVarintId(&in), in.GetVarint(), in.GetU8() != 0};
    if (ORRERY_MUTATION("stream-states-not-merged")) return state;
    if (state.last_id > merged.last_id) merged.last_id_is_tagged = state.last_id_is_tagged;
    merged.last_id = std::max(merged.last_id, state.last_id);
    merged.max_deleted_id = std::max(merged.max_deleted_id, state.max_deleted_id);
    merged.entries_added = std::max(merged.entries_added, state.entries_added);
  }
  return merged;
}

std::string EncodeWatermark(const GroupPosition& position, const causality::SlotClock* seen) {
  std::string payload;
  Encoder out(&payload);
  PutVarintId(position.last_delivered, &out);
  out.PutVarint(position.entries_read ? *position.entries_read + 1 : 0);
  out.PutU8(seen != nullptr ? 1 : 0);
  if (seen != nullptr) seen->Encode(&out);
  return payload;
}

Watermark WatermarkOf(const causality::Cell& cell) {
  Decoder in(cell.payload);
  Watermark mark;
  mark.writer = cell.dot;
  mark.position.last_delivered = GetVarintId(&in);
  if (const uint64_t read = in.GetVarint(); read != 0) mark.position.entries_read = read - 1;
  if (in.GetU8() != 0 && !ORRERY_MUTATION("watermarks-cover-unseen-entries"))
    mark.seen = causality::SlotClock::Decode(&in);
  return mark;
}

std::string EncodePending(PendingCell kind, const PendingEntry& pending) {
  constexpr size_t kUsualOtherBytes = 12;
  std::string payload;
  payload.reserve(pending.consumer.size() + kUsualOtherBytes);
  Encoder out(&payload);
  out.PutU8(static_cast<uint8_t>(kind));
  out.PutBytes(pending.consumer);
  out.PutVarint(pending.delivered_ms);
  out.PutVarint(pending.deliveries);
  return payload;
}

std::optional<PendingEntry> PendingOfRow(std::string_view row_key, const causality::Row& row) {
  const causality::Cell* newest = row.NewestValue();
  if (newest == nullptr || std::none_of(row.cells.begin(), row.cells.end(), IsDelivery)) return std::nullopt;
  Decoder in(newest->payload);
  in.GetU8();
  return PendingEntry{IdOfRow(row_key), std::string(in.GetBytes()), in.GetVarint(), in.GetVarint()};
}

}  // namespace orrery::types
