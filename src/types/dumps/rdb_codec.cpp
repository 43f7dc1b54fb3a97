#include "orrery/types/rdb_codec.h"

#include <lzf.h>

#include <bit>
#include <limits>
#include <utility>

#include "orrery/base/numbers.h"

namespace orrery::types {
namespace {

// The two highest bits of a length's first byte.
constexpr uint8_t kKindMask = 0xc0;
constexpr uint8_t kLength14 = 0x40;
constexpr uint8_t kLengthLong = 0x80;
constexpr uint8_t kSpecial = 0xc0;
constexpr uint8_t kLength32 = 0x80;
constexpr uint8_t kLength64 = 0x81;

enum Special : uint8_t { kInteger8 = 0, kInteger16 = 1, kInteger32 = 2, kCompressed = 3 };

/// The longest decimal form of a 32-bit integer.
constexpr size_t kIntegerTextBytesMax = 11;
constexpr size_t kCompressedTextBytesMin = 21;
/// Three compressed bytes expand to at most 264 bytes.
constexpr uint64_t kCompressionMax = 90;
constexpr uint64_t kTextBytesMax = uint64_t{512} << 20;

uint64_t GetBigEndian(Decoder* in, int bytes) {
  uint64_t value = 0;
  for (int i = 0; i < bytes; ++i) value = (value << 8) | in->GetU8();
  return value;
}
void PutBigEndian(uint64_t value, int bytes, Encoder* out) {
  for (int i = bytes; i-- > 0;) out->PutU8(static_cast<uint8_t>(value >> (8 * i)));
}

uint64_t LengthAfter(uint8_t head, Decoder* in) {
  switch (head & kKindMask) {
    case 0:
      return head;
    case kLength14:
      return (head & uint64_t{0x3f}) << 8 | in->GetU8();
    case kLengthLong:
      if (head == kLength32) return GetBigEndian(in, 4);
      if (head == kLength64) return GetBigEndian(in, 8);
      break;
    default:
      break;
  }
  in->Fail();
  return 0;
}

bool PutInteger(int64_t value, Encoder* out) {
  if (value >= INT8_MIN && value <= INT8_MAX) {
    out->PutU8(kSpecial | kInteger8);
    out->PutU8(static_cast<uint8_t>(value));
  } else if (value >= INT16_MIN && value <= INT16_MAX) {
    out->PutU8(kSpecial | kInteger16);
    out->PutU16(static_cast<uint16_t>(value));
  } else if (value >= INT32_MIN && value <= INT32_MAX) {
    out->PutU8(kSpecial | kInteger32);
    out->PutU32(static_cast<uint32_t>(value));
  } else {
    return false;
  }
  return true;
}

void PutCompressedHeader(size_t compressed_size, size_t size, Encoder* out) {
  out->PutU8(kSpecial | kCompressed);
  PutRdbLength(compressed_size, out);
  PutRdbLength(size, out);
}

bool PutCompressed(std::string_view text, Encoder* out) {
  if (text.size() < kCompressedTextBytesMin || text.size() > kTextBytesMax) return false;
  std::string compressed(text.size() - 4, '\0');
  const unsigned size = lzf_compress(text.data(), static_cast<unsigned>(text.size()), compressed.data(),
                                     static_cast<unsigned>(compressed.size()));
  if (size == 0) return false;
  PutCompressedHeader(size, text.size(), out);
  out->PutRaw(std::string_view(compressed).substr(0, size));
  return true;
}

// LZF has no header, and refers only to bytes shortly before. So pieces that were compressed apart can be
// joined. Returns nothing if that saves no space.
std::optional<std::string> CompressInPieces(std::string_view text, const AfterElement& after_element) {
  std::string compressed;
  compressed.reserve(text.size());
  std::string scratch;
  bool fits = text.size() <= kTextBytesMax;
  VisitInPieces(text, after_element, [&](std::string_view piece) {
    if (!fits) return;
    scratch.resize(piece.size() + piece.size() / 16 + 16);  // LZF adds less than 4%
    const unsigned size = lzf_compress(piece.data(), static_cast<unsigned>(piece.size()), scratch.data(),
                                       static_cast<unsigned>(scratch.size()));
    fits = size > 0 && compressed.size() + size < text.size();
    if (fits) compressed.append(scratch, 0, size);
  });
  return fits ? std::optional(std::move(compressed)) : std::nullopt;
}

std::string GetCompressed(Decoder* in) {
  const uint64_t compressed_size = GetRdbLength(in);
  const uint64_t size = GetRdbLength(in);
  const std::string_view compressed = in->GetRaw(compressed_size);
  std::string text;
  if (compressed.empty() || size > kTextBytesMax || size > compressed.size() * kCompressionMax)
    return in->Fail(), text;
  text.resize(size);
  const unsigned got = lzf_decompress(compressed.data(), static_cast<unsigned>(compressed.size()),
                                      text.data(), static_cast<unsigned>(size));
  if (got == 0 || got != size) return in->Fail(), std::string();
  return text;
}

std::string GetSpecial(uint8_t form, Decoder* in) {
  if (form == kCompressed) return GetCompressed(in);
  std::string text;
  if (form == kInteger8) {
    AppendInteger(static_cast<int8_t>(in->GetU8()), &text);
  } else if (form == kInteger16) {
    AppendInteger(static_cast<int16_t>(in->GetU16()), &text);
  } else if (form == kInteger32) {
    AppendInteger(static_cast<int32_t>(in->GetU32()), &text);
  } else {
    in->Fail();
  }
  return text;
}

}  // namespace

void PutRdbLength(uint64_t length, Encoder* out) {
  if (length < 1 << 6) {
    out->PutU8(static_cast<uint8_t>(length));
  } else if (length < 1 << 14) {
    out->PutU8(static_cast<uint8_t>(kLength14 | length >> 8));
    out->PutU8(static_cast<uint8_t>(length));
  } else if (length <= std::numeric_limits<uint32_t>::max()) {
    out->PutU8(kLength32);
    PutBigEndian(length, 4, out);
  } else {
    out->PutU8(kLength64);
    PutBigEndian(length, 8, out);
  }
}

void PutRdbString(std::string_view text, Encoder* out) {
  const auto integer = text.size() <= kIntegerTextBytesMax ? ParseInteger(text) : std::nullopt;
  if (integer && PutInteger(*integer, out)) return;
  if (PutCompressed(text, out)) return;
  PutRdbLength(text.size(), out);
  out->PutRaw(text);
}

void AppendRdbString(std::string_view text, const AfterElement& after_element, std::string* bytes) {
  constexpr size_t kBytesAtOnceMax = 1 << 20;
  Encoder out(bytes);
  if (text.size() <= kBytesAtOnceMax) {
    PutRdbString(text, &out);
    return AfterText(text.size(), after_element);
  }
  const std::optional<std::string> compressed = CompressInPieces(text, after_element);
  compressed ? PutCompressedHeader(compressed->size(), text.size(), &out) : PutRdbLength(text.size(), &out);
  AppendInPieces(compressed ? *compressed : text, after_element, bytes);
}

void PutRdbScore(double score, Encoder* out) {
  out->PutU64(std::bit_cast<uint64_t>(score));
}

uint64_t GetRdbLength(Decoder* in) {
  return LengthAfter(in->GetU8(), in);
}

uint64_t GetRdbCount(Decoder* in) {
  const uint64_t count = GetRdbLength(in);
  if (count > in->remaining()) in->Fail();
  return in->ok() ? count : 0;
}

std::string GetRdbString(Decoder* in) {
  const uint8_t head = in->GetU8();
  if ((head & kKindMask) == kSpecial) return GetSpecial(head & 0x3f, in);
  return std::string(in->GetRaw(LengthAfter(head, in)));
}

std::vector<std::string> GetRdbTemplate(DumpBudget* budget, Decoder* in) {
  std::vector<std::string> fields;
  size_t bytes = 0;
  for (uint64_t left = GetRdbCount(in); left > 0 && in->ok(); --left) {
    bytes += fields.emplace_back(GetRdbString(in)).size();
    if (!budget->AdmitsTemplate(fields.size(), bytes)) in->Fail();
  }
  return fields;
}

double GetRdbScore(Decoder* in) {
  return std::bit_cast<double>(in->GetU64());
}

double GetRdbTextScore(Decoder* in) {
  constexpr uint8_t kMinusInfinity = 255, kInfinity = 254, kNotANumber = 253;
  const uint8_t size = in->GetU8();
  if (size == kMinusInfinity) return -std::numeric_limits<double>::infinity();
  if (size == kInfinity) return std::numeric_limits<double>::infinity();
  const auto score = size == kNotANumber ? std::nullopt : ParseDouble(in->GetRaw(size));
  if (!score) in->Fail();
  return score.value_or(0);
}

}  // namespace orrery::types
