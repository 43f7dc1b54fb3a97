#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace orrery::types {

/// A HyperLogLog: an estimate of how many distinct elements were added, in 16384 registers (Flajolet, Fusy,
/// Gandouet, Meunier, "HyperLogLog", 2007). Merging takes the maximum of each register, so it does not matter
/// in which order, how often, or on which side of a partition something was added.
///
/// It is stored as a string value in exactly Redis's format, so it can move to and from Redis:
///
///     header:  "HYLL", encoding (1 byte: 0 dense, 1 sparse), 3 unused bytes, cached count (8 bytes,
///              little-endian; the highest bit marks it as stale)
///     dense:   6 bits per register, starting at the lowest bits of each byte
///     sparse:  runs. 00llllll: l+1 zeros. 01llllll llllllll: l+1 zeros. 1vvvvvll: l+1 times the value v+1
///
/// A pure value type of 16 KiB.
class HyperLogLog {
 public:
  static constexpr size_t kRegisters = 16384;
  /// Above this size, the sparse encoding is converted to dense. This is Redis's default.
  static constexpr size_t kSparseBytesMax = 3000;

  /// Whether the header and the length are valid. The registers may still be corrupt.
  static bool LooksLikeOne(std::string_view text);
  /// nullopt: the registers are corrupt. REQUIRES: LooksLikeOne().
  static std::optional<HyperLogLog> Parse(std::string_view text);

  /// Returns whether a register changed.
  bool Add(std::string_view element);
  /// Joins another one without unpacking it. Changes nothing and returns false if its registers are corrupt.
  /// REQUIRES: LooksLikeOne().
  [[nodiscard]] bool Join(std::string_view text);
  /// The estimate of O. Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017),
  /// algorithm 6: the number that Redis returns for the same registers.
  uint64_t Count() const;

  bool is_dense() const { return dense_; }
  /// Once dense, it stays dense.
  void MakeDense() { dense_ = true; }
  uint8_t at(size_t i) const { return registers_[i]; }

  /// Marks the cached count as stale, so the count is always recomputed from the registers.
  std::string Text() const;

 private:
  void JoinDense(const char* bytes);
  bool JoinSparse(std::string_view bytes);
  /// Returns false if a value is too large for the sparse encoding or the result would be too long.
  bool WriteSparse(std::string* out) const;
  void WriteDense(std::string* text) const;

  std::array<uint8_t, kRegisters> registers_{};
  bool dense_ = false;
};

/// Adds elements to the text of a HyperLogLog. For a few, that is much quicker than unpacking all registers.
/// It gives the same text, except that it does not join sparse runs that were apart before.
class HyperLogLogEditor {
 public:
  /// The text must outlive the editor. REQUIRES: HyperLogLog::LooksLikeOne(text).
  explicit HyperLogLogEditor(std::string_view text) : original_(text) {}

  /// False if this takes a HyperLogLog after all: the text is corrupt, or too much of it would change.
  [[nodiscard]] bool TryAdd(std::string_view element);
  bool changed() const { return !edited_.empty(); }
  std::string_view text() const { return changed() ? edited_ : original_; }

 private:
  void RaiseDense(size_t index, uint8_t value);
  bool TryRaiseSparse(size_t index, uint8_t value);
  void Replace(size_t offset, size_t length, std::string_view bytes);

  std::string_view original_;
  std::string edited_;
  size_t walked_bytes_ = 0;
};

/// MurmurHash64A (Austin Appleby; public domain), which Redis uses for its registers.
uint64_t MurmurHash64A(std::string_view bytes, uint64_t seed);

}  // namespace orrery::types
