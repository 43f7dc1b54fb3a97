#include "orrery/resp/reply_writer.h"

#include <algorithm>

#include "orrery/base/check.h"
#include "orrery/base/short_bytes.h"
#include "orrery/resp/numbers.h"

namespace orrery::resp {
namespace {

// A blob up to this size is written in place, because one append is cheaper than three.
constexpr size_t kShortBlobBytes = 999;
constexpr size_t kHeaderMax = 1 + kIntegerTextMax + 2;

// An aggregate reserves this much for each element, up to a limit. It would otherwise grow in many steps.
constexpr size_t kUsualElementBytes = 48;
constexpr size_t kReservedBytesMax = 8192;

// Most headers have a length of one or two digits.
size_t FormatSmallInteger(int64_t n, char* out) {
  if (n < 0 || n > 99) return FormatInteger(n, out);
  const size_t tens = n > 9 ? 1 : 0;
  out[0] = static_cast<char>('0' + n / 10);
  out[tens] = static_cast<char>('0' + n % 10);
  return tens + 1;
}

size_t FormatHeader(char type, int64_t n, char* out) {
  out[0] = type;
  const size_t size = 1 + FormatSmallInteger(n, out + 1);
  out[size] = '\r';
  out[size + 1] = '\n';
  return size + 2;
}

}  // namespace

void ReplyWriter::Double(double value) {
  char buffer[kDoubleTextMax];
  const std::string_view text(buffer, FormatDouble(value, buffer));
  resp3() ? Line(',', text) : BulkString(text);
}

void ReplyWriter::LongDouble(long double value) {
  const std::string text = LongDoubleToText(value);
  resp3() ? Line(',', text) : BulkString(text);
}

void ReplyWriter::Bool(bool value) {
  if (resp3()) {
    out_->append(value ? "#t\r\n" : "#f\r\n");
  } else {
    Integer(value ? 1 : 0);
  }
}

void ReplyWriter::BigNumber(std::string_view digits) {
  resp3() ? Line('(', digits) : BulkString(digits);
}

void ReplyWriter::BulkInteger(int64_t value) {
  char text[kIntegerTextMax];
  BulkString({text, FormatInteger(value, text)});
}

void ReplyWriter::Verbatim(std::string_view extension, std::string_view text) {
  if (!resp3()) return BulkString(text);
  ORRERY_CHECK(extension.size() == 3);
  Header('=', static_cast<int64_t>(text.size() + 4));
  out_->append(extension).append(1, ':').append(text).append("\r\n");
}

void ReplyWriter::BlobError(std::string_view text) {
  resp3() ? Blob('!', text) : Error(text);
}

void ReplyWriter::Null() {
  Raw(resp3() ? "_\r\n" : "$-1\r\n");
}

void ReplyWriter::NullArray() {
  Raw(resp3() ? "_\r\n" : "*-1\r\n");
}

bool ReplyWriter::Attribute(size_t pairs) {
  if (resp3()) Header('|', static_cast<int64_t>(pairs));
  return resp3();
}

void ReplyWriter::InsertArray(size_t position, size_t n, const AfterPiece& after_piece) {
  InsertHeader(position, '*', n, after_piece);
}

void ReplyWriter::InsertMap(size_t position, size_t pairs, const AfterPiece& after_piece) {
  InsertHeader(position, resp3() ? '%' : '*', resp3() ? pairs : 2 * pairs, after_piece);
}

void ReplyWriter::InsertSet(size_t position, size_t n) {
  InsertHeader(position, resp3() ? '~' : '*', n);
}

void ReplyWriter::Line(char type, std::string_view text) {
  out_->push_back(type);
  const size_t start = out_->size();
  out_->append(text);
  std::replace_if(
      out_->begin() + static_cast<ptrdiff_t>(start), out_->end(),
      [](char c) { return c == '\r' || c == '\n'; }, ' ');
  out_->append("\r\n");
}

void ReplyWriter::Header(char type, int64_t n) {
  char header[kHeaderMax];
  out_->append(header, FormatHeader(type, n, header));
}

void ReplyWriter::Aggregate(char type, size_t n) {
  if (n > 2 && out_->empty())
    out_->reserve(std::min(n, kReservedBytesMax / kUsualElementBytes) * kUsualElementBytes);
  Header(type, static_cast<int64_t>(n));
}

void ReplyWriter::Blob(char type, std::string_view bytes) {
  if (!MakeRoomFor(bytes.size())) return;
  if (bytes.size() <= kShortBlobBytes) {
    static_assert(kShortBlobBytes < 1000, "the header has at most three digits");
    const size_t header_bytes = bytes.size() < 10 ? 4 : bytes.size() < 100 ? 5 : 6;
    return AppendAtMost(header_bytes + bytes.size() + 2, out_, [type, bytes](char* at) {
      at += FormatHeader(type, static_cast<int64_t>(bytes.size()), at);
      return CopyBytes("\r\n", CopyBytes(bytes, at));
    });
  }
  Header(type, static_cast<int64_t>(bytes.size()));
  out_->append(bytes).append("\r\n", 2);
}

bool ReplyWriter::Grow(size_t bytes, size_t framing_bytes) {
  return MakeRoomInPieces(bytes, framing_bytes, nullptr);
}

// Each growth copies the reply. So the framing must not cause one, and a huge reply grows by a large factor.
// The allocator counts all of it as used, but the kernel gives no memory to untouched pages.
bool ReplyWriter::MakeRoomInPieces(size_t bytes, size_t framing_bytes, const AfterPiece& after_piece) {
  constexpr size_t kHugeBytes = size_t{4} << 20;
  constexpr size_t kFactor = 32;
  constexpr size_t kAheadBytesMax = size_t{1} << 30;
  const size_t size = out_->size();
  if (size + bytes > bytes_max_) bytes_max_ = 0;
  if (has_overflowed()) return false;
  const size_t needed = size + bytes + framing_bytes;
  if (needed <= out_->capacity()) return true;
  if (size < kHugeBytes) return out_->reserve(needed), true;
  may_grow_early_ = false;  // after_piece may call GrowIfNearlyFull
  const size_t ahead = std::min({kFactor * size, kAheadBytesMax, bytes_max_ - size - bytes});
  ReserveInPieces(out_, needed + ahead, after_piece);
  may_grow_early_ = out_->capacity() < bytes_max_;
  return true;
}

void ReplyWriter::GrowIfNearlyFull(const AfterPiece& after_piece) {
  constexpr size_t kRoomBytesMin = size_t{8} << 20;  // a command writes less between two breaks
  if (may_grow_early_) MakeRoomInPieces(0, kRoomBytesMin, after_piece);
}

void ReplyWriter::InsertHeader(size_t position, char type, size_t n, const AfterPiece& after_piece) {
  char header[kHeaderMax];
  InsertRaw(position, {header, FormatHeader(type, static_cast<int64_t>(n), header)}, after_piece);
}

}  // namespace orrery::resp
