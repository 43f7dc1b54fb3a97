#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/base/little_endian.h"
#include "orrery/base/short_bytes.h"
#include "orrery/base/varint.h"

namespace orrery {

/// Writes Encoder's formats into memory that is known to be large enough. Each varint needs room for
/// kVarintBytesMax bytes. A derived class says where: it has end() and Advance(bytes).
class UncheckedEncoder {
 public:
  void PutU8(this auto& self, uint8_t v) { self.PutFixed(v); }
  void PutU16(this auto& self, uint16_t v) { self.PutFixed(v); }
  void PutU64(this auto& self, uint64_t v) { self.PutFixed(v); }
  void PutVarint(this auto& self, uint64_t v) { self.Advance(varint::Write(v, self.end())); }
  void PutBytes(this auto& self, std::string_view bytes) {
    self.PutVarint(bytes.size());
    self.PutRaw(bytes);
  }
  void PutRaw(this auto& self, std::string_view bytes) {
    CopyBytes(bytes, self.end());
    self.Advance(bytes.size());
  }
  void PutFixed(this auto& self, auto v) {
    StoreLittle(v, self.end());
    self.Advance(sizeof(v));
  }
};

/// Encodes into the caller's memory.
class RawEncoder : public UncheckedEncoder {
 public:
  explicit RawEncoder(char* at) : at_(at) {}

  char* end() const { return at_; }
  void Advance(size_t bytes) { at_ += bytes; }

 private:
  char* at_;
};

/// Encodes a few small values into a buffer of its own. They must fit into N bytes.
template <size_t N>
class PieceEncoder : public UncheckedEncoder {
 public:
  std::string_view bytes() const { return {bytes_, size_}; }
  char* end() { return bytes_ + size_; }
  void Advance(size_t bytes) { size_ += bytes; }

 private:
  char bytes_[N + kVarintBytesMax];  // varint::Write overwrites some bytes after the value
  size_t size_ = 0;
};

/// Appends values to a byte string that the caller owns: little-endian integers of fixed width, LEB128
/// varints, and length-prefixed bytes. Orrery writes all its formats with it: rows, messages, node state.
class Encoder {
 public:
  explicit Encoder(std::string* out) : out_(out) {}

  void PutU8(uint8_t v) { out_->push_back(static_cast<char>(v)); }
  void PutU16(uint16_t v) { PutFixed(v); }
  void PutU32(uint32_t v) { PutFixed(v); }
  void PutU64(uint64_t v) { PutFixed(v); }
  void PutVarint(uint64_t v) {
    if (v < 0x80) return PutU8(static_cast<uint8_t>(v));
    char bytes[kVarintBytesMax];
    out_->append(bytes, varint::Write(v, bytes));
  }
  /// Zigzag varint.
  void PutSigned(int64_t v) { PutVarint((static_cast<uint64_t>(v) << 1) ^ static_cast<uint64_t>(v >> 63)); }
  /// Varint length, then the bytes.
  void PutBytes(std::string_view bytes) {
    PutVarint(bytes.size());
    PutRaw(bytes);
  }
  void PutRaw(std::string_view bytes) { AppendBytes(bytes, out_); }
  /// Lets write(RawEncoder*) put several values, which is much faster than appending each of them.
  template <typename Write>
  void PutAtMost(size_t bytes_max, const Write& write) {
    AppendAtMost(bytes_max, out_, [&write](char* at) {
      RawEncoder raw(at);
      write(&raw);
      return raw.end();
    });
  }

  static constexpr size_t kVarintBytesMax = orrery::kVarintBytesMax;
  static constexpr size_t kLargeBytes = size_t{64} << 10;

 private:
  template <typename T>
  void PutFixed(T v) {
    char bytes[sizeof(v)];
    StoreLittle(v, bytes);
    PutRaw({bytes, sizeof(v)});
  }
  std::string* out_;
};

/// Reads what Encoder wrote. The input may be hostile. After the first short or malformed read, ok() stays
/// false and all further reads return zero or empty. Callers can therefore read a whole structure and check
/// ok() once. Returned views point into the input.
class Decoder {
 public:
  explicit Decoder(std::string_view in) : in_(in) {}

  uint8_t GetU8() { return GetFixed<uint8_t>(); }
  uint16_t GetU16() { return GetFixed<uint16_t>(); }
  uint32_t GetU32() { return GetFixed<uint32_t>(); }
  uint64_t GetU64() { return GetFixed<uint64_t>(); }
  /// Accepts only the shortest encoding of a value, so that equal values have equal bytes.
  uint64_t GetVarint() {
    if (!in_.empty() && static_cast<uint8_t>(in_.front()) < 0x80) {
      const auto v = static_cast<uint8_t>(in_.front());
      in_.remove_prefix(1);
      return v;
    }
    const auto [v, bytes] = ReadLongVarint(in_);
    if (bytes == 0) return Fail(), 0;
    in_.remove_prefix(bytes);
    return v;
  }
  void SkipVarint() {
    uint64_t unused = 0;
    const size_t bytes = in_.size() >= kVarintBytesMax ? varint::Read(in_.data(), &unused) : 0;
    bytes != 0 ? in_.remove_prefix(bytes) : void(GetVarint());
  }
  int64_t GetSigned() {
    uint64_t v = GetVarint();
    return static_cast<int64_t>(v >> 1) ^ -static_cast<int64_t>(v & 1);
  }
  std::string_view GetBytes() { return GetRaw(GetVarint()); }
  std::string_view GetRaw(size_t n) {
    if (!ok_ || n > in_.size()) return Fail(), std::string_view();
    const std::string_view bytes = in_.substr(0, n);
    in_.remove_prefix(n);
    return bytes;
  }
  /// Reads the next byte only if it is zero, such as the count of an empty list. Returns whether it was.
  bool SkipZero() {
    if (!in_.starts_with('\0')) return false;
    in_.remove_prefix(1);
    return true;
  }
  /// Reads the number of elements that follow, each of which has at least min_bytes. Fails if the input is
  /// too short for them. So a hostile count cannot make the caller reserve memory.
  uint64_t GetCount(size_t min_bytes = 1) {
    const uint64_t n = GetVarint();
    if (n > in_.size() / (min_bytes == 0 ? 1 : min_bytes)) return Fail(), 0;
    return n;
  }

  bool ok() const { return ok_; }
  bool done() const { return ok_ && in_.empty(); }
  size_t remaining() const { return in_.size(); }
  void Fail() {
    ok_ = false;
    in_ = {};
  }

 private:
  template <typename T>
  T GetFixed() {
    if (in_.size() < sizeof(T)) return Fail(), T{0};
    const T v = LoadLittle<T>(in_.data());
    in_.remove_prefix(sizeof(T));
    return v;
  }
  /// The value and its length, which is 0 if it is malformed. Static, so that a decoder can stay in
  /// registers.
  static std::pair<uint64_t, size_t> ReadLongVarint(std::string_view in);

  std::string_view in_;
  bool ok_ = true;
};

}  // namespace orrery
