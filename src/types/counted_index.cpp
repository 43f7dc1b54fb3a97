#include "orrery/types/counted_index.h"

#include <algorithm>
#include <utility>

#include "orrery/storage/slot_row_key.h"
#include "types/index_node.h"

namespace orrery::types {

using storage::Table;

namespace {

// A node with fewer entries is merged with its neighbor, if the result still has room to grow.
constexpr size_t kMergeBelow = kIndexNodeEntriesMax / 4;
constexpr size_t kMergedMax = kIndexNodeEntriesMax * 3 / 4;
// With nodes this wide, only a corrupt tree can be taller.
constexpr uint8_t kLevelsMax = 40;
// Room for the name of a node with a separator of the usual size.
constexpr size_t kNameBytesReserved = 48;

// Turns the key of the root into that of another node.
void AppendNodeName(uint8_t level, std::string_view separator, std::string* key) {
  key->push_back(static_cast<char>(level));
  key->append(separator);
}

Status Damaged() {
  return Status::Corruption("node of a counted index does not decode");
}

}  // namespace

RankRange RangeOfRanks(int64_t first, int64_t last, uint64_t count) {
  const auto size = static_cast<int64_t>(count);
  if (first < 0) first = std::max<int64_t>(first + size, 0);
  if (last < 0) last += size;
  last = std::min(last, size - 1);
  if (first > last) return {};
  return {static_cast<uint64_t>(first), static_cast<uint64_t>(last) + 1};
}

// ---- writing ----

// A node on the path from the root to a leaf, and the entry that the path follows.
struct CountedIndexWriter::Step {
  explicit Step(std::string node_key, uint8_t level = 0) : key(std::move(node_key)), node(level) {}
  Step(std::string node_key, IndexNode content) : key(std::move(node_key)), node(std::move(content)) {}

  bool LeadsToEmptyLeaf() const { return node.level() == 1 && node.count(child) == 0; }
  bool IsAt(std::string_view entry) const { return child < node.size() && node.key(child) == entry; }

