#include "orrery/types/counted_index.h"

#include <algorithm>

#include "types/derived/counted_index_writer.h"
#include "types/derived/open_index.h"

namespace orrery::types {
namespace {

// Returns nullptr, and fails the transaction, if the node could not be read.
const IndexNode* NodeOrFailure(const Result<OpenNode*>& node, storage::Transaction* transaction) {
  if (node.ok()) return &(*node)->value();
  transaction->Fail(node.status());
  return nullptr;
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

uint64_t CountedIndexReader::Count() {
  const TreeName tree{transaction_.context().slot, prefix_};
  const IndexNode* root = NodeOrFailure(EnterRoot(&IndexOf(transaction_), tree), &transaction_);
  return root == nullptr ? 0 : root->Total();
}

uint64_t CountedIndexReader::CountBefore(std::string_view key) {
  OpenIndex& index = IndexOf(transaction_);
  const TreeName tree{transaction_.context().slot, prefix_};
  uint64_t before = 0;
  const IndexNode* node = NodeOrFailure(EnterRoot(&index, tree), &transaction_);
  while (node != nullptr && !node->is_leaf()) {
    const size_t child = node->ChildFor(key);
    before += node->CountBefore(child);
    node = NodeOrFailure(EnterChild(&index, tree, *node, child), &transaction_);
  }
  if (node == nullptr) return 0;
  const size_t after = node->UpperBound(key);
  return before + (after > 0 && node->key(after - 1) == key ? after - 1 : after);
}

// The leaf that has the rank, valid until the next read; nullptr if the rank is out of range. Changes *rank
// to the position in the leaf.
const IndexNode* CountedIndexReader::FindLeaf(uint64_t* rank) {
  OpenIndex& index = IndexOf(transaction_);
  const TreeName tree{transaction_.context().slot, prefix_};
  const IndexNode* node = NodeOrFailure(EnterRoot(&index, tree), &transaction_);
  if (node == nullptr || *rank >= node->Total()) return nullptr;
  while (node != nullptr && !node->is_leaf())
    node = NodeOrFailure(EnterChild(&index, tree, *node, node->ChildAt(rank)), &transaction_);
  return node;
}

std::optional<std::string> CountedIndexReader::At(uint64_t rank) {
  const IndexNode* leaf = FindLeaf(&rank);
  if (leaf == nullptr) return std::nullopt;
  return std::string(leaf->key(rank));
}

void CountedIndexReader::Ascend(uint64_t from_rank, const Visitor& visit) {
  Visit(from_rank, true, visit);
}

void CountedIndexReader::Descend(uint64_t from_rank, const Visitor& visit) {
  Visit(from_rank, false, visit);
}

void CountedIndexReader::Visit(uint64_t rank, bool ascends, const Visitor& visit) {
  IndexNode copy;  // because visit may open other nodes
  for (uint64_t position = rank; const IndexNode* leaf = FindLeaf(&position); position = rank) {
    copy = *leaf;
    // A position or rank below 0 wraps around to a large number.
    for (; position < copy.size(); ascends ? (++position, ++rank) : (--position, --rank)) {
      if (!visit(copy.key(position))) return;
      transaction_.MayTakeBreak();
      if (!transaction_.status().ok()) return;
    }
  }
}

}  // namespace orrery::types
