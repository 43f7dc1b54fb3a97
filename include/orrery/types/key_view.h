#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/causality/row.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/transaction.h"
#include "orrery/types/stream_id.h"

namespace orrery::types {

/// The visible type of a key. Each has the number of its storage::RowTag.
enum class KeyType : uint8_t { kNone, kString, kHash, kSet, kZset, kList, kStream };

/// The name that TYPE returns.
std::string_view TypeName(KeyType type);
/// The type whose rows have the tag.
constexpr KeyType TypeOfTag(storage::RowTag tag) {
  return static_cast<KeyType>(tag);
}
constexpr storage::RowTag TagOfType(KeyType type) {
  return static_cast<storage::RowTag>(type);
}
static_assert(TypeOfTag(storage::RowTag::kStream) == KeyType::kStream);

/// Reports a keyspace notification about the key that the row belongs to. event: a static string.
void NoteEventOfRow(storage::Transaction* transaction, storage::KeyEventClass kind, std::string_view event,
                    std::string_view row_key);

/// A key of any type inside one command's transaction: its visible type, its expiry and its removal. Reads
/// check expiry against the transaction's time and include the command's own changes. A string is one row,
/// plus chunks if it is large. A collection has one row per element and a head row for its expiry. Its counts
/// are in a derived KeySummary, which is read only if the slot has collections.
///
/// The two sides of a partition may give a key different types. The type with the newest value is visible,
/// and the greater tag breaks ties. The other stays hidden until the key is overwritten or deleted, or the
/// visible type disappears.
///
/// Lives on a command's stack; the transaction must outlive it. Several views of one key may be used one
/// after the other: each reads the current state.
class KeyView {
 public:
  KeyView(storage::Transaction* transaction, uint8_t db, std::string_view key);

  KeyType type() const { return transaction_->MayHaveCollections() ? collections().shown : TypeOfString(); }
  bool exists() const { return type() != KeyType::kNone; }
  /// The expiry time; nullopt if the key has none or does not exist.
  std::optional<uint64_t> deadline() const;
  /// The number of elements in the visible collection, or 0 if there is none. O(1).
  uint64_t Elements() const {
    return type() > KeyType::kString ? collections().elements[static_cast<size_t>(type())] : 0;
  }
  /// Whether the key has rows of another type than the visible collection.
  bool HidesOtherRows() const;
  /// The uncompressed size of the rows and their keys. Estimated for large collections.
  size_t StoredBytes() const;
  /// A hash of the key's stored cells, dots included, for WATCH. Replicas with the same rows agree on it, so
  /// it returns if a new cell is removed again. 0 if the key does not exist. O(1) for a collection. REQUIRES:
  /// the transaction has not changed the key.
  uint64_t Version() const;
  /// No value of the key is newer. O(1).
  causality::HybridTime WrittenAt() const;
  std::string_view key_prefix() const { return row_key().substr(0, row_key().size() - 1); }

  /// Removes every cell that this coordinator sees, of all types, expired ones included. O(1).
  void Remove();
  /// Like Remove, before this view stores a new value. A key that existed is then not reported as "new".
  void RemoveToOverwrite();
  /// REQUIRES: exists().
  void ExpireAt(uint64_t deadline_ms);
  void Persist();

  /// Copies the visible elements and the expiry of `from`. REQUIRES: `from` is a different key that holds a
  /// collection, and this key has been removed.
  void CopyElementsOf(const KeyView& from);

  /// Reports a keyspace notification about this key. The types report only "new" and expiry themselves.
  void Notify(storage::KeyEventClass kind, std::string_view event) const {
    if (transaction_->Wants(kind)) NoteEventOfRow(transaction_, kind, event, row_key());
  }

 protected:
  storage::Transaction& transaction() const { return *transaction_; }
  /// Of the key's string, with and without the slot.
  std::string_view stored_key() const { return stored_key_; }
  std::string_view row_key() const { return stored_key().substr(storage::kSlotPrefixBytes); }
  const causality::Row& row() const;
  std::string TagPrefix(storage::RowTag tag) const;

  /// Whether the key has any collection rows or chunks, including hidden and expired ones.
  bool HasCollectionRows() const;
  /// Whether rows with this tag existed before this command.
  bool HadRows(storage::RowTag tag) const { return collections().had_rows[static_cast<size_t>(tag)]; }
  /// No stream entry that existed before this command has a greater ID.
  StreamId StreamIdBound() const { return collections().stream_id_bound; }
  /// Call this before a write that keeps existing data. Removes expired data in the same event.
  void PrepareWrite();
  /// Call this with each write that keeps the key's Expiry cell. The event's hybrid time may be past the
  /// deadline while the command's time is not, for example if another node's clock is ahead. The cell is then
  /// written again, which shows that the writer has seen it.
  void KeepDeadline();
  /// Removes all of the key's collections and their expiry. Keeps the string, if there is one.
  void RemoveCollections();
  /// Counts the key if it has expired and is now being removed.
  void NoteIfExpired() const;
  bool HasExpiredElements() const;
  /// Whether the key has stored hash fields, and each of them has reached its own deadline.
  bool HasOnlyExpiredFields() const;
  /// Call this before adding a value. Reports "new" if the key does not exist yet.
  void NoteIfNew() const {
    if (transaction_->Wants(storage::KeyEventClass::kNewKey) && !overwrites_ && !exists())
      Notify(storage::KeyEventClass::kNewKey, "new");
  }
  /// Call this after every change to the rows.
  void Changed();
  /// Call this after adding or removing an element, if the key's visible type stays the same.
  void Recount(storage::RowTag tag, int64_t difference);

 private:
  template <typename T>
  using ByTag = std::array<T, std::size(storage::kRowTags)>;
  /// The state of the key's collections, including this command's changes.
  struct Collections {
    ByTag<bool> has_rows{};
    ByTag<bool> had_rows{};  // before this command
    ByTag<uint64_t> elements{};
    ByTag<causality::HybridTime> newest{};  // as in TagSummary
    ByTag<bool> newest_is_exact{};
    StreamId stream_id_bound;  // as in KeySummary
    bool may_have_string = true;
    std::optional<uint64_t> deadline_ms;
    bool expired = false;
    uint64_t expired_fields = 0;  // stored, but not counted in `elements`
    KeyType shown = KeyType::kNone;
  };
  const Collections& collections() const { return collections_ ? *collections_ : FindCollections(); }
  const Collections& FindCollections() const;
  KeyType TypeOfString() const;
  bool HasStringExpired(const causality::Row& string) const;
  void CountStoredRows(Collections* found) const;
  void CountOwnRows(Collections* found) const;
  uint64_t CountStoredExpiredFields() const;
  KeyType Resolve(const Collections& found) const;
  bool HasNewerValue(storage::RowTag tag, storage::RowTag rival, const Collections& found) const;
  causality::HybridTime NewestOf(storage::RowTag tag, const Collections& found,
                                 causality::HybridTime enough) const;

  storage::Transaction* transaction_;
  InlineBytes stored_key_;
  bool overwrites_ = false;
  mutable const causality::Row* row_ = nullptr;
  mutable std::optional<Collections> collections_;
};

/// Whether the row has a value, ignoring expiry. A row with only an Expiry cell has none.
inline bool HasValue(const causality::Row& row) {
  return row.HasValue();
}

}  // namespace orrery::types
