#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/collection_key.h"
#include "orrery/types/counted_index.h"

namespace orrery::types {

/// A list, inside one command's transaction. Each element is a row whose key contains its position
/// (list_position.h, docs/internals/data-model.md). With a CountedIndex of the positions, indexing, pushing
/// and popping cost O(log n), and a range costs O(log n) plus its length. Reads include the command's own
/// changes and keys attached from other slots.
///
/// Below, n is the length of the list.
class ListKey : public CollectionKey {
 public:
  enum class End : uint8_t { kHead, kTail };

  ListKey(storage::Transaction* transaction, uint8_t db, std::string_view key)
      : CollectionKey(transaction, db, key, KeyType::kList) {}

  /// Puts the values at that end, one after the other.
  void Push(End end, std::span<const std::string_view> values);
  /// Removes and returns up to count elements from that end, outermost first.
  std::vector<std::string> Pop(End end, uint64_t count);
  /// Moves an element from one end of this list to an end of the target, which may be the same list. Returns
  /// nullopt if this list is empty.
  std::optional<std::string> Move(End from, ListKey* target, End to);

  /// The position of the outermost element, for Find(); nullopt if the list is empty.
  std::optional<std::string> Outermost(End end) const { return PositionOf(IndexOf(end)); }
  /// The index of the outermost element, for At().
  static int64_t IndexOf(End end) { return end == End::kHead ? 0 : -1; }
  /// The index counts from 0, or, if negative, from the end.
  std::optional<std::string> At(int64_t index) const;
  /// False: there is no such element.
  bool Set(int64_t index, std::string_view value);
  /// Inserts a value before or after the first element that equals pivot. Returns false if there is none.
  /// O(n).
  bool Insert(std::string_view pivot, bool after, std::string_view value);
  /// Removes `count` elements that equal value: from the head if positive, from the tail if negative, or all
  /// if 0. Returns how many it removed. O(n).
  uint64_t RemoveEqual(std::string_view value, int64_t count);
  /// Removes the elements outside the range. O(log n) per removed element, but see IsDeepTrim.
  void Trim(const RankRange& kept);

  RankRange Range(int64_t first, int64_t last) const { return RangeOfRanks(first, last, Count()); }
  /// Calls visit for the elements in the range, forward or in reverse, until it returns false. visit must not
  /// change the key.
  using ValueVisitor = std::function<bool(uint64_t rank, std::string_view value)>;
  void VisitRange(const RankRange& range, bool reverse, const ValueVisitor& visit) const;
  /// The same for the elements that equal value. It passes the others quickly.
  using RankVisitor = std::function<bool(uint64_t rank)>;
  void VisitEqual(const RankRange& range, bool reverse, std::string_view value,
                  const RankVisitor& visit) const;

 private:
  /// Which elements a walk visits.
  struct Walk {
    RankRange range;
    bool reverse = false;
    std::optional<std::string_view> only_value = std::nullopt;
  };

  /// visit gets an element's rank, position and value, and returns whether it wants more.
  template <typename PlaceVisitor>
  void VisitPlaces(const Walk& walk, const PlaceVisitor& visit) const;
  template <typename PlaceVisitor>
  void VisitUpwards(const Walk& walk, const PlaceVisitor& visit) const;
  std::optional<std::string> PositionOf(int64_t index) const;
  std::string ValueAt(std::string_view position) const;
  /// Returns the new element's position, or nullopt if a neighbor's position is invalid.
  std::optional<std::string> PutBetween(std::optional<std::string_view> before,
                                        std::optional<std::string_view> after, std::string_view value);
  void EraseAll(const std::vector<std::string>& positions);
};

}  // namespace orrery::types
