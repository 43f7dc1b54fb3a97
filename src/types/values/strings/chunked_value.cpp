#include "types/values/strings/chunked_value.h"

#include <algorithm>
#include <array>
#include <utility>

#include "orrery/base/big_endian.h"
#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"

namespace orrery::types {

using causality::Cell;
using causality::Row;
using storage::RowTag;
using storage::WithTag;

namespace {

constexpr size_t kChunkIndexBytes = 4;
// Up to this many chunks are read one by one. A walk is faster for more, and passes the absent ones for free.
constexpr uint64_t kSingleReadsMax = 4;
// Each chunk's row repeats the key, so a long key gets larger chunks.
constexpr size_t kKeyBytesOfUsualChunks = 512;
// A sparse value has few rows and many zeros. A read takes a break after it has made this many.
constexpr uint64_t kClearedBytes = 2 << 20;
// Such a value is no more work than one without chunks.
constexpr uint64_t kAlwaysAdmittedBytesMax = storage::kUsualChunkSizes.whole_bytes_min;
// Comparing with these is much faster than looking at each byte.
constexpr std::array<char, 256> kZeroBytes = {};
constexpr std::string_view kZeros(kZeroBytes.data(), kZeroBytes.size());

std::string PrefixOfChunks(std::string_view row_key, const causality::Dot& birth) {
  std::string prefix(WithTag(row_key, RowTag::kChunk));
  Encoder out(&prefix);
  Encode(birth, &out);
  return prefix;
}

// The bytes of a row without the zeros at their ends.
struct ChunkContents {
  uint64_t offset = 0;
  std::string_view bytes;
};

ChunkContents Trimmed(ChunkContents chunk) {
  auto [offset, bytes] = chunk;
  for (; bytes.starts_with(kZeros); offset += kZeros.size()) bytes.remove_prefix(kZeros.size());
  while (bytes.ends_with(kZeros)) bytes.remove_suffix(kZeros.size());
  const size_t first = bytes.find_first_not_of('\0');
  if (first == std::string_view::npos) return {};
  return {offset + first, bytes.substr(first, bytes.find_last_not_of('\0') + 1 - first)};
}

// Whether the run takes less than half the room if each of its chunks has a row.
bool IsSparse(std::string_view run, size_t trimmed_bytes, size_t chunk_bytes) {
  size_t bytes = 0;
  for (size_t at = 0; at < run.size(); at += chunk_bytes)
    bytes += Trimmed({0, run.substr(at, chunk_bytes)}).bytes.size();
  return 2 * bytes < trimmed_bytes;
}

// offset (varint) | bytes. Empty if all bytes are zero.
std::string EncodeChunk(ChunkContents chunk) {
  const auto [offset, bytes] = Trimmed(chunk);
  if (bytes.empty()) return {};
  std::string payload;
  payload.reserve(Encoder::kVarintBytesMax + bytes.size());
  Encoder out(&payload);
  out.PutVarint(offset);
  out.PutRaw(bytes);
  return payload;
}

ChunkContents DecodeChunk(std::string_view payload) {
  if (payload.empty()) return {};
  Decoder in(payload);
  const uint64_t offset = std::min<uint64_t>(in.GetVarint(), UINT32_MAX);
  return {offset, in.GetRaw(in.remaining())};
}

std::string PatchedChunk(ChunkContents old, ChunkContents patch) {
  const uint64_t begin = std::min(old.offset, patch.offset);
  const uint64_t end = std::max(old.offset + old.bytes.size(), patch.offset + patch.bytes.size());
  std::string both(end - begin, '\0');
  for (const ChunkContents& each : {old, patch})
    both.replace(each.offset - begin, each.bytes.size(), each.bytes);
  return EncodeChunk({begin, both});
}

void RemoveStringAndChunks(storage::Transaction* transaction, std::string_view row_key) {
  if (!ORRERY_MUTATION("chunks-removed-without-their-value")) transaction->RemoveScope(row_key);
  transaction->RemoveScope(WithTag(row_key, RowTag::kChunk));
}

}  // namespace

ChunkedValue::ChunkedValue(storage::Transaction* transaction, std::string_view row_key,
                           const causality::Dot& birth)
    : transaction_(*transaction), row_key_(row_key), birth_(birth), prefix_(PrefixOfChunks(row_key, birth)) {}

ChunkedValue::ChunkedValue(storage::Transaction* transaction, std::string_view row_key,
                           std::string_view bytes)
    : ChunkedValue(transaction, row_key, transaction->context().dot) {
  Fill(bytes.size(), [&](uint64_t offset, uint64_t length) { return bytes.substr(offset, length); });
}

ChunkedValue::ChunkedValue(storage::Transaction* transaction, std::string_view row_key,
                           const SparseBytes& bytes)
    : ChunkedValue(transaction, row_key, transaction->context().dot) {
  Fill(bytes.size, [&](uint64_t offset, uint64_t length) { return bytes.Read(offset, length); });
}

// read(offset, length) returns a part of the new value, perhaps without the zeros at its end.
template <typename Read>
void ChunkedValue::Fill(uint64_t length, const Read& read) {
  const storage::ChunkSizes& sizes = *transaction_.context().chunk_sizes;
  layout_ = {length, sizes.chunk_bytes * (1 + row_key_.size() / kKeyBytesOfUsualChunks), sizes.run_chunks};
  for (uint64_t index = 0; index < ChunksFor(length); index += layout_.run_chunks) {
    const auto run = read(index * layout_.chunk_bytes, layout_.run_chunks * layout_.chunk_bytes);
    const ChunkContents trimmed = Trimmed({0, run});
    if (trimmed.bytes.empty()) {
      transaction_.MayTakeBreakAfter(run.size());  // zeros are work, too
    } else if (IsSparse(run, trimmed.bytes.size(), layout_.chunk_bytes)) {
      AddSingleRows(index, run);
    } else {
      AddRow(index, EncodeChunk(trimmed));
    }
  }
}

ChunkedValue::ChunkedValue(storage::Transaction* transaction, std::string_view row_key, Contents contents)
    : ChunkedValue(transaction, row_key, transaction->context().dot) {
  layout_ = contents.layout;
  for (auto& [index, payload] : contents.rows) transaction_.AddChunk(ChunkKey(index), std::move(payload));
}

ChunkedValue::ChunkedValue(storage::Transaction* transaction, std::string_view row_key, const Cell& cell)
    : ChunkedValue(transaction, row_key, cell.id().dot) {
  Decoder in(cell.payload);
  const Layout read{in.GetVarint(), in.GetVarint(), in.GetVarint(), in.GetVarint()};
  if (in.done() && std::min(read.chunk_bytes, read.run_chunks) > 0 &&
      std::max(read.size, read.chunk_bytes) <= UINT32_MAX) {
    layout_ = read;
    storage::Breaks* const breaks = transaction_.context().breaks;
    if (size() > kAlwaysAdmittedBytesMax && breaks != nullptr && !breaks->AdmitLargeString())
      layout_.size = 0;
  } else {
    transaction_.Fail(Status::Corruption("a chunked value does not decode"));
  }
}

void ChunkedValue::Store(causality::VersionVector past) {
  std::string payload;
  Encoder out(&payload);
  for (const uint64_t number : {size(), layout_.chunk_bytes, layout_.run_chunks, layout_.stored_chunks})
    out.PutVarint(number);
  transaction_.AddChunkedValue(row_key_, birth_.counter, std::move(payload), std::move(past));
}

// ---- rows ----

uint64_t ChunkedValue::ChunksIn(std::string_view payload) const {
  const ChunkContents contents = DecodeChunk(payload);
  return ChunksFor(contents.offset + contents.bytes.size());
}

std::string ChunkedValue::ChunkKey(uint64_t index) const {
  std::string key = prefix_;
  AppendBigEndian(index, kChunkIndexBytes, &key);
  return key;
}

// See Transaction::PeekChunk.
std::string_view ChunkedValue::PayloadAt(uint64_t index) const {
  return transaction_.PeekChunk(ChunkKey(index));
}

// The chunk's own index, unless it lies in a run that begins earlier.
uint64_t ChunkedValue::RowOfChunk(uint64_t index) const {
  const uint64_t run = index - index % layout_.run_chunks;
  return run < index && PayloadAt(index).empty() && run + ChunksIn(PayloadAt(run)) > index ? run : index;
}

// Calls on_row(index, payload) for the rows of the chunks in the range, until it returns false.
template <typename OnRow>
void ChunkedValue::VisitRows(uint64_t first, uint64_t end, const OnRow& on_row) const {
  if (end - first <= kSingleReadsMax) {
    for (uint64_t index = RowOfChunk(first); index < end;) {
      const std::string_view payload = PayloadAt(index);
      if (!payload.empty() && !on_row(index, payload)) return;
      index += std::max<uint64_t>(ChunksIn(payload), 1);
    }
    return;
  }
  // Only a walk over all of the key's chunks is checked against their totals.
  const bool is_all = first == 0 && end == ChunksFor(size());
  const std::string prefix = is_all ? std::string(WithTag(row_key_, RowTag::kChunk)) : prefix_;
  const std::string from = is_all ? std::string() : ChunkKey(RowOfChunk(first));
  transaction_.ScanChunks(prefix, from, [&](std::string_view chunk_key, std::string_view payload) {
    if (!chunk_key.starts_with(prefix_)) return true;
    const uint64_t index = ReadBigEndian64(chunk_key.substr(prefix_.size())) >> (64 - 8 * kChunkIndexBytes);
    return index < end && on_row(index, payload);
  });
}

// ---- reading ----

uint64_t ChunkedValue::LengthWithin(uint64_t offset, uint64_t length) const {
  return offset < size() ? std::min(length, size() - offset) : 0;
}

void ChunkedValue::Visit(uint64_t offset, uint64_t length, const StringKey::BytesVisitor& visit) const {
  length = LengthWithin(offset, length);
  if (length == 0) return;
  const uint64_t first = offset / layout_.chunk_bytes;
  uint64_t end = ChunksFor(offset + length);
  uint64_t found = 0;
  VisitRows(first, end, [&](uint64_t index, std::string_view payload) {
    const uint64_t next = std::min(index + ChunksIn(payload), end);
    found += next - std::max(index, first);
    const ChunkContents contents = DecodeChunk(payload);
    const uint64_t begin = index * layout_.chunk_bytes + contents.offset;
    const uint64_t from = std::max(begin, offset);
    const uint64_t to = std::min(begin + contents.bytes.size(), offset + length);
    if (from >= to || visit(from, contents.bytes.substr(from - begin, to - from))) return true;
    end = next;
    return false;
  });
  // A repair gives up rows that no home can read. The rest of the slot is in order then.
  const uint64_t absent = end - first - found;
  if (absent + layout_.stored_chunks > ChunksFor(size()) && transaction_.status().ok())
    transaction_.Fail(Status::Refused("-ERR parts of this value are lost; set or delete the key\r\n"));
}

void ChunkedValue::AppendTo(uint64_t offset, uint64_t length, std::string* out) const {
  length = LengthWithin(offset, length);
  const size_t start = out->size();
  transaction_.MayTakeBreakAfter(length);
  if (length > kClearedBytes && !transaction_.status().ok()) return;
  out->reserve(start + length);
  // A walk cannot pause within a gap between two chunks, so the zeros come first.
  while (out->size() < start + length) {
    out->resize(std::min(out->size() + kClearedBytes, start + length));
    if (out->size() < start + length) transaction_.TakeBreak();
  }
  Visit(offset, length, [&](uint64_t at, std::string_view bytes) {
    bytes.copy(&(*out)[start + at - offset], bytes.size());
    return true;
  });
}

ChunkedValue::Contents ChunkedValue::Copy() const {
  Contents contents{layout_, {}};
  VisitRows(0, ChunksFor(size()), [&](uint64_t index, std::string_view payload) {
    contents.rows.emplace_back(index, payload);
    return true;
  });
  return contents;
}

// ---- writing ----

void ChunkedValue::AddRow(uint64_t index, std::string payload) {
  if (payload.empty()) return;
  layout_.stored_chunks += ChunksIn(payload);
  transaction_.AddChunk(ChunkKey(index), std::move(payload));
}

void ChunkedValue::AddSingleRows(uint64_t index, std::string_view bytes) {
  for (uint64_t at = 0; at < bytes.size(); at += layout_.chunk_bytes)
    AddRow(index++, EncodeChunk({0, bytes.substr(at, layout_.chunk_bytes)}));
}

void ChunkedValue::RemoveRow(uint64_t index) {
  layout_.stored_chunks -= ChunksIn(PayloadAt(index));
  transaction_.Clear(ChunkKey(index));
}

void ChunkedValue::SplitRun(uint64_t index) {
  ORRERY_MARK("run of chunks split");
  const ChunkContents contents = DecodeChunk(PayloadAt(index));
  const std::string bytes = std::string(contents.offset, '\0').append(contents.bytes);
  RemoveRow(index);
  AddSingleRows(index, bytes);
}

void ChunkedValue::WriteChunk(uint64_t index, uint64_t offset, std::string_view bytes) {
  transaction_.Get(ChunkKey(index));  // the row will change, so the store is asked for it only once
  if (const uint64_t row = RowOfChunk(index); ChunksIn(PayloadAt(row)) > 1) SplitRun(row);
  const std::string_view old = PayloadAt(index);
  if (old.empty()) return AddRow(index, EncodeChunk({offset, bytes}));
  std::string payload = PatchedChunk(DecodeChunk(old), {offset, bytes});
  RemoveRow(index);
  AddRow(index, std::move(payload));
}

void ChunkedValue::Write(uint64_t offset, std::string_view bytes) {
  layout_.size = std::max(size(), offset + bytes.size());
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, layout_.chunk_bytes - offset % layout_.chunk_bytes);
    WriteChunk(offset / layout_.chunk_bytes, offset % layout_.chunk_bytes, part);
    offset += part.size();
    bytes.remove_prefix(part.size());
  }
}

void RemoveStringCell(storage::Transaction* transaction, std::string_view row_key, const Cell& cell) {
  const causality::CellId id = cell.id();
  if (cell.is_chunked) transaction->RemoveScope(PrefixOfChunks(row_key, id.dot));
  transaction->Remove(row_key, id);
}

void ClearString(storage::Transaction* transaction, std::string_view row_key) {
  transaction->Get(row_key).HasChunkedValue() ? RemoveStringAndChunks(transaction, row_key)
                                              : transaction->Clear(row_key);
}

void PurgeLeftoverChunks(storage::Transaction* transaction, std::string_view chunks_prefix) {
  const InlineBytes row_key = WithTag(chunks_prefix, RowTag::kString);
  if (transaction->Get(row_key).HasValue()) return;
  ORRERY_MARK("leftover chunks purged");
  RemoveStringAndChunks(transaction, row_key);
}

}  // namespace orrery::types
