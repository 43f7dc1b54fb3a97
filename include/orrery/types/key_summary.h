#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "orrery/base/codec.h"
#include "orrery/base/status.h"
#include "orrery/causality/hybrid_clock.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/transaction.h"
#include "orrery/types/stream_id.h"

namespace orrery::types {

/// Totals for a key's elements of one type.
struct TagSummary {
  uint64_t elements = 0;  ///< rows that show a value
  uint64_t rows = 0;
  uint64_t digest = 0;  ///< their share of the slot's digest
  /// An upper bound on the time of the newest value. If the key has two types, this decides which is visible.
  /// Removing the newest value makes it inexact until a newer one is written.
  causality::HybridTime newest = 0;
  bool newest_is_exact = true;
  uint64_t entries = 0;  ///< for a stream: those of its elements that are entries

  bool operator==(const TagSummary&) const = default;
};

/// Derived data for a key that has collection rows or chunks. It provides the element count and type without
/// a scan, and lets a command remove all elements at once. DerivedIndex stores it in Table::kIndex under the
/// key's prefix. A plain string key has no summary.
struct KeySummary {
  bool has_string = false;  ///< its string row shows a value
  bool has_head = false;
  /// The earliest deadline of a hash field. Table::kExpiry has this one entry for the whole hash, under its
  /// storage::TagPrefix, so that removing a hash stays O(1).
  std::optional<uint64_t> first_field_deadline_ms;
  /// No entry of the key's stream has a greater ID. Removing entries does not lower it.
  StreamId stream_id_bound;
  std::array<TagSummary, std::size(storage::kRowTags)>
      tags;  ///< indexed by RowTag; the head and string entries stay empty

  TagSummary& of(storage::RowTag tag) { return tags[static_cast<size_t>(tag)]; }
  const TagSummary& of(storage::RowTag tag) const { return tags[static_cast<size_t>(tag)]; }
  uint64_t elements() const;
  /// No element is newer.
  causality::HybridTime newest() const;
  /// Nothing is left that needs a summary.
  bool empty() const;
  bool operator==(const KeySummary&) const = default;
};

inline constexpr size_t kSummaryBytesMax = 64 * std::size(storage::kRowTags);
PieceEncoder<kSummaryBytesMax> EncodeSummary(const KeySummary& summary);
/// REQUIRES: *summary is default-constructed.
[[nodiscard]] Status DecodeSummary(std::string_view bytes, KeySummary* summary);

/// The summary before the transaction's command; empty if there is none. Valid until the next read of derived
/// data. Fails the transaction if it cannot be read. The key prefix is storage::KeyPrefix.
const KeySummary& ReadSummary(storage::Transaction* transaction, std::string_view key_prefix);

}  // namespace orrery::types
