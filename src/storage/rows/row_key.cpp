#include "orrery/storage/row_key.h"

#include <algorithm>

#include "orrery/base/big_endian.h"
#include "orrery/base/hash.h"
#include "orrery/base/short_bytes.h"

namespace orrery::storage {
namespace {

constexpr char kNul = '\0';
constexpr char kEscapedNul = '\xff';  // after kNul: the key continues
constexpr char kEndOfKey = '\x01';    // after kNul: the key ends; sorts before every longer key
constexpr int kOrderBits = 48;
constexpr size_t kOrderBytes = kOrderBits / 8;
constexpr size_t kDeadlineBytes = 8;
constexpr size_t kFrameBytes = 1 + kOrderBytes + 2;  // of a key prefix, besides the key
// The database, the hash and the start of the name.
constexpr std::string_view kRecordPiecesStart = "\xff\xff\xff\xff\xff\xff\xffrecord";

size_t KeyPrefixBytesFor(std::string_view key) {
  const bool has_nuls = FindByte(key, kNul) != std::string_view::npos;
  return kFrameBytes + key.size() + (has_nuls ? static_cast<size_t>(std::ranges::count(key, kNul)) : 0);
}

// Returns the end. bytes: KeyPrefixBytesFor(key).
char* WriteKeyPrefix(uint8_t db, std::string_view key, size_t bytes, char* at) {
  *at++ = static_cast<char>(db);
  at = WriteBigEndian(KeyOrder(key), kOrderBytes, at);
  if (bytes == kFrameBytes + key.size()) {
    at = CopyBytes(key, at);
  } else {
    for (const char byte : key) {
      *at++ = byte;
      if (byte == kNul) *at++ = kEscapedNul;
    }
  }
  *at++ = kNul;
  *at++ = kEndOfKey;
  return at;
}

// Returns the address of `trailing` more bytes, which the caller must fill.
char* AppendKeyPrefix(uint8_t db, std::string_view key, size_t trailing, std::string* out) {
  const size_t start = out->size(), bytes = KeyPrefixBytesFor(key);
  out->resize(start + bytes + trailing);
  return WriteKeyPrefix(db, key, bytes, out->data() + start);
}

void AppendRowKey(const RowKey& row_key, std::string* out) {
  char* at = AppendKeyPrefix(row_key.db, row_key.key, 1 + row_key.element.size(), out);
  *at++ = static_cast<char>(row_key.tag);
  row_key.element.copy(at, row_key.element.size());
}

// Removes an escaped key and its end from the front of `in`. Returns false if AppendKeyPrefix
// never writes this.
bool TakeEscaped(std::string_view* in, std::string* key) {
  while (true) {
    const size_t nul = in->find(kNul);
    if (nul == std::string_view::npos || nul + 1 == in->size()) return false;
    const char mark = (*in)[nul + 1];
    key->append(in->substr(0, nul));
    in->remove_prefix(nul + 2);
    if (mark == kEndOfKey) return true;
    if (mark != kEscapedNul) return false;
    key->push_back(kNul);
  }
}

bool IsKnownTag(uint8_t tag) {
  return tag < std::size(kRowTags);
}

}  // namespace

std::string EncodeRowKey(const RowKey& row_key) {
  std::string out;
  AppendRowKey(row_key, &out);
  return out;
}

std::string EncodeRowKey(SlotId slot, const RowKey& row_key) {
  std::string out;
  AppendBigEndian(slot, kSlotPrefixBytes, &out);
  AppendRowKey(row_key, &out);
  return out;
}

InlineBytes StoredTagPrefix(SlotId slot, uint8_t db, std::string_view key, RowTag tag) {
  InlineBytes out;
  const size_t bytes = KeyPrefixBytesFor(key);
  char* const at = WriteSlotPrefix(slot, out.Reset(kSlotPrefixBytes + bytes + 1));
  *WriteKeyPrefix(db, key, bytes, at) = static_cast<char>(tag);
  return out;
}

std::string KeyPrefix(uint8_t db, std::string_view key) {
  std::string out;
  AppendKeyPrefix(db, key, 0, &out);
  return out;
}

std::string TagPrefix(uint8_t db, std::string_view key, RowTag tag) {
  return EncodeRowKey({db, key, tag, {}});
}

InlineBytes WithTag(std::string_view tag_prefix, RowTag tag) {
  InlineBytes prefix;
  const std::string_view key_prefix = tag_prefix.substr(0, tag_prefix.size() - 1);
  *CopyBytes(key_prefix, prefix.Reset(key_prefix.size() + 1)) = static_cast<char>(tag);
  return prefix;
}

// KeyPrefix serves only to escape and end the name.
std::string RecordPiecesPrefix(std::string_view record) {
  return KeyPrefix(0, record).replace(0, 1 + kOrderBytes, kRecordPiecesStart);
}

bool IsHiddenRow(std::string_view row_key) {
  return row_key == kCommitRecordsRow || row_key == kBookmarkRow || row_key.starts_with(kRecordPiecesStart);
}

std::string DbPrefix(uint8_t db) {
  return std::string(1, static_cast<char>(db));
}

std::string SlotPrefix(SlotId slot) {
  std::string out;
  AppendBigEndian(slot, kSlotPrefixBytes, &out);
  return out;
}

std::string WithSlot(SlotId slot, std::string_view row_key) {
  std::string out;
  out.reserve(kSlotPrefixBytes + row_key.size());
  AppendBigEndian(slot, kSlotPrefixBytes, &out);
  out.append(row_key);
  return out;
}

uint64_t KeyOrder(std::string_view key) {
  return Hash64(key) >> (64 - kOrderBits);
}

uint64_t OrderOfRow(std::string_view row_key) {
  return ReadBigEndian64(row_key) >> 8 & ((uint64_t{1} << kOrderBits) - 1);
}

std::string OrderPrefix(uint8_t db, uint64_t order) {
  std::string out = DbPrefix(db);
  AppendBigEndian(order, kOrderBytes, &out);
  return out;
}

std::optional<ParsedRowKey> ParseRowKey(std::string_view bytes) {
  if (bytes.size() < 1 + kOrderBytes) return std::nullopt;
  ParsedRowKey parsed;
  parsed.db = static_cast<uint8_t>(bytes[0]);
  parsed.order = OrderOfRow(bytes);
  bytes.remove_prefix(1 + kOrderBytes);
  if (!TakeEscaped(&bytes, &parsed.key) || parsed.order != KeyOrder(parsed.key)) return std::nullopt;
  if (bytes.empty() || !IsKnownTag(static_cast<uint8_t>(bytes[0]))) return std::nullopt;
  parsed.tag = static_cast<RowTag>(bytes[0]);
  parsed.element = bytes.substr(1);
  return parsed;
}

size_t KeyPrefixSize(std::string_view bytes) {
  for (size_t at = 1 + kOrderBytes; at < bytes.size();) {
    const size_t nul = FindByte(bytes, kNul, at);
    if (nul == std::string_view::npos || nul + 1 == bytes.size()) return 0;
    if (bytes[nul + 1] == kEndOfKey) return nul + 2;
    at = nul + 2;
  }
  return 0;
}

std::optional<RowKeyParts> SplitRowKey(std::string_view row_key) {
  const size_t end = KeyPrefixSize(row_key);
  if (end == 0 || end == row_key.size() || !IsKnownTag(static_cast<uint8_t>(row_key[end])))
    return std::nullopt;
  return RowKeyParts{row_key.substr(0, end), static_cast<RowTag>(row_key[end]), row_key.substr(end + 1)};
}

bool IsCollectionRow(std::string_view row_key) {
  const size_t end = KeyPrefixSize(row_key);
  return end != 0 && end < row_key.size() && row_key[end] != static_cast<char>(RowTag::kString);
}

std::string AfterKey(std::string_view key_prefix) {
  std::string after(key_prefix);
  after.back() = static_cast<char>(kEndOfKey + 1);
  return after;
}

InlineBytes ExpiryKey(SlotId slot, uint64_t deadline_ms, std::string_view row_key) {
  InlineBytes key;
  char* const at = WriteSlotPrefix(slot, key.Reset(kSlotPrefixBytes + kDeadlineBytes + row_key.size()));
  CopyBytes(row_key, WriteBigEndian(deadline_ms, kDeadlineBytes, at));
  return key;
}

std::optional<ParsedExpiryKey> ParseExpiryKey(std::string_view key) {
  if (key.size() < kSlotPrefixBytes + kDeadlineBytes) return std::nullopt;
  ParsedExpiryKey parsed;
  parsed.deadline_ms = ReadBigEndian64(key.substr(kSlotPrefixBytes));
  parsed.row_key = key.substr(kSlotPrefixBytes + kDeadlineBytes);
  return parsed;
}

}  // namespace orrery::storage
