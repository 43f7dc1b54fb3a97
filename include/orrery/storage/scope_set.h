#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "orrery/causality/event.h"

namespace orrery::storage {

/// The scopes of one event. A command may remove a million keys, so no question looks at all of them.
class ScopeSet {
 public:
  bool empty() const { return by_prefix_.empty(); }
  size_t size() const { return by_prefix_.size(); }
  /// The total length of the prefixes and of the keys of spared rows.
  size_t key_bytes() const { return key_bytes_; }

  /// Scopes with the same prefix become one. REQUIRES: all have the same clock.
  void Add(causality::ScopeRemoval scope);
  /// Removes the scope with the least prefix. REQUIRES: !empty().
  causality::ScopeRemoval TakeFirst();

  bool Contains(std::string_view row_key) const;
  /// Whether one scope removes all rows with this prefix.
  bool ContainsAllUnder(std::string_view prefix) const;
  /// Whether a scope may remove a row with this prefix.
  bool Meets(std::string_view prefix) const;
  /// The end of a trim that removes this row, or an empty string. It is valid until the set changes.
  std::string_view EndOfTrimAt(std::string_view row_key) const;
  /// The sum of ScopeRemoval::rows for the scopes that begin with this prefix.
  uint64_t RowsTrimmedUnder(std::string_view prefix) const;

 private:
  template <typename Condition>
  const causality::ScopeRemoval* FindAround(std::string_view key, const Condition& condition) const;

  std::map<std::string, causality::ScopeRemoval, std::less<>> by_prefix_;
  size_t key_bytes_ = 0;
};

}  // namespace orrery::storage
