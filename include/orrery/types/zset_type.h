#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/collection_key.h"
#include "orrery/types/counted_index.h"

namespace orrery::types {

/// One end of a range of scores.
struct ScoreBound {
  double score = 0;
  bool exclusive = false;
};

/// One end of a range of members that all have the same score.
struct LexBound {
  enum class Kind : uint8_t { kBeforeAll, kMember, kAfterAll };
  Kind kind = Kind::kMember;
  std::string_view member;
  bool exclusive = false;
};

struct ScoredMember {
  std::string member;
  double score = 0;
};

class ZsetKey;

/// The order of a sorted set as one command sees it, valid until the command changes the key. Construct it
/// once for several lookups. The key must outlive it. Costs are the same as for ZsetKey. Construction is free
/// unless the members must be sorted.
class ZsetOrder {
 public:
  explicit ZsetOrder(const ZsetKey& key);

  RankRange ByScore(const ScoreBound& min, const ScoreBound& max);
  /// Selects members by their bytes. All members should have the same score. If they do not, this takes O(n)
  /// and behaves like Redis with small sets: the range starts at the first member that is not below min (in
  /// reverse: not above max) and stops at the first one past the other bound.
  RankRange ByLex(const LexBound& min, const LexBound& max, bool reverse = false);
  /// The number of members before this one, which need not exist.
  uint64_t RankOf(std::string_view member, double score);

  /// Calls visit for the members in the range, forward or in reverse, until it returns false. visit must not
  /// change the key.
  using MemberVisitor = std::function<bool(std::string_view member, double score)>;
  void Visit(const RankRange& range, bool reverse, const MemberVisitor& visit);

 private:
  uint64_t CountBefore(std::string_view order);
  uint64_t LexPlace(const LexBound& bound, bool is_end, std::string_view score_order);
  ScoredMember At(uint64_t rank);
  RankRange LexRun(const LexBound& min, const LexBound& max, bool reverse);

  const ZsetKey& key_;
  /// The order, if it differs from the index.
  std::optional<std::vector<std::string>> own_;
  CountedIndexReader index_;
};

/// A sorted set, inside one command's transaction: each member is a row whose cells add up to its score
/// (zset_score.h, docs/internals/data-model.md); the order is derived from the rows (CountedIndex), so that a
/// rank costs O(log n) and a range costs O(log n) plus its length. The cost of Score and of writes does not
/// depend on n.
///
/// Ranks and ranges include the command's own changes. They cost O(n log n) if the command has changed this
/// key or attached it from another slot.
class ZsetKey : public CollectionKey {
 public:
  ZsetKey(storage::Transaction* transaction, uint8_t db, std::string_view key)
      : CollectionKey(transaction, db, key, KeyType::kZset) {}

  /// nullopt if the member is absent.
  std::optional<double> Score(std::string_view member) const;
  /// Returns true if the member is new. An unchanged score is rewritten, so that the member survives a
  /// concurrent removal.
  bool Set(std::string_view member, double score);
  /// Adds to the score (0 if the member is absent) and returns the sum. Concurrent increments add up, but an
  /// infinity replaces the score. REQUIRES: the sum is not NaN.
  double Increment(std::string_view member, double delta);

  /// The number of members before this one; nullopt if it is absent.
  std::optional<uint64_t> Rank(std::string_view member) const;
  RankRange ByRank(int64_t first, int64_t last) const { return RangeOfRanks(first, last, Count()); }
  RankRange ByScore(const ScoreBound& min, const ScoreBound& max) const {
    return ZsetOrder(*this).ByScore(min, max);
  }
  RankRange ByLex(const LexBound& min, const LexBound& max, bool reverse = false) const {
    return ZsetOrder(*this).ByLex(min, max, reverse);
  }
  void VisitRange(const RankRange& range, bool reverse, const ZsetOrder::MemberVisitor& visit) const {
    ZsetOrder(*this).Visit(range, reverse, visit);
  }
  std::vector<ScoredMember> Slice(const RankRange& range, bool reverse) const;

  /// REQUIRES: the range is not empty.
  void EraseRange(const RankRange& range);
  enum class End : uint8_t { kMin, kMax };
  /// Removes and returns up to count members from that end, outermost first.
  std::vector<ScoredMember> Pop(End end, uint64_t count);

 private:
  friend ZsetOrder;
  /// REQUIRES: the members are distinct and all exist.
  void EraseAll(const std::vector<ScoredMember>& members);
  /// The order as this command sees it, if it differs from the index.
  std::optional<std::vector<std::string>> OwnOrder() const;
};

}  // namespace orrery::types
