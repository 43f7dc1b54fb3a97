#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace orrery::types {

/// The ID of a stream entry: a time in milliseconds and a sequence number. A value type.
struct StreamId {
  uint64_t ms = 0;
  uint64_t sequence = 0;

  static constexpr StreamId Max() { return {UINT64_MAX, UINT64_MAX}; }
  /// The adjacent IDs; nullopt at either end of the range.
  std::optional<StreamId> Next() const;
  std::optional<StreamId> Previous() const;

  /// Accepts "ms-sequence", or "ms", which gets the default sequence number.
  static std::optional<StreamId> Parse(std::string_view text, uint64_t default_sequence = 0);
  std::string ToText() const;

  /// Both numbers in big-endian order, so that the bytes sort like the IDs.
  static constexpr size_t kBytes = 16;
  std::array<char, kBytes> ToBytes() const;
  void AppendTo(std::string* bytes) const { bytes->append(ToBytes().data(), kBytes); }
  /// Returns 0-0 unless there are exactly kBytes.
  static StreamId FromBytes(std::string_view bytes);

  auto operator<=>(const StreamId&) const = default;
};

/// Includes both ends.
struct StreamRange {
  StreamId first = {};
  StreamId last = StreamId::Max();

  /// All greater IDs. There may be none.
  static StreamRange After(StreamId id);
  bool empty() const { return first > last; }
  /// Where to split the range in a binary search: at least `first` and less than `last`. REQUIRES: first <
  /// last.
  StreamId Middle() const;
};

}  // namespace orrery::types
