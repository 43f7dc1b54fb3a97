#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/hash.h"
#include "orrery/storage/row_store.h"
#include "storage/batch/change_order.h"
#include "storage/batch/hash_index.h"

namespace orrery::storage {

/// The hash with which batches find an entry.
inline uint64_t HashRow(Table table, std::string_view key) {
  return Hash64(key, static_cast<uint64_t>(table));
}

/// The first string after all strings that begin with prefix, or "" if there is none.
std::string PrefixEnd(std::string_view prefix);

/// The uncommitted changes of a turn. Only the last change of each key is kept. Finding the change of a key
/// takes one hash lookup. The keys of a table are sorted only when the table has its first DeletePrefix or
/// walk, and stay sorted until Clear.
///
/// To apply the batch, first delete all keys with a deleted prefix, and then apply the changes. DeletePrefix
/// therefore turns all earlier changes of keys with the prefix into deletions.
///
/// Owned by one store and used on its thread. Entries are reused, so that it normally allocates nothing.
class PendingBatch {
 public:
  using Change = PendingChange;
  /// Maps each prefix to the end of its deleted keys (empty: the end of the table). These ranges do not
  /// overlap, and none goes beyond its prefix.
  using Prefixes = std::map<std::string, std::string, std::less<>>;

  /// hash: HashRow(table, key).
  void Put(Table table, std::string_view key, uint64_t hash, std::string_view value);
  /// Like Put, but takes over a large value instead of copying it.
  void PutOwned(Table table, std::string_view key, uint64_t hash, std::string value);
  void Delete(Table table, std::string_view key, uint64_t hash, size_t value_bytes = 0);
  /// See RowStore::DeletePrefix.
  void DeletePrefix(Table table, std::string_view prefix, std::string_view end = {});
  /// Takes back the change of a key. REQUIRES: there is one.
  void Retract(Table table, std::string_view key, uint64_t hash);
  void Clear();

  /// The total size of all values that were put, including those that were replaced or deleted since.
  size_t value_bytes() const { return value_bytes_; }
  bool empty() const { return used_ == 0 && prefix_count_ == 0; }
  /// The number of changes and prefixes for which it has memory.
  size_t capacity() const { return entries_.size() + prefix_count_; }
  /// Whether the batch changes anything in the table.
  bool Touches(Table table) const { return !Of(table).prefixes.empty() || Of(table).changes > 0; }

  /// The last change of the key, or null. If it is null, the key may still have a deleted prefix.
  const Change* Find(Table table, std::string_view key, uint64_t hash) const;
  /// If DeletePrefix has deleted the key, the end of that range, as in Prefixes. Otherwise null.
  const std::string* DeletedUntil(Table table, std::string_view key) const;

  const Prefixes& deleted_prefixes(Table table) const { return Of(table).prefixes; }
  /// The table's changes, sorted by key, except those that DeletePrefix has undone.
  const ChangeOrder& InOrder(Table table) const;

  /// Calls visit(const Change&) for each changed key. Without Retract, the keys come in the order of their
  /// first changes.
  template <typename Visit>
  void ForEachChange(const Visit& visit) const {
    for (size_t i = 0; i < used_; ++i) visit(*entries_[i]);
  }

 private:
  struct PerTable {
    size_t changes = 0;
    Prefixes prefixes;
    bool is_ordered = false;
    ChangeOrder order;  // complete if is_ordered
  };

  PerTable& Of(Table table) { return tables_[static_cast<size_t>(table)]; }
  const PerTable& Of(Table table) const { return tables_[static_cast<size_t>(table)]; }
  bool SharesHeadWithAPrefix(Table table, std::string_view key) const;
  uint32_t IdOf(Table table, std::string_view key, uint64_t hash) const;
  Change& Obtain(Table table, std::string_view key, uint64_t hash);

  std::vector<std::unique_ptr<Change>> entries_;  // the first used_ are in use; views of them stay valid
  size_t used_ = 0;
  size_t value_bytes_ = 0;
  HashIndex index_;
  mutable std::array<PerTable, kTableCount> tables_;  // mutable, because InOrder sorts when first called
  size_t prefix_count_ = 0;
  // A script may delete many thousands of prefixes. Hashes of their first bytes spare most reads the search.
  HashIndex prefix_heads_;
  bool has_short_prefix_ = false;
};

}  // namespace orrery::storage
