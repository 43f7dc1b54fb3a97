#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/base/inline_bytes.h"
#include "orrery/base/slot.h"

namespace orrery::storage {

/// The type of the key that a row belongs to. A key can have rows of two types only after concurrent writes,
/// for example on both sides of a partition. These numbers are stored: never reuse one.
enum class RowTag : uint8_t {
  kHead = 0,    ///< the head row of a collection, which has only its expiration time
  kString = 1,  ///< a string, counter or HyperLogLog
  kHash = 2,
  kSet = 3,
  kZset = 4,
  kList = 5,
  kStream = 6,
  kChunk = 7,  ///< a part of a large string
};
inline constexpr RowTag kRowTags[] = {RowTag::kHead, RowTag::kString, RowTag::kHash,   RowTag::kSet,
                                      RowTag::kZset, RowTag::kList,   RowTag::kStream, RowTag::kChunk};

/// Identifies a row within its slot. Rows are sorted by the encoded form (docs/internals/storage.md):
///
///     db (1) | hash of the key (6, big-endian) | key, with 0x00 as 0x00 0xff | 0x00 0x01 | tag (1) | element
///
/// The hash distributes the keys evenly over their order. A SCAN cursor is therefore a position in this
/// order, and replicas can split a slot into ranges of similar size. All rows of one key are adjacent. The
/// encoded form does not contain the slot; the keys of tables begin with SlotPrefix.
struct RowKey {
  uint8_t db = 0;
  std::string_view key;
  RowTag tag = RowTag::kString;
  std::string_view element;
};

/// The encoded form, without the slot.
std::string EncodeRowKey(const RowKey& row_key);
/// The key of the row in Table::kRows. The same as WithSlot(slot, EncodeRowKey(row_key)), but with a
/// single allocation.
std::string EncodeRowKey(SlotId slot, const RowKey& row_key);
/// The bytes with which all rows of the key begin, and no others.
std::string KeyPrefix(uint8_t db, std::string_view key);
/// The bytes with which all rows of the key with this tag begin, and no others.
std::string TagPrefix(uint8_t db, std::string_view key, RowTag tag);
/// The same for the key of another TagPrefix, such as the row key of its string.
InlineBytes WithTag(std::string_view tag_prefix, RowTag tag);
/// The bytes with which all rows of the database begin, and no others.
std::string DbPrefix(uint8_t db);
/// The slot as two big-endian bytes. All keys of kRows, kCounts, kExpiry and kIndex begin with it.
std::string SlotPrefix(SlotId slot);
std::string WithSlot(SlotId slot, std::string_view row_key);
/// TagPrefix with the slot before it. For a string, this is the key of its row in Table::kRows.
InlineBytes StoredTagPrefix(SlotId slot, uint8_t db, std::string_view key, RowTag tag);

inline constexpr size_t kSlotPrefixBytes = 2;
/// Of the encoded form, besides the key and the element.
inline constexpr size_t kRowKeyBytesMin = 10;

/// The inverse of SlotPrefix. For a key that begins with no slot, it may be kSlotCount or more. Bytes that
/// are missing from a short key count as 0.
inline SlotId LeadingSlot(std::string_view key) {
  const auto byte = [key](size_t i) { return i < key.size() ? static_cast<uint8_t>(key[i]) : 0; };
  return static_cast<SlotId>(byte(0) << 8 | byte(1));
}

/// Writes the same bytes as SlotPrefix, and returns their end.
inline char* WriteSlotPrefix(SlotId slot, char* out) {
  *out++ = static_cast<char>(slot >> 8);
  *out++ = static_cast<char>(slot);
  return out;
}

/// The last bytes of every string's row key: the end of the key, and the tag.
inline constexpr std::string_view kEndOfStringRowKey{"\0\1\1", 3};

/// The row that holds a slot's commit records (docs/internals/features.md). It looks like the row of the
/// empty key in the last database, but has another hash, so no command can name it.
inline constexpr std::string_view kCommitRecordsRow{"\xff\xff\xff\xff\xff\xff\xff\x00\x01\x01", 10};
/// The row that says how far a slot has followed another server (docs/internals/features.md). Hidden in the
/// same way.
inline constexpr std::string_view kBookmarkRow{"\xff\xff\xff\xff\xff\xff\xfe\x00\x01\x01", 10};
/// The prefix of a hidden key whose chunks are the pieces of a large commit record.
std::string RecordPiecesPrefix(std::string_view record);
/// Whether the row, or the key with this prefix, is one of these.
bool IsHiddenRow(std::string_view row_key);

/// A key of Table::kExpiry: slot, expiration time in milliseconds (8, big-endian), row key. With an empty row
/// key, it sorts before all rows that expire at that time.
InlineBytes ExpiryKey(SlotId slot, uint64_t deadline_ms, std::string_view row_key);
/// The parts of such a key. row_key points into the parsed bytes.
struct ParsedExpiryKey {
  uint64_t deadline_ms = 0;
  std::string_view row_key;
};
/// Returns nullopt if the key is too short.
std::optional<ParsedExpiryKey> ParseExpiryKey(std::string_view key);

/// The 48 bits by which keys are sorted within a slot and database.
uint64_t KeyOrder(std::string_view key);
/// The KeyOrder of the key that the row belongs to. REQUIRES: row_key begins with a KeyPrefix.
uint64_t OrderOfRow(std::string_view row_key);
/// The seek key that resumes a walk over a database's keys at this hash order.
std::string OrderPrefix(uint8_t db, uint64_t order);

/// A decoded row key that owns its parts.
struct ParsedRowKey {
  uint8_t db = 0;
  uint64_t order = 0;
  std::string key;
  RowTag tag = RowTag::kString;
  std::string element;
};
/// Returns nullopt for bytes that EncodeRowKey never writes.
std::optional<ParsedRowKey> ParseRowKey(std::string_view bytes);

/// The parts of an encoded row key, as views into it. The key is neither copied nor checked.
struct RowKeyParts {
  std::string_view key_prefix;  ///< the same bytes as from KeyPrefix
  RowTag tag = RowTag::kString;
  std::string_view element;
};
/// Returns nullopt if the bytes do not contain a known tag.
std::optional<RowKeyParts> SplitRowKey(std::string_view row_key);
/// Whether the row is anything but a string's own row: an element, a head or a chunk.
bool IsCollectionRow(std::string_view row_key);
/// The size of the KeyPrefix with which the bytes begin, or 0 if it is incomplete.
size_t KeyPrefixSize(std::string_view bytes);
/// The first possible row key after all rows of the key. REQUIRES: key_prefix is from KeyPrefix.
std::string AfterKey(std::string_view key_prefix);

}  // namespace orrery::storage
