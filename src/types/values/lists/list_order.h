#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/storage/transaction.h"
#include "orrery/types/counted_index.h"

namespace orrery::types {

/// The positions of a list as one command sees them, valid until the command changes the key. The counted
/// index has the positions from before the command. This class omits those that the command removed and adds
/// those that it created or attached. Lives on a command's stack.
///
/// n: positions in the list, m: rows of the list that the command has touched. Construction costs O(m), and
/// each call costs O(log m log n).
class ListOrder {
 public:
  /// prefix: the common prefix of the list's element rows.
  ListOrder(storage::Transaction* transaction, std::string_view prefix);

  /// The number of positions before this one.
  uint64_t CountBefore(std::string_view position);
  /// The position with this zero-based rank; nullopt if it is out of range.
  std::optional<std::string> At(uint64_t rank);
  uint64_t Count();

 private:
  uint64_t BaseBefore(std::string_view position);
  std::optional<std::string> BaseAt(uint64_t rank);

  bool has_base_;
  CountedIndexReader index_;
  /// Sorted views into the transaction's row keys.
  std::vector<std::string_view> made_;
  std::vector<std::string_view> removed_;
};

}  // namespace orrery::types
