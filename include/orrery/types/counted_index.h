#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/storage/transaction.h"

namespace orrery::types {

class IndexNode;

/// An ordered set of byte strings with lookup by rank. ZRANK, ZRANGE and LINDEX need it, because rows are
/// either in the wrong order or carry no ranks. Table::kIndex holds one for each key and type that needs it,
/// and one for the pending entries of each consumer of a stream.
///
/// It is a B+ tree with counts (each inner entry knows how many keys are below it; Knuth, "The Art of
/// Computer Programming", vol. 3, section 6.2.4, and the order statistics of section 6.2.3). A node is one
/// entry of the table and holds at most kIndexNodeEntriesMax keys, so with n keys the tree has about
/// log_32(n) levels. Node boundaries depend on the order of changes: the set is a pure function of the rows,
/// but its nodes are not, so they are never compared or sent.
///
///     at the prefix itself            the root
///     prefix | level (1) | separator  any other node; covers the keys from its separator up to the next
///                                     node's. Level 0 holds the keys. Each level's first separator is empty.
///     a node                          level (1), then entries: length (varint), key, and above level 0 a
///                                     count (8)
///
/// Below, n is the number of keys, and costs are measured in node reads and writes.
inline constexpr size_t kIndexNodeEntriesMax = 64;

/// A half-open range [begin, end) of zero-based ranks.
struct RankRange {
  uint64_t begin = 0;
  uint64_t end = 0;

  uint64_t size() const { return end > begin ? end - begin : 0; }
};
/// Converts an inclusive range as in ZRANGE and LRANGE, where negative indexes count from the end. The result
/// may be empty.
RankRange RangeOfRanks(int64_t first, int64_t last, uint64_t count);

/// Reads the set as it was before the command, without the command's own changes. Lives on a command's stack.
/// A node that does not decode fails the transaction and reads as empty.
class CountedIndexReader {
 public:
  /// prefix: without the slot, like the transaction's row keys. It must outlive the reader.
  CountedIndexReader(storage::Transaction* transaction, std::string_view prefix)
      : transaction_(*transaction), prefix_(prefix) {}

  /// The number of keys. Reads one node.
  uint64_t Count();
  /// The number of keys less than this one, which is its rank if it exists. O(log n).
  uint64_t CountBefore(std::string_view key);
  /// The key with this zero-based rank; nullopt if it is out of range. O(log n).
  std::optional<std::string> At(uint64_t rank);

  /// Visits keys in ascending or descending order, starting at the rank, until visit returns false. O(log n)
  /// for every few dozen keys.
  using Visitor = std::function<bool(std::string_view key)>;
  void Ascend(uint64_t from_rank, const Visitor& visit);
  void Descend(uint64_t from_rank, const Visitor& visit);

 private:
  const IndexNode* FindLeaf(uint64_t* rank);
  void Visit(uint64_t rank, bool ascends, const Visitor& visit);

  storage::Transaction& transaction_;
  const std::string_view prefix_;
};

}  // namespace orrery::types
