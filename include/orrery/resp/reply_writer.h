#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/base/long_insert.h"

namespace orrery::resp {

enum class Protocol : uint8_t { kResp2 = 2, kResp3 = 3 };

/// Writes replies in the protocol that a client has chosen with HELLO. For types that RESP2 lacks, it writes
/// what Redis 7.0 sends to RESP2 clients: a flat array for a map, a bulk string for a double, and so on.
/// Commands therefore need no code for each protocol.
///
/// Functions such as Array write only a header. The caller then writes the elements: n of them, or 2n for Map
/// and Attribute.
///
/// A writer appends to a string that the caller owns. It is cheap to create.
class ReplyWriter {
 public:
  explicit ReplyWriter(std::string* out, Protocol protocol = Protocol::kResp2)
      : out_(out), protocol_(protocol) {}

  Protocol protocol() const { return protocol_; }
  void set_protocol(Protocol protocol) { protocol_ = protocol; }
  bool resp3() const { return protocol_ == Protocol::kResp3; }
  const std::string& out() const { return *out_; }

  /// A string or null that would make the output longer than this is dropped. The output is then of no use.
  void LimitTo(size_t bytes_max) { bytes_max_ = bytes_max; }
  bool has_overflowed() const { return bytes_max_ == 0; }
  /// For the header and the line end of a string, and for a few bytes that may follow it.
  static constexpr size_t kFramingBytesMax = 96;
  /// Reserves memory for strings of this size, if the output gets large. Returns false if they exceed the
  /// limit. The output has then overflowed.
  bool MakeRoomFor(size_t bytes, size_t framing_bytes = kFramingBytesMax) {
    return out_->size() + bytes < std::min(bytes_max_, kLargeBytes) || Grow(bytes, framing_bytes);
  }
  /// The same for a caller that can pause while the output is copied.
  bool MakeRoomInPieces(size_t bytes, size_t framing_bytes, const AfterPiece& after_piece);
  /// Makes room in advance if a huge output is nearly full. Call it often where the command can pause, so
  /// that the output need not grow where it cannot.
  void GrowIfNearlyFull(const AfterPiece& after_piece);

  /// Replaces line breaks in the text with blanks, so that text quoted from a client cannot forge a reply.
  /// So does Error.
  void SimpleString(std::string_view text) { Line('+', text); }
  void Ok() { out_->append("+OK\r\n"); }
  /// line: begins with an error code, as in "ERR syntax error" or "WRONGTYPE Operation ...".
  void Error(std::string_view line) { Line('-', line); }
  void Integer(int64_t value) { Header(':', value); }
  void Double(double value);
  /// Writes the number in the format of INCRBYFLOAT.
  void LongDouble(long double value);
  void Bool(bool value);
  /// digits: an integer of any length, as text.
  void BigNumber(std::string_view digits);

  void BulkString(std::string_view bytes) { Blob('$', bytes); }
  /// For a large string that is not in one piece. append(std::string*) must add exactly that many bytes.
  template <typename Append>
  void BulkString(size_t bytes, const Append& append, const AfterPiece& after_piece = nullptr) {
    if (!MakeRoomInPieces(bytes, kFramingBytesMax, after_piece)) return;
    Header('$', static_cast<int64_t>(bytes));
    out_->reserve(out_->size() + bytes + 2);  // or the line end would copy the string
    const bool may_grow_early = std::exchange(may_grow_early_, false);  // append may keep a pointer
    append(out_);
    may_grow_early_ = may_grow_early;
    out_->append("\r\n");
  }
  void BulkInteger(int64_t value);
  /// extension: three letters that tell clients the text's format, "txt" or "mkd".
  void Verbatim(std::string_view extension, std::string_view text);
  /// In RESP3, an error that may contain line breaks. In RESP2, a plain Error.
  void BlobError(std::string_view text);
  /// Null is a missing value, and NullArray a missing array. They are the same in RESP3.
  void Null();
  void NullArray();

  void Array(size_t n) { Aggregate('*', n); }
  void Map(size_t pairs) { resp3() ? Aggregate('%', pairs) : Array(2 * pairs); }
  void Set(size_t n) { Aggregate(resp3() ? '~' : '*', n); }
  void Push(size_t n) { Header(resp3() ? '>' : '*', static_cast<int64_t>(n)); }
  /// Begins the attributes of the reply that follows. Returns false in RESP2, which has no attributes: the
  /// caller must then write neither keys nor values.
  [[nodiscard]] bool Attribute(size_t pairs);

  /// Appends one or more complete replies that are already encoded.
  void Raw(std::string_view bytes) {
    if (MakeRoomFor(bytes.size(), 0)) out_->append(bytes);
  }
  /// For an aggregate whose length is not known in advance: save Position() before the first element, and
  /// call one of the Insert functions with it after the last one.
  size_t Position() const { return out_->size(); }
  void InsertArray(size_t position, size_t n, const AfterPiece& after_piece = nullptr);
  void InsertMap(size_t position, size_t pairs, const AfterPiece& after_piece = nullptr);
  void InsertSet(size_t position, size_t n);
  void InsertRaw(size_t position, std::string_view bytes, const AfterPiece& after_piece) {
    InsertInPieces(out_, position, bytes, after_piece);
  }
  /// Takes back all that was written after this Position().
  void Rewind(size_t position) { out_->resize(position); }

 private:
  static constexpr size_t kLargeBytes = size_t{64} << 10;

  bool Grow(size_t bytes, size_t framing_bytes);
  void Line(char type, std::string_view text);
  void Header(char type, int64_t n);
  void Aggregate(char type, size_t n);
  void Blob(char type, std::string_view bytes);
  void InsertHeader(size_t position, char type, size_t n, const AfterPiece& after_piece = nullptr);

  std::string* out_;
  Protocol protocol_;
  bool may_grow_early_ = false;  ///< the room in the output is a guess at what will come
  size_t bytes_max_ = SIZE_MAX;
};

}  // namespace orrery::resp
