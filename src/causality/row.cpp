#include "orrery/causality/row.h"

#include <algorithm>

#include "orrery/base/short_bytes.h"

namespace orrery::causality {
namespace {

constexpr size_t kCellBytesMin = 20;
// The kind, the dot, the time, the birth and the length of the payload.
constexpr size_t kCellHeadBytesMax = 1 + kDotBytesMax + sizeof(HybridTime) + 2 * kVarintBytesMax;
constexpr size_t kPlaceBytesMax = 2 * kVarintBytesMax;
// Added to the kind.
constexpr uint8_t kHasPlace = 0x10;
constexpr uint8_t kIsChunked = 0x20;

template <typename Cells>
auto CellLowerBound(Cells& cells, const CellId& id) {
  return std::lower_bound(cells.begin(), cells.end(), id,
                          [](const Cell& cell, const CellId& i) { return cell.id() < i; });
}

bool HasVersions(const Cell& cell) {
  return cell.kind == CellKind::kIncrement || cell.is_chunked;
}

void WriteCell(const Cell& cell, RawEncoder* out) {
  const int flags = (cell.place.empty() ? 0 : kHasPlace) | (cell.is_chunked ? kIsChunked : 0);
  out->PutU8(static_cast<uint8_t>(static_cast<uint8_t>(cell.kind) | flags));
  Encode(cell.dot, out);
  if (HasVersions(cell)) out->PutVarint(cell.birth);
  out->PutU64(cell.hlc);
  if (!cell.place.empty()) {
    out->PutVarint(cell.hlc - cell.place.time);
    out->PutVarint(cell.place.index);
  }
  out->PutBytes(cell.payload);
  if (cell.kind == CellKind::kValue) cell.past.Encode(out);
}

Place DecodePlace(Decoder* in, HybridTime hlc) {
  const HybridTime time = hlc - in->GetVarint();
  const Place place{time, in->GetVarint()};
  if (place.empty()) in->Fail();
  return place;
}

inline void SkipDot(Decoder* in) {
  in->GetU64();
  in->SkipVarint();
  in->SkipVarint();
}

// Passes a cell and returns its payload. Fails if it is of another kind, or has versions.
inline std::string_view SkimCell(CellKind kind, Decoder* in, Place* place) {
  const uint8_t first_byte = in->GetU8();
  if ((first_byte & ~kHasPlace) != static_cast<uint8_t>(kind)) return in->Fail(), std::string_view();
  SkipDot(in);
  const HybridTime hlc = in->GetU64();
  *place = (first_byte & kHasPlace) != 0 ? DecodePlace(in, hlc) : Place();
  const std::string_view payload = in->GetBytes();
  if (kind == CellKind::kValue && !in->SkipZero()) {
    for (uint64_t past = in->GetCount(); past > 0; --past) SkipDot(in);
  }
  return payload;
}

inline bool ReadSoleCell(CellKind kind, std::string_view bytes, std::string_view* payload, Place* place) {
  Decoder in(bytes);
  if (in.GetU8() != 1) return false;
  *payload = SkimCell(kind, &in, place);
  return in.done();
}

inline std::optional<std::string_view> SolePayload(CellKind kind, std::string_view bytes) {
  std::string_view payload;
  Place unused;
  return ReadSoleCell(kind, bytes, &payload, &unused) ? std::optional(payload) : std::nullopt;
}

}  // namespace

Cell* Row::Find(const CellId& id) {
  return const_cast<Cell*>(std::as_const(*this).Find(id));
}

const Cell* Row::Find(const CellId& id) const {
  const auto it = CellLowerBound(cells, id);
  return it != cells.end() && it->id() == id ? &*it : nullptr;
}

void Row::Upsert(Cell&& cell) {
  if (cells.empty()) return cells.push_back(std::move(cell));
  const auto it = CellLowerBound(cells, cell.id());
  if (it != cells.end() && it->id() == cell.id()) {
    *it = std::move(cell);
  } else {
    cells.insert(it, std::move(cell));
  }
}

bool Row::Erase(const CellId& id) {
  const auto it = CellLowerBound(cells, id);
  if (it == cells.end() || it->id() != id) return false;
  cells.erase(it);
  return true;
}

const Cell* Row::NewestValue() const {
  const Cell* newest = nullptr;
  for (const Cell& cell : cells) {
    if (cell.kind == CellKind::kValue && (newest == nullptr || IsNewer(cell, *newest))) newest = &cell;
  }
  return newest;
}

void Row::CopyCellsOf(const Dot& dot, std::vector<Cell>* written) const {
  const auto has_dot = [&](const Cell& cell) { return cell.dot == dot; };
  written->resize(static_cast<size_t>(std::ranges::count_if(cells, has_dot)));
  std::ranges::copy_if(cells, written->begin(), has_dot);
}

VersionVector Row::Clock() const {
  VersionVector clock;
  for (const Cell& cell : cells) {
    clock.Raise(cell.dot);
    clock.Join(cell.past);
  }
  return clock;
}

HybridTime Row::MaxHlc() const {
  HybridTime max = 0;
  for (const Cell& cell : cells) max = std::max(max, cell.hlc);
  return max;
}

Place Row::FirstPlace() const {
  const Place* first = nullptr;
  for (const Cell& cell : cells) {
    if (cell.kind != CellKind::kExpiry && (first == nullptr || cell.place < *first)) first = &cell.place;
  }
  return first == nullptr ? Place() : *first;
}

bool IsNewer(const Cell& a, const Cell& b) {
  if (a.hlc != b.hlc) return a.hlc > b.hlc;
  return a.dot > b.dot;
}

size_t EncodedCellBytesMax(const Cell& cell) {
  return kCellHeadBytesMax + (cell.place.empty() ? 0 : kPlaceBytesMax) + cell.payload.size() +
         cell.past.EncodedBytesMax();
}

void EncodeCell(const Cell& cell, Encoder* out) {
  out->PutAtMost(EncodedCellBytesMax(cell), [&cell](RawEncoder* raw) { WriteCell(cell, raw); });
}

void DecodeCell(Decoder* in, Cell* cell) {
  const uint8_t first_byte = in->GetU8();
  const auto kind = static_cast<uint8_t>(first_byte & ~(kHasPlace | kIsChunked));
  cell->kind = static_cast<CellKind>(kind);
  cell->is_chunked = (first_byte & kIsChunked) != 0;
  if (!IsCellKind(kind) || (cell->is_chunked && cell->kind != CellKind::kValue)) in->Fail();
  cell->dot = DecodeDot(in);
  cell->birth = HasVersions(*cell) ? in->GetVarint() : cell->dot.counter;
  if (cell->birth == 0 || cell->birth > cell->dot.counter) in->Fail();
  cell->hlc = in->GetU64();
  cell->place = (first_byte & kHasPlace) != 0 ? DecodePlace(in, cell->hlc) : Place();
  if (cell->kind == CellKind::kExpiry && !cell->place.empty()) in->Fail();
  AssignBytes(in->GetBytes(), &cell->payload);
  if (cell->kind == CellKind::kValue && !in->SkipZero()) {
    cell->past = VersionVector::Decode(in);
  } else if (!cell->past.empty()) {
    cell->past = {};
  }
}

std::string EncodeRow(const Row& row) {
  std::string bytes;
  EncodeRow(row, &bytes);
  return bytes;
}

void EncodeRow(const Row& row, std::string* bytes) {
  size_t bytes_max = kVarintBytesMax;
  for (const Cell& cell : row.cells) bytes_max += EncodedCellBytesMax(cell);
  bytes->clear();
  Encoder(bytes).PutAtMost(bytes_max, [&row](RawEncoder* out) {
    out->PutVarint(row.cells.size());
    for (const Cell& cell : row.cells) WriteCell(cell, out);
  });
}

std::optional<std::string_view> SoleValue(std::string_view bytes) {
  return SolePayload(CellKind::kValue, bytes);
}

bool ReadSoleValue(std::string_view bytes, std::string_view* value, Place* place) {
  return ReadSoleCell(CellKind::kValue, bytes, value, place);
}

std::optional<std::string_view> SoleChunk(std::string_view bytes) {
  return SolePayload(CellKind::kChunk, bytes);
}

std::optional<ExpiringValue> SoleExpiringValue(std::string_view bytes) {
  Decoder in(bytes);
  if (in.GetU8() != 2) return std::nullopt;
  Place unused;
  const ExpiringValue found{SkimCell(CellKind::kValue, &in, &unused),
                            SkimCell(CellKind::kExpiry, &in, &unused)};
  return in.done() ? std::optional(found) : std::nullopt;
}

bool DecodeRow(std::string_view bytes, Row* row) {
  Decoder in(bytes);
  const uint64_t n = in.GetCount(kCellBytesMin);
  row->cells.resize(n);
  for (uint64_t i = 0; i < n && in.ok(); ++i) {
    DecodeCell(&in, &row->cells[i]);
    if (i > 0 && !(row->cells[i - 1].id() < row->cells[i].id())) return false;
  }
  return in.done();
}

}  // namespace orrery::causality
