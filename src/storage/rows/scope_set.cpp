#include "orrery/storage/scope_set.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::storage {
namespace {

using causality::ScopeRemoval;

// Makes *both remove what either scope does.
void Join(const ScopeRemoval& later, ScopeRemoval* both) {
  if (!both->end.empty()) both->end = later.end.empty() ? later.end : std::max(both->end, later.end);
  std::erase_if(both->spared, [&](const std::string& row) {
    return !std::ranges::binary_search(later.spared, row) &&
           !ORRERY_MUTATION("second-trim-spares-the-same-rows");
  });
  both->rows = both->end.empty() ? 0 : both->rows + later.rows;
}

size_t KeyBytesOf(const ScopeRemoval& scope) {
  size_t bytes = scope.prefix.size();
  for (const std::string& row : scope.spared) bytes += row.size();
  return bytes;
}

}  // namespace

void ScopeSet::Add(ScopeRemoval scope) {
  const auto [entry, is_first] = by_prefix_.try_emplace(scope.prefix);
  key_bytes_ -= KeyBytesOf(entry->second);
  is_first ? void(entry->second = std::move(scope)) : Join(scope, &entry->second);
  key_bytes_ += KeyBytesOf(entry->second);
}

ScopeRemoval ScopeSet::TakeFirst() {
  key_bytes_ -= KeyBytesOf(by_prefix_.begin()->second);
  return std::move(by_prefix_.extract(by_prefix_.begin()).mapped());
}

// Looks at the scopes whose prefixes the key begins with. Each search makes the key shorter.
template <typename Condition>
const ScopeRemoval* ScopeSet::FindAround(std::string_view key, const Condition& condition) const {
  for (auto after = by_prefix_.upper_bound(key); after != by_prefix_.begin();) {
    const auto& [prefix, scope] = *--after;
    if (!key.starts_with(prefix)) {
      key = {key.begin(), std::ranges::mismatch(key, prefix).in1};
      after = by_prefix_.upper_bound(key);
    } else if (condition(scope)) {
      return &scope;
    }
  }
  return nullptr;
}

bool ScopeSet::Contains(std::string_view row_key) const {
  return FindAround(row_key, [&](const ScopeRemoval& scope) { return scope.Contains(row_key); }) != nullptr;
}

bool ScopeSet::ContainsAllUnder(std::string_view prefix) const {
  return FindAround(prefix, [](const ScopeRemoval& scope) { return scope.is_whole(); }) != nullptr;
}

bool ScopeSet::Meets(std::string_view prefix) const {
  const auto first = by_prefix_.lower_bound(prefix);
  return (first != by_prefix_.end() && first->first.starts_with(prefix)) ||
         FindAround(prefix, [](const ScopeRemoval&) { return true; }) != nullptr;
}

std::string_view ScopeSet::EndOfTrimAt(std::string_view row_key) const {
  const ScopeRemoval* const trim =
      FindAround(row_key, [&](const ScopeRemoval& scope) { return row_key < scope.end; });
  return trim != nullptr ? trim->end : std::string_view();
}

uint64_t ScopeSet::RowsTrimmedUnder(std::string_view prefix) const {
  uint64_t sum = 0;
  for (auto it = by_prefix_.lower_bound(prefix); it != by_prefix_.end() && it->first.starts_with(prefix);
       ++it)
    sum += it->second.rows;
  return sum;
}

}  // namespace orrery::storage
