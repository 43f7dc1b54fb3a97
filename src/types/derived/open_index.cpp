#include "types/derived/open_index.h"

#include <algorithm>

#include "orrery/base/hash.h"
#include "orrery/base/marks.h"
#include "orrery/storage/slot_row_key.h"

namespace orrery::types {

using storage::Table;

namespace {

constinit const KeySummary kNoSummary;

void WriteEntry(std::string_view key, const KeySummary& summary, storage::RowStore* store) {
  summary.empty() ? store->Delete(Table::kIndex, key)
                  : store->Put(Table::kIndex, key, EncodeSummary(summary).bytes());
}

void WriteEntry(std::string_view key, const IndexNode& node, storage::RowStore* store) {
  node.size() == 0 ? store->Delete(Table::kIndex, key) : store->Put(Table::kIndex, key, node.bytes());
}

void WriteEntry(std::string_view key, const std::string& bytes, storage::RowStore* store) {
  bytes.empty() ? store->Delete(Table::kIndex, key) : store->Put(Table::kIndex, key, bytes);
}

template <typename Nodes>
IndexNode& NodeToOverwrite(Nodes* nodes, std::string_view key) {
  const uint64_t hash = Hash64(key);
  OpenNode* const known = nodes->Find(key, hash);
  return (known != nullptr ? known : nodes->Add(key, hash, 0))->Change();
}

}  // namespace

template <typename Entries>
void OpenIndex::WriteChanges(Entries* entries) {
  entries->WriteChanges([this](std::string_view key, const auto& value) { WriteEntry(key, value, store_); });
}

template <typename Entries>
void OpenIndex::MakeRoom(Entries* entries) {
  if (!entries->is_full()) return;
  if (!ORRERY_MUTATION("open-entries-dropped-unwritten")) WriteChanges(entries);
  entries->Clear();
  ForgetEdges();
}

void OpenIndex::Reset(storage::RowStore* store) {
  store_ = store;
  summaries_.Clear();
  upper_nodes_.Clear();
  leaves_.Clear();
  others_.Clear();
  ForgetEdges();
}

bool OpenIndex::has_changes() const {
  return summaries_.has_changes() || upper_nodes_.has_changes() || leaves_.has_changes() ||
         others_.has_changes();
}

void OpenIndex::Write() {
  WriteChanges(&summaries_);
  WriteChanges(&upper_nodes_);
  WriteChanges(&leaves_);
  WriteChanges(&others_);
}

void OpenIndex::Close() {
  Write();
  Reset(store_);
}

void OpenIndex::DeletePrefix(std::string_view prefix) {
  if (!ORRERY_MUTATION("deleted-trees-stay-open")) {
    const auto close = [this](auto*... entries) { ((WriteChanges(entries), entries->Clear()), ...); };
    close(&upper_nodes_, &leaves_, &others_);
    ForgetEdges();
  }
  store_->DeletePrefix(Table::kIndex, prefix);
}

// ---- summaries ----

// Commands on strings look for summaries that do not exist. These get no entry.
Result<OpenIndex::SummaryEntry*> OpenIndex::OpenSummary(SlotId slot, std::string_view key_prefix,
                                                        bool even_if_absent) {
  if (SummaryEntry* last = summaries_.FindAgain(slot, key_prefix)) return last;
  const storage::SlotRowKey key(slot, key_prefix);
  const uint64_t hash = Hash64(key);
  if (SummaryEntry* known = summaries_.Find(key, hash)) return known;
  const auto bytes = store_->View(Table::kIndex, key);
  if (!bytes.ok()) return bytes.status();
  if (!*bytes && !even_if_absent) return static_cast<SummaryEntry*>(nullptr);
  KeySummary summary;
  if (Status s = *bytes ? DecodeSummary(**bytes, &summary) : Status::Ok(); !s.ok()) return s;
  MakeRoom(&summaries_);
  SummaryEntry* const entry = summaries_.Add(key, hash, 0);
  entry->Load() = summary;
  return entry;
}

Result<const KeySummary*> OpenIndex::Summary(SlotId slot, std::string_view key_prefix) {
  const auto entry = OpenSummary(slot, key_prefix, false);
  if (!entry.ok()) return entry.status();
  return *entry == nullptr ? &kNoSummary : &(*entry)->value();
}

Result<KeySummary*> OpenIndex::ChangeSummary(SlotId slot, std::string_view key_prefix) {
  const auto entry = OpenSummary(slot, key_prefix, true);
  if (!entry.ok()) return entry.status();
  return &(*entry)->Change();
}

// ---- trees ----

std::string_view OpenIndex::NodeKey(const TreeName& tree, uint8_t level, std::string_view separator) {
  const size_t size = storage::kSlotPrefixBytes + tree.prefix.size() + 1 + separator.size();
  if (node_key_.size() < size) node_key_.resize(size);
  char* at = storage::WriteSlotPrefix(tree.slot, node_key_.data());
  at = std::copy(tree.prefix.begin(), tree.prefix.end(), at);
  *at++ = static_cast<char>(level);
  std::copy(separator.begin(), separator.end(), at);
  return {node_key_.data(), size};
}

// level: that of the node if it is not stored.
template <typename Nodes>
Result<OpenNode*> OpenIndex::ReadNode(Nodes* nodes, std::string_view key, uint8_t level) {
  const uint64_t hash = Hash64(key);
  if (OpenNode* known = nodes->Find(key, hash)) return known;
  const auto bytes = store_->View(Table::kIndex, key);
  if (!bytes.ok()) return bytes.status();
  OpenNode* const node = nodes->Add(key, hash, bytes->value_or("").size());
  if (!*bytes) {
    node->Load().Clear(level);
  } else if (!node->Load().Assign(**bytes)) {
    nodes->RemoveLast();
    return DamagedNode();
  }
  return node;
}

Result<OpenNode*> OpenIndex::Root(const TreeName& tree) {
  MakeRoom(&upper_nodes_);
  MakeRoom(&leaves_);
  if (OpenNode* last = upper_nodes_.FindAgain(tree.slot, tree.prefix)) return last;
  return ReadNode(&upper_nodes_, storage::SlotRowKey(tree.slot, tree.prefix).view(), 0);
}

Result<OpenNode*> OpenIndex::Child(const TreeName& tree, const IndexNode& parent, size_t position) {
  const auto level = static_cast<uint8_t>(parent.level() - 1);
  Edge& edge = edges_[(size_t{2} * level + (position == 0 ? 0 : 1)) % edges_.size()];
  if (edge.parent == &parent && edge.position == position) return edge.child;
  const std::string_view key = NodeKey(tree, level, parent.key(position));
  Result<OpenNode*> child = level == 0 ? ReadNode(&leaves_, key, level) : ReadNode(&upper_nodes_, key, level);
  if (child.ok()) edge = {&parent, position, *child};
  return child;
}

IndexNode& OpenIndex::NewNode(const TreeName& tree, uint8_t level, std::string_view separator) {
  const std::string_view key = NodeKey(tree, level, separator);
  return level == 0 ? NodeToOverwrite(&leaves_, key) : NodeToOverwrite(&upper_nodes_, key);
}

// Most keys stay out of the upper nodes, unless the root is a leaf. Only large ones matter there.
void OpenIndex::CountKeyBytes(size_t bytes) {
  constexpr size_t kLargeKeyBytes = 1024;
  leaves_.CountBytes(bytes);
  if (bytes >= kLargeKeyBytes) upper_nodes_.CountBytes(bytes);
}

// ---- other entries ----

Result<std::string*> OpenIndex::ChangeBytes(std::string_view key) {
  const uint64_t hash = Hash64(key);
  if (auto* known = others_.Find(key, hash)) return &known->Change();
  MakeRoom(&others_);
  const auto bytes = store_->View(Table::kIndex, key);
  if (!bytes.ok()) return bytes.status();
  return &others_.Add(key, hash, 0)->Change().assign(bytes->value_or(""));
}

void OpenIndex::WriteBytes() {
  WriteChanges(&others_);
}

// ---- several stores ----

// The other store may lie on top of the shard's. Unless it is an overlay, entries that have no changes may be
// out of date.
OpenIndex& OpenIndexes::OfOther(const storage::RowStore& store) {
  if (is_overlay_open_ && &store == of_other_.store()) return of_other_;
  if (!ORRERY_MUTATION("staged-changes-miss-open-entries")) of_shard_.Write();
  if (&store == of_other_.store() && of_other_.has_changes()) return of_other_;
  of_other_.Write();
  // Only the observer changes entries, and it may write to the store.
  of_other_.Reset(const_cast<storage::RowStore*>(&store));
  is_overlay_open_ = store.is_overlay() && IsBesideTheShard(of_other_);
  return of_other_;
}

void OpenIndexes::CloseOther() {
  of_other_.Write();
  of_other_.Reset(nullptr);
  is_overlay_open_ = false;
}

OpenIndex& IndexOf(const storage::Transaction& transaction) {
  storage::RowObserver* const observer = transaction.context().observer;
  if (storage::DeferredEntries* deferred = observer == nullptr ? nullptr : observer->deferred())
    return static_cast<OpenIndexes*>(deferred)->Of(transaction.store_before());
  static thread_local OpenIndexes without_observer;
  return without_observer.Of(transaction.store_before());
}

storage::Transaction::DerivedCursor ScanIndexBytes(storage::Transaction* transaction, std::string_view prefix,
                                                   std::string_view from) {
  IndexOf(*transaction).WriteBytes();
  return transaction->ScanDerived(Table::kIndex, prefix, from);
}

const KeySummary& ReadSummary(storage::Transaction* transaction, std::string_view key_prefix) {
  const auto summary = IndexOf(*transaction).Summary(transaction->context().slot, key_prefix);
  if (summary.ok()) return **summary;
  transaction->Fail(summary.status());
  return kNoSummary;
}

}  // namespace orrery::types
