#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "orrery/base/status.h"
#include "types/derived/open_index.h"

namespace orrery::types {

/// With nodes this wide, only a corrupt tree can be taller.
inline constexpr uint8_t kIndexLevelsMax = 40;

/// These read the nodes on a way down a CountedIndex, and check that they fit into the tree.
Result<OpenNode*> EnterRoot(OpenIndex* index, const TreeName& tree);
Result<OpenNode*> EnterChild(OpenIndex* index, const TreeName& tree, const IndexNode& parent, size_t child);

/// Changes a CountedIndex (counted_index.h). Lives on the stack. kCorruption: a node does not decode.
class CountedIndexWriter {
 public:
  CountedIndexWriter(OpenIndex* index, const TreeName& tree) : index_(*index), tree_(tree) {}

  /// Does nothing if the key exists. O(log n).
  [[nodiscard]] Status Insert(std::string_view key);
  /// Does nothing if the key does not exist. O(log n).
  [[nodiscard]] Status Erase(std::string_view key);

 private:
  /// A node on the path from the root to a leaf, and the entry that the path follows.
  struct Step {
    OpenNode* node;
    size_t child;
  };

  Result<bool> Descend(std::string_view key);
  void CountAbove(int64_t difference);
  void SplitUp();
  Status MergeUp();
  Result<bool> MergeWithSibling(const Step& parent, OpenNode* child);
  Status ShrinkRoot();

  OpenIndex& index_;
  const TreeName tree_;
  std::array<Step, kIndexLevelsMax + 1> path_;  // from the root down
  size_t leaf_ = 0;                             // the index of the last step
};

}  // namespace orrery::types
