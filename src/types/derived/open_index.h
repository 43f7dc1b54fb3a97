#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/storage/row_observer.h"
#include "orrery/storage/row_store.h"
#include "orrery/storage/transaction.h"
#include "orrery/types/key_summary.h"
#include "types/derived/index_node.h"
#include "types/derived/open_entries.h"

namespace orrery::types {

using OpenNode = OpenEntry<IndexNode>;

/// Where a CountedIndex is stored.
struct TreeName {
  SlotId slot = 0;
  std::string_view prefix;
};

/// The entries of one store's Table::kIndex that were used lately, decoded. All reads and changes of the
/// table go through it. A change reaches the store in Write, or when room is needed.
class OpenIndex {
 public:
  /// Drops all entries without writing them.
  void Reset(storage::RowStore* store);
  storage::RowStore* store() const { return store_; }
  bool has_changes() const;

  /// Empty if there is none. Valid until the next summary is opened.
  Result<const KeySummary*> Summary(SlotId slot, std::string_view key_prefix);
  Result<KeySummary*> ChangeSummary(SlotId slot, std::string_view key_prefix);

  /// A node that is not stored is empty, and an empty node is not stored. Root begins an operation on a tree,
  /// and ends the validity of all nodes from earlier calls.
  Result<OpenNode*> Root(const TreeName& tree);
  /// REQUIRES: `parent` is an open inner node.
  Result<OpenNode*> Child(const TreeName& tree, const IndexNode& parent, size_t position);
  /// Call this when an inner node gains or loses entries.
  void ForgetEdges() { edges_ = {}; }
  /// Opens a node without reading it. The caller must set the result.
  IndexNode& NewNode(const TreeName& tree, uint8_t level, std::string_view separator);
  /// Call this when a tree gains a key.
  void CountKeyBytes(size_t bytes);

  /// Any other entry, as its bytes. Empty bytes are not stored. Valid until the next call.
  Result<std::string*> ChangeBytes(std::string_view key);
  /// Call this before scanning such entries in the store.
  void WriteBytes();

  /// Deletes the entries with this prefix, which is longer than a storage::KeyPrefix with its slot.
  void DeletePrefix(std::string_view prefix);
  /// Puts all changes into the store.
  void Write();
  /// The same, and drops all entries.
  void Close();

 private:
  using SummaryEntry = OpenEntry<KeySummary>;
  struct Edge {
    const IndexNode* parent = nullptr;
    size_t position = 0;
    OpenNode* child = nullptr;
  };

  Result<SummaryEntry*> OpenSummary(SlotId slot, std::string_view key_prefix, bool even_if_absent);
  template <typename Nodes>
  Result<OpenNode*> ReadNode(Nodes* nodes, std::string_view key, uint8_t level);
  std::string_view NodeKey(const TreeName& tree, uint8_t level, std::string_view separator);
  template <typename Entries>
  void WriteChanges(Entries* entries);
  template <typename Entries>
  void MakeRoom(Entries* entries);

  storage::RowStore* store_ = nullptr;
  OpenEntries<KeySummary, 128> summaries_;
  // Changes of random keys pass through many leaves. They must not push out the nodes above them.
  OpenEntries<IndexNode, 256> upper_nodes_;  // includes all roots
  OpenEntries<IndexNode, 64> leaves_;
  OpenEntries<std::string, 64> others_;
  // The latest results of Child, two for each level. A queue uses the same ones at its ends all the time.
  std::array<Edge, 8> edges_;
  std::string node_key_;
};

/// The open entries of a DerivedIndex. Those of the shard's store stay open until the end of the turn. So do
/// those of an overlay, but only until another store is used, because that may change what lies below. Those
/// of any other store stay open for one event or one read.
class OpenIndexes final : public storage::DeferredEntries {
 public:
  void DeferFor(storage::RowStore* store) override {
    CloseOther();
    of_shard_.Reset(store);
  }
  void Write() override {
    CloseOther();
    of_shard_.Close();
  }
  void Close(const storage::RowStore& overlay) override {
    if (&overlay == of_other_.store()) CloseOther();
  }

  /// Valid until the next call.
  OpenIndex& Of(const storage::RowStore& store) {
    if (&store != of_shard_.store()) return OfOther(store);
    if (is_overlay_open_) CloseOther();
    return of_shard_;
  }
  bool IsBesideTheShard(const OpenIndex& index) const {
    return &index != &of_shard_ && of_shard_.store() != nullptr;
  }
  void EndEvent() {
    if (!is_overlay_open_ && of_other_.store() != nullptr) CloseOther();
  }

 private:
  OpenIndex& OfOther(const storage::RowStore& store);
  void CloseOther();

  OpenIndex of_shard_;
  OpenIndex of_other_;
  bool is_overlay_open_ = false;  // in of_other_
};

/// The index as it was before the transaction's command. Valid until the next call.
OpenIndex& IndexOf(const storage::Transaction& transaction);
/// Scans the entries of that index that ChangeBytes maintains.
storage::Transaction::DerivedCursor ScanIndexBytes(storage::Transaction* transaction, std::string_view prefix,
                                                   std::string_view from = {});

}  // namespace orrery::types
