#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/causality/event.h"

namespace orrery::causality {

/// Cells whose removal has arrived before the event that adds them. When that event arrives, the cell is not
/// added. An entry is dropped once the slot's clock covers it, so the set is empty unless there was a
/// partition. After a long one it may be large, so adding, finding and pruning do not pass all entries.
/// Stored as part of the slot's state.
class VoidedSet {
 public:
  bool Contains(std::string_view row_key, const CellId& id) const;
  void Add(std::string_view row_key, const CellId& id);
  /// Of two scopes with one prefix, it keeps only one if that removes all that the other removes.
  void Add(ScopeRemoval scope);
  void Join(const VoidedSet& other);
  /// Drops the entries that the clock covers.
  void Prune(const SlotClock& clock);

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  bool operator==(const VoidedSet& other) const { return cells_ == other.cells_ && scopes_ == other.scopes_; }
  /// Those whose cells the entries remove.
  std::set<Actor> Actors() const;

  void Encode(Encoder* out) const;
  static VoidedSet Decode(Decoder* in);

 private:
  using NamesByCell = std::set<std::pair<CellId, std::string>>;

  void PruneScopes(const std::string& prefix, const SlotClock& clock);

  size_t size_ = 0;
  NamesByCell cells_;  ///< with their row keys
  /// By prefix, and then by their encoded bytes, so that equal sets have equal bytes.
  std::map<std::string, std::vector<ScopeRemoval>, std::less<>> scopes_;
  /// For each scope, its prefix and a dot that a clock must cover before the scope can go.
  NamesByCell awaited_;
};

void EncodeScope(const ScopeRemoval& scope, Encoder* out);
ScopeRemoval DecodeScope(Decoder* in);
void EncodeCellId(const CellId& id, Encoder* out);
CellId DecodeCellId(Decoder* in);

}  // namespace orrery::causality
