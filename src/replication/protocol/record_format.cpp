#include "replication/protocol/record_format.h"

#include "orrery/base/big_endian.h"
#include "orrery/base/codec.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {
namespace {

// An outline begins with an entry for this slot, which does not exist.
constexpr uint16_t kOutlineMark = 0xffff;
constexpr size_t kPieceNumberBytes = 4;

// Its slot and dot.
std::string_view HeadOfPart(std::string_view event) {
  Decoder in(event);
  in.GetU16();
  causality::DecodeDot(&in);
  return event.substr(0, event.size() - in.remaining());
}

}  // namespace

std::pair<SlotId, causality::Dot> IdOfPart(std::string_view event) {
  Decoder in(event);
  const SlotId slot = in.GetU16();
  return {slot, causality::DecodeDot(&in)};
}

void AppendPart(std::string_view event, std::string* record) {
  Encoder(record).PutBytes(event);
}

Parts PartsOf(std::string_view record) {
  Parts parts;
  for (Decoder in(record); in.remaining() > 0;) {
    const std::string_view part = in.GetBytes();
    if (in.ok() && IdOfPart(part).first < kSlotCount) parts.push_back(part);
  }
  return parts;
}

std::optional<uint64_t> BytesInPieces(std::string_view value) {
  Decoder first(Decoder(value).GetBytes());
  return first.GetU16() == kOutlineMark ? std::optional(first.GetVarint()) : std::nullopt;
}

RecordCutter::RecordCutter(std::vector<std::string> parts, size_t bytes) : parts_(std::move(parts)) {
  record_.reserve(bytes);
  std::string entry;
  Encoder out(&entry);
  out.PutU16(kOutlineMark);
  out.PutVarint(bytes);
  AppendPart(entry, &outline_);
}

std::string_view RecordCutter::NextPiece(size_t piece_bytes) {
  while (next_part_ < parts_.size() && record_.size() < cut_bytes_ + piece_bytes) {
    const std::string& part = parts_[next_part_];
    if (copied_bytes_ == 0) {
      AppendPart(HeadOfPart(part), &outline_);
      Encoder(&record_).PutVarint(part.size());
    }
    record_.append(part, copied_bytes_, piece_bytes);
    copied_bytes_ += piece_bytes;
    if (copied_bytes_ < part.size()) continue;
    std::string().swap(parts_[next_part_++]);
    copied_bytes_ = 0;
  }
  const std::string_view piece = std::string_view(record_).substr(cut_bytes_, piece_bytes);
  cut_bytes_ += piece.size();
  return piece;
}

std::string PiecesPrefix(const causality::Dot& record) {
  PieceEncoder<causality::kDotBytesMax> name;
  causality::Encode(record, &name);
  return storage::RecordPiecesPrefix(name.bytes());
}

std::string RowOfPiece(const causality::Dot& record, uint64_t number) {
  std::string row_key = PiecesPrefix(record) + static_cast<char>(storage::RowTag::kChunk);
  AppendBigEndian(number, kPieceNumberBytes, &row_key);
  return row_key;
}

}  // namespace orrery::replication