  std::string key;  // in the store
  IndexNode node;
  size_t child = 0;
  bool is_changed = false;
};

CountedIndexWriter::CountedIndexWriter() = default;
CountedIndexWriter::CountedIndexWriter(CountedIndexWriter&&) noexcept = default;
CountedIndexWriter& CountedIndexWriter::operator=(CountedIndexWriter&&) noexcept = default;
CountedIndexWriter::~CountedIndexWriter() = default;

void CountedIndexWriter::Open(SlotId slot, std::string_view prefix, storage::RowStore* store) {
  const storage::SlotRowKey root_key(slot, prefix);
  if (store == store_ && root_key.view() == root_key_) return;
  Close();
  store_ = store;
  root_key_ = root_key.view();
}

std::string CountedIndexWriter::NodeKey(uint8_t level, std::string_view separator) const {
  std::string key;
  key.reserve(root_key_.size() + 1 + separator.size());
  AppendNodeName(level, separator, &key.append(root_key_));
  return key;
}

// Returns whether the node is stored. If it is not, the step does not change.
Result<bool> CountedIndexWriter::Read(Step* step) const {
  const auto bytes = store_->View(Table::kIndex, step->key);
  if (!bytes.ok()) return bytes.status();
  if (*bytes && !step->node.Assign(**bytes)) return Damaged();
  return bytes->has_value();
}

void CountedIndexWriter::Write(const Step& step) {
  step.node.size() == 0 ? store_->Delete(Table::kIndex, step.key)
                        : store_->Put(Table::kIndex, step.key, step.node.bytes());
}

// Makes the path lead to the key. The nodes that are on it already stay.
Status CountedIndexWriter::Descend(std::string_view key) {
  for (size_t depth = 0;; ++depth) {
    if (Status s = depth < path_.size() ? Status::Ok() : EnterNextNode(); !s.ok()) {
      path_.pop_back();
      return s;
    }
    Step& step = path_[depth];
    if (step.node.is_leaf()) {
      step.child = step.node.LowerBound(key);
      return Status::Ok();
    }
    if (step.node.size() == 0) return Damaged();
    const size_t child = step.node.ChildFor(key);
    if (std::exchange(step.child, child) != child) LeaveFrom(depth + 1);
  }
}

// Adds a step to the path, even if it fails: the root, or the child that the last step leads to.
Status CountedIndexWriter::EnterNextNode() {
  if (path_.empty()) {
    const auto is_stored = Read(&path_.emplace_back(root_key_));
    return is_stored.ok() && path_.back().node.level() > kLevelsMax ? Damaged() : is_stored.status();
  }
  const Step& parent = path_.back();
  const auto level = static_cast<uint8_t>(parent.node.level() - 1);
  // An empty leaf is not stored. It is the root, or the only child of a node that cannot merge yet.
  const bool may_be_absent = parent.LeadsToEmptyLeaf();
  const auto is_stored = Read(&path_.emplace_back(NodeKey(level, parent.node.key(parent.child))));
  if (!is_stored.ok()) return is_stored.status();
  return (*is_stored ? path_.back().node.level() == level : may_be_absent) ? Status::Ok() : Damaged();
}

// Takes the steps from this depth on off the path, and writes those that have changed.
void CountedIndexWriter::LeaveFrom(size_t depth) {
  for (; path_.size() > depth; path_.pop_back()) {
    if (path_.back().is_changed) Write(path_.back());
  }
}

// Call this after the leaf has gained or lost a key.
void CountedIndexWriter::CountOnPath(int64_t difference) {
  for (Step& step : path_) {
    step.is_changed = true;
    if (!step.node.is_leaf())
      step.node.SetCount(step.child, step.node.count(step.child) + static_cast<uint64_t>(difference));
  }
}

Status CountedIndexWriter::Insert(std::string_view key) {
  if (Status s = Descend(key); !s.ok()) return s;
  Step& leaf = path_.back();
  if (leaf.IsAt(key)) return Status::Ok();
  leaf.node.InsertAt(leaf.child, key);
  CountOnPath(1);
  SplitUp();
  return Status::Ok();
}

// Splits oversized nodes from the leaf up, and leaves them. The upper half moves to a new right sibling.
void CountedIndexWriter::SplitUp() {
  while (!path_.empty() && path_.back().node.IsTooLarge()) {
    IndexNode& full = path_.back().node;
    const uint8_t level = full.level();
    IndexNode right = full.SplitAt(full.size() / 2);
    const std::string separator(right.key(0));
    const uint64_t right_count = right.Total();
    Write({NodeKey(level, separator), std::move(right)});
    if (path_.size() > 1) {
      Step& parent = path_[path_.size() - 2];
      parent.node.SetCount(parent.child, full.Total());
      parent.node.InsertAt(parent.child + 1, separator, right_count);
    } else {
      // The root stays where it is and gains a level.
      IndexNode root(static_cast<uint8_t>(level + 1));
      root.InsertAt(0, "", full.Total());
      root.InsertAt(1, separator, right_count);
      Write({NodeKey(level, ""), std::exchange(full, std::move(root))});
    }
    LeaveFrom(path_.size() - 1);
  }
}

Status CountedIndexWriter::Erase(std::string_view key) {
  if (Status s = Descend(key); !s.ok()) return s;
  Step& leaf = path_.back();
  if (!leaf.IsAt(key)) return Status::Ok();
  if (std::ranges::any_of(path_, [](const Step& step) { return step.node.count(step.child) == 0; }))
    return Damaged();
  leaf.node.EraseAt(leaf.child);
  CountOnPath(-1);
  return MergeUp();
}

// Merges undersized nodes with an adjacent sibling, from the leaf up.
Status CountedIndexWriter::MergeUp() {
  while (path_.size() > 1 && path_.back().node.size() < kMergeBelow) {
    const auto merged = MergeWithSibling(&path_[path_.size() - 2], &path_.back());
    if (!merged.ok()) return merged.status();
    if (!*merged) break;
    path_.pop_back();
  }
  return ShrinkRoot();
}

// Returns whether it merged the nodes. If so, it has written both children.
Result<bool> CountedIndexWriter::MergeWithSibling(Step* parent, Step* child) {
  IndexNode& above = parent->node;
  if (above.size() < 2) return false;
  const size_t left_at = parent->child > 0 ? parent->child - 1 : 0;
  const bool child_is_left = left_at == parent->child;
  const size_t sibling_at = child_is_left ? left_at + 1 : left_at;
  // The parent knows a leaf's size, which can save a read.
  const bool is_leaf = child->node.is_leaf();
  const uint64_t below = above.count(sibling_at);
  if (is_leaf && child->node.size() > 0 && child->node.size() + below > kMergedMax) return false;

  // An empty leaf is not stored.
  Step sibling(NodeKey(child->node.level(), above.key(sibling_at)), child->node.level());
  if (const auto is_stored = Read(&sibling); !is_stored.ok()) return is_stored.status();
  if (sibling.node.level() != child->node.level()) return Damaged();
  if (child->node.size() > 0 && child->node.size() + sibling.node.size() > kMergedMax) return false;

  Step& left = child_is_left ? *child : sibling;
  Step& right = child_is_left ? sibling : *child;
  // In an inner node, the first entry also covers all smaller keys, regardless of its separator.
  left.node.Append(right.node);
  right.node = IndexNode(right.node.level());
  Write(left);
  Write(right);
  above.SetCount(left_at, left.node.Total());
  above.EraseAt(left_at + 1);
  return true;
}

// Replaces a root that has a single entry with its child.
Status CountedIndexWriter::ShrinkRoot() {
  IndexNode& root = path_.front().node;
  while (!root.is_leaf() && root.size() == 1) {
    LeaveFrom(1);
    Step child(NodeKey(static_cast<uint8_t>(root.level() - 1), root.key(0)));
    if (const auto is_stored = Read(&child); !is_stored.ok()) return is_stored.status();
    store_->Delete(Table::kIndex, child.key);
    root = std::move(child.node);
  }
  return Status::Ok();
}

// ---- reading ----

CountedIndexReader::CountedIndexReader(storage::Transaction* transaction, std::string_view prefix)
    : transaction_(*transaction), prefix_size_(prefix.size()) {
  node_key_.reserve(prefix.size() + kNameBytesReserved);
  node_key_.append(prefix);
}

std::optional<std::string_view> CountedIndexReader::ViewRoot() {
  return transaction_.ViewDerived(Table::kIndex, std::string_view(node_key_).substr(0, prefix_size_));
}

std::optional<std::string_view> CountedIndexReader::ViewNode(uint8_t level, std::string_view separator) {
  node_key_.resize(prefix_size_);
  AppendNodeName(level, separator, &node_key_);
  return transaction_.ViewDerived(Table::kIndex, node_key_);
}

uint64_t CountedIndexReader::Count() {
  const auto root = ViewRoot();
  if (!root) return 0;
  uint64_t total = 0;
  IndexEntries entries(*root);
  while (entries.Next()) total += entries.count();
  if (entries.ok()) return total;
  transaction_.Fail(Damaged());
  return 0;
}

uint64_t CountedIndexReader::CountBefore(std::string_view key) {
  uint64_t before = 0;
  auto bytes = ViewRoot();
  for (uint8_t depth = 0; depth <= kLevelsMax; ++depth) {
    if (!bytes) return before;
    IndexEntries entries(*bytes);
    if (entries.is_leaf()) {
      while (entries.Next() && entries.key() < key) ++before;
      if (!entries.ok()) break;
      return before;
    }
    if (!entries.Next()) break;
    IndexEntries child = entries;
    for (; entries.Next() && entries.key() <= key; child = entries) before += child.count();
    if (!entries.ok()) break;
    bytes = ViewNode(static_cast<uint8_t>(child.level() - 1), child.key());
  }
  transaction_.Fail(Damaged());
  return 0;
}

// The leaf that has the rank, unless the rank is out of range.
std::optional<CountedIndexReader::Leaf> CountedIndexReader::FindLeaf(uint64_t rank) {
  uint64_t first_rank = 0;
  auto bytes = ViewRoot();
  for (uint8_t depth = 0; depth <= kLevelsMax; ++depth) {
    if (!bytes) return std::nullopt;
    IndexEntries entries(*bytes);
    if (entries.is_leaf()) return Leaf{*bytes, first_rank};
    bool is_within = entries.Next();
    for (; is_within && first_rank + entries.count() <= rank; is_within = entries.Next())
      first_rank += entries.count();
    if (!entries.ok()) break;
    if (!is_within) return std::nullopt;
    bytes = ViewNode(static_cast<uint8_t>(entries.level() - 1), entries.key());
  }
  transaction_.Fail(Damaged());
  return std::nullopt;
}

std::optional<std::string> CountedIndexReader::At(uint64_t rank) {
  const auto leaf = FindLeaf(rank);
  if (!leaf) return std::nullopt;
  IndexEntries entries(leaf->bytes);
  for (uint64_t at = leaf->first_rank; entries.Next(); ++at) {
    if (at == rank) return std::string(entries.key());
  }
  if (!entries.ok()) transaction_.Fail(Damaged());
  return std::nullopt;
}

void CountedIndexReader::Ascend(uint64_t from_rank, const Visitor& visit) {
  Visit(from_rank, true, visit);
}

void CountedIndexReader::Descend(uint64_t from_rank, const Visitor& visit) {
  Visit(from_rank, false, visit);
}

void CountedIndexReader::Visit(uint64_t rank, bool ascends, const Visitor& visit) {
  IndexNode node(0);  // a copy, because visit may read from the store
  while (const auto leaf = FindLeaf(rank)) {
    if (!node.Assign(leaf->bytes)) return transaction_.Fail(Damaged());
    // A rank below the first one wraps around to a large number.
    const auto is_in_leaf = [&] { return rank - leaf->first_rank < node.size(); };
    if (!is_in_leaf()) return;
    for (; is_in_leaf(); ascends ? ++rank : --rank) {
      if (!visit(node.key(rank - leaf->first_rank))) return;
    }
  }
}

}  // namespace orrery::types
