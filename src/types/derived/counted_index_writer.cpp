#include "types/derived/counted_index_writer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "orrery/storage/slot_row_key.h"

namespace orrery::types {
namespace {

// The shortest string that is greater than `below`, but not than `key`. Long separators would make the tree
// deep.
std::string_view SeparatorBetween(std::string_view below, std::string_view key) {
  return key.substr(0, static_cast<size_t>(std::ranges::mismatch(below, key).in2 - key.begin()) + 1);
}

// A node that grows at one end, like that of a queue, will probably go on to do so. Its other part may stay
// fuller. Neither part is too small.
size_t SplitPoint(size_t size, size_t changed) {
  if (size <= kIndexNodeEntriesMax) return size / 2;  // its keys are long
  if (changed == 0) return size / 4;
  return changed + 2 >= size ? size - size / 4 : size / 2;
}

}  // namespace

Result<OpenNode*> EnterRoot(OpenIndex* index, const TreeName& tree) {
  Result<OpenNode*> root = index->Root(tree);
  if (!root.ok()) return root;
  const IndexNode& node = (*root)->value();
  if (node.level() > kIndexLevelsMax || (node.size() == 0 && !node.is_leaf())) root = DamagedNode();
  return root;
}

// Only a leaf can be empty. It is the only child of a node that cannot merge yet.
Result<OpenNode*> EnterChild(OpenIndex* index, const TreeName& tree, const IndexNode& parent, size_t child) {
  const auto level = static_cast<uint8_t>(parent.level() - 1);
  const Result<OpenNode*> entered = index->Child(tree, parent, child);
  if (!entered.ok()) return entered.status();
  const IndexNode& node = (*entered)->value();
  if (node.level() != level || node.Total() != parent.count(child) || (node.size() == 0 && level != 0))
    return DamagedNode();
  return *entered;
}

// Makes the path lead to the key, or to its place. Returns whether it exists.
Result<bool> CountedIndexWriter::Descend(std::string_view key) {
  Result<OpenNode*> next = EnterRoot(&index_, tree_);
  for (leaf_ = 0; next.ok(); ++leaf_) {
    const IndexNode& node = (*next)->value();
    if (node.is_leaf()) {
      const size_t after = node.UpperBound(key);
      const bool exists = after > 0 && node.key(after - 1) == key;
      path_[leaf_] = {*next, exists ? after - 1 : after};
      return exists;
    }
    path_[leaf_] = {*next, node.ChildFor(key)};
    next = EnterChild(&index_, tree_, node, path_[leaf_].child);
  }
  return next.status();
}

// Call this after the leaf has gained or lost a key.
void CountedIndexWriter::CountAbove(int64_t difference) {
  for (size_t depth = 0; depth < leaf_; ++depth) {
    IndexNode& node = path_[depth].node->Change();
    node.SetCount(path_[depth].child, node.count(path_[depth].child) + static_cast<uint64_t>(difference));
  }
}

Status CountedIndexWriter::Insert(std::string_view key) {
  const auto exists = Descend(key);
  if (!exists.ok() || *exists) return exists.status();
  path_[leaf_].node->Change().InsertAt(path_[leaf_].child, key);
  index_.CountKeyBytes(key.size());
  CountAbove(1);
  SplitUp();
  return Status::Ok();
}

// Splits oversized nodes from the leaf up. The upper part moves to a new right sibling.
void CountedIndexWriter::SplitUp() {
  for (size_t depth = leaf_ + 1; depth-- > 0 && path_[depth].node->value().IsTooLarge();) {
    index_.ForgetEdges();
    IndexNode& full = path_[depth].node->Change();
    const uint8_t level = full.level();
    IndexNode right = full.SplitAt(SplitPoint(full.size(), path_[depth].child));
    const std::string separator(full.is_leaf() ? SeparatorBetween(full.key(full.size() - 1), right.key(0))
                                               : right.key(0));
    const uint64_t right_count = right.Total();
    index_.NewNode(tree_, level, separator) = std::move(right);
    if (depth > 0) {
      const Step& parent = path_[depth - 1];
      parent.node->Change().SetCount(parent.child, full.Total());
      parent.node->Change().InsertAt(parent.child + 1, separator, right_count);
    } else {
      // The root stays where it is and gains a level.
      IndexNode root(static_cast<uint8_t>(level + 1));
      root.InsertAt(0, "", full.Total());
      root.InsertAt(1, separator, right_count);
      index_.NewNode(tree_, level, "") = std::exchange(full, std::move(root));
    }
  }
}

Status CountedIndexWriter::Erase(std::string_view key) {
  const auto exists = Descend(key);
  if (!exists.ok() || !*exists) return exists.status();
  path_[leaf_].node->Change().EraseAt(path_[leaf_].child);
  CountAbove(-1);
  if (leaf_ == 0 || path_.front().node->value().Total() > 0) return MergeUp();
  // Empty leaves that could not merge would stay for ever.
  index_.DeletePrefix(storage::SlotRowKey(tree_.slot, tree_.prefix).view());
  return Status::Ok();
}

// Merges undersized nodes with an adjacent sibling, from the leaf up.
Status CountedIndexWriter::MergeUp() {
  for (size_t depth = leaf_; depth > 0 && path_[depth].node->value().IsTooSmall(); --depth) {
    const auto merged = MergeWithSibling(path_[depth - 1], path_[depth].node);
    if (!merged.ok()) return merged.status();
    if (!*merged) break;
  }
  return ShrinkRoot();
}

// Returns whether it merged the nodes.
Result<bool> CountedIndexWriter::MergeWithSibling(const Step& parent, OpenNode* child) {
  IndexNode& above = parent.node->Change();
  if (above.size() < 2) return false;
  const size_t left_at = parent.child > 0 ? parent.child - 1 : 0;
  const bool child_is_left = left_at == parent.child;
  const size_t sibling_at = child_is_left ? left_at + 1 : left_at;
  const size_t size = child->value().size();
  // The parent knows a leaf's size, which can save a read.
  if (child->value().is_leaf() && size > 0 && size + above.count(sibling_at) > IndexNode::kMergedMax)
    return false;
  const auto sibling = EnterChild(&index_, tree_, above, sibling_at);
  if (!sibling.ok()) return sibling.status();
  if (size > 0 && !child->value().MayMergeWith((*sibling)->value())) return false;

  IndexNode& left = (child_is_left ? child : *sibling)->Change();
  IndexNode& right = (child_is_left ? *sibling : child)->Change();
  // In an inner node, the first entry also covers all smaller keys, regardless of its separator.
  left.Append(right);
  right.Clear(right.level());
  above.SetCount(left_at, left.Total());
  above.EraseAt(left_at + 1);
  index_.ForgetEdges();
  return true;
}

// Replaces a root that has a single entry with its child.
Status CountedIndexWriter::ShrinkRoot() {
  IndexNode& root = path_.front().node->Change();
  while (!root.is_leaf() && root.size() == 1) {
    const auto child = EnterChild(&index_, tree_, root, 0);
    if (!child.ok()) return child.status();
    root = (*child)->value();
    (*child)->Change().Clear(root.level());
    index_.ForgetEdges();
  }
  return Status::Ok();
}

}  // namespace orrery::types
