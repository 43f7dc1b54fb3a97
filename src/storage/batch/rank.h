#pragma once

#include <compare>
#include <iterator>
#include <string_view>

namespace orrery::storage {

/// A few bytes that represent a key in a large sorted tree. Reading the key itself would be a cache miss
/// at each level.
template <typename Word>
struct Rank {
  /// The key with the lower head sorts first. For a row, it ends with the start of its key's hash.
  Word head = 0;
  /// For a row, its tag and the start of its element. It orders the rows of one key. It may put rows of
  /// different keys into the wrong order, if their heads are equal.
  Word tail = 0;

  auto operator<=>(const Rank&) const = default;
};

/// A key to search for.
template <typename Word>
struct WantedKey {
  bool IsToldApartFrom(Rank<Word> other) const {
    return other.head != rank.head || (trusts_tails && other.tail != rank.tail);
  }

  Rank<Word> rank;
  std::string_view key;
  bool trusts_tails = true;
};

/// Sorts items by their key(), and reads it only if their rank() does not decide.
template <typename Item, typename Word>
struct ByRankAndKey {
  using is_transparent = void;

  bool operator()(const Item& a, const Item& b) const {
    return a.rank().head != b.rank().head ? a.rank().head < b.rank().head : a.key() < b.key();
  }
  bool operator()(const Item& a, const WantedKey<Word>& b) const {
    return b.IsToldApartFrom(a.rank()) ? a.rank() < b.rank : a.key() < b.key;
  }
  bool operator()(const WantedKey<Word>& a, const Item& b) const {
    return a.IsToldApartFrom(b.rank()) ? a.rank < b.rank() : a.key < b.key();
  }
};

/// Returns the first item that is not less. found: the result of a search that has trusted the tails. They
/// have not misled it if both neighbors are on the right side.
template <typename Tree, typename Word, typename Position>
Position CheckedLowerBound(Tree* tree, WantedKey<Word> wanted, Position found) {
  const auto is_misplaced = [&](const auto& item, bool is_before) {
    const bool tails_decided = item.rank().head == wanted.rank.head && item.rank().tail != wanted.rank.tail;
    return tails_decided && (item.key() < wanted.key) != is_before;
  };
  if ((found == tree->end() || !is_misplaced(*found, false)) &&
      (found == tree->begin() || !is_misplaced(*std::prev(found), true)))
    return found;
  wanted.trusts_tails = false;
  return tree->lower_bound(wanted);
}

}  // namespace orrery::storage
