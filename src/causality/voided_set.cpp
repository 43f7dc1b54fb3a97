#include "orrery/causality/voided_set.h"

#include <algorithm>
#include <optional>

#include "orrery/base/marks.h"

namespace orrery::causality {
namespace {

// Added to the length of a scope's prefix. No key is that long.
constexpr uint64_t kScopeHasEnd = uint64_t{1} << 32;
constexpr uint64_t kScopeSparesRows = uint64_t{1} << 33;

std::string Bytes(const ScopeRemoval& scope) {
  std::string bytes;
  Encoder out(&bytes);
  EncodeScope(scope, &out);
  return bytes;
}

bool Includes(const ScopeRemoval& larger, const ScopeRemoval& smaller) {
  const bool ends_later = larger.end.empty() || (!smaller.end.empty() && smaller.end < larger.end);
  const bool has_its_rows =
      (larger.spared.empty() && ends_later) || (larger.spared == smaller.spared && larger.end == smaller.end);
  if (!has_its_rows || !larger.covered.CoversEveryDotOf(smaller.covered)) return false;
  // Of two that remove the same cells, the order of arrival must not decide which one stays.
  const bool is_same = larger.end == smaller.end && smaller.covered.CoversEveryDotOf(larger.covered);
  return !is_same || larger.rows >= smaller.rows;
}

bool Voids(const ScopeRemoval& scope, std::string_view row_key, const Dot& dot) {
  return (scope.Contains(row_key) || ORRERY_MUTATION("voided-scopes-have-no-end")) &&
         scope.covered.Covers(dot);
}

// Removes the entries whose dots the clock covers, and returns their names. They are the first of each actor.
std::vector<std::string> TakeCovered(std::set<std::pair<CellId, std::string>>* entries,
                                     const SlotClock& clock) {
  std::vector<std::string> names;
  for (auto entry = entries->begin(); entry != entries->end();) {
    const Dot dot = entry->first.dot;
    if (clock.Covers(dot)) {
      names.push_back(std::move(entries->extract(entry++).value().second));
    } else {
      entry = entries->upper_bound({{{dot.actor, UINT64_MAX}, CellKind{UINT8_MAX}}, {}});
    }
  }
  return names;
}

}  // namespace

bool VoidedSet::Contains(std::string_view row_key, const CellId& id) const {
  if (empty()) return false;
  if (cells_.contains({id, std::string(row_key)})) return true;
  if (ORRERY_MUTATION("voided-by-bare-dot") &&
      std::ranges::any_of(cells_, [&](const auto& entry) { return entry.first.dot == id.dot; }))
    return true;
  // Any further prefix of the row key sorts before this entry, so the two have it in common.
  for (auto group = scopes_.upper_bound(row_key); group != scopes_.begin();) {
    const auto& [prefix, scopes] = *--group;
    const std::string_view common(row_key.begin(), std::ranges::mismatch(row_key, prefix).in1);
    if (common.size() < prefix.size()) {
      group = scopes_.upper_bound(common);
    } else if (std::ranges::any_of(scopes,
                                   [&](const auto& scope) { return Voids(scope, row_key, id.dot); })) {
      return true;
    }
  }
  return false;
}

void VoidedSet::Add(std::string_view row_key, const CellId& id) {
  if (cells_.emplace(id, row_key).second) ++size_;
}

void VoidedSet::Add(ScopeRemoval scope) {
  std::vector<ScopeRemoval>& scopes = scopes_[scope.prefix];
  if (std::ranges::any_of(scopes, [&](const auto& old) { return Includes(old, scope); })) return;
  size_ -= std::erase_if(scopes, [&](const auto& old) { return Includes(scope, old); });
  ++size_;
  // Every clock covers this dot, so the next pruning looks at the scope.
  awaited_.emplace(CellId(), scope.prefix);
  const auto place = std::ranges::lower_bound(scopes, Bytes(scope), {}, Bytes);
  scopes.insert(place, std::move(scope));
}

void VoidedSet::Join(const VoidedSet& other) {
  for (const auto& [id, row_key] : other.cells_) Add(row_key, id);
  for (const auto& [prefix, scopes] : other.scopes_) {
    for (const ScopeRemoval& scope : scopes) Add(scope);
  }
}

void VoidedSet::Prune(const SlotClock& clock) {
  if (empty()) return;
  size_ -= TakeCovered(&cells_, clock).size();
  for (const std::string& prefix : TakeCovered(&awaited_, clock)) PruneScopes(prefix, clock);
}

void VoidedSet::PruneScopes(const std::string& prefix, const SlotClock& clock) {
  const auto group = scopes_.find(prefix);
  if (group == scopes_.end()) return;
  size_ -= std::erase_if(group->second, [&](const ScopeRemoval& scope) {
    const std::optional<Dot> lacking = clock.FindLacking(scope.covered);
    if (lacking) awaited_.emplace(CellId{*lacking}, prefix);
    return !lacking;
  });
  if (group->second.empty()) scopes_.erase(group);
}

std::set<Actor> VoidedSet::Actors() const {
  std::set<Actor> actors;
  for (const auto& [id, row_key] : cells_) actors.insert(id.dot.actor);
  for (const auto& [prefix, scopes] : scopes_) {
    for (const ScopeRemoval& scope : scopes) {
      for (const auto& entry : scope.covered.counters().entries()) actors.insert(entry.actor);
    }
  }
  return actors;
}

void VoidedSet::Encode(Encoder* out) const {
  if (empty()) return out->PutRaw({"\0\0", 2});  // both counts, without a look at the containers
  out->PutVarint(cells_.size());
  for (const auto& [id, row_key] : cells_) {
    out->PutBytes(row_key);
    EncodeCellId(id, out);
  }
  out->PutVarint(size_ - cells_.size());
  for (const auto& [prefix, scopes] : scopes_) {
    for (const ScopeRemoval& scope : scopes) EncodeScope(scope, out);
  }
}

VoidedSet VoidedSet::Decode(Decoder* in) {
  VoidedSet voided;
  const uint64_t cells = in->GetCount(12);
  for (uint64_t i = 0; i < cells && in->ok(); ++i) {
    const std::string_view row_key = in->GetBytes();
    voided.Add(row_key, DecodeCellId(in));
  }
  const uint64_t scopes = in->GetCount(3);
  for (uint64_t i = 0; i < scopes && in->ok(); ++i) voided.Add(DecodeScope(in));
  return voided;
}

void EncodeScope(const ScopeRemoval& scope, Encoder* out) {
  out->PutVarint(scope.prefix.size() | (scope.end.empty() ? 0 : kScopeHasEnd) |
                 (scope.spared.empty() ? 0 : kScopeSparesRows));
  out->PutRaw(scope.prefix);
  if (!scope.end.empty()) {
    out->PutBytes(std::string_view(scope.end).substr(scope.prefix.size()));
    out->PutVarint(scope.rows);
  } else if (!scope.spared.empty()) {
    out->PutVarint(scope.spared.size());
    for (const std::string& row : scope.spared) out->PutBytes(row);
  }
  scope.covered.Encode(out);
}

ScopeRemoval DecodeScope(Decoder* in) {
  ScopeRemoval scope;
  const uint64_t length = in->GetVarint();
  scope.prefix = in->GetRaw(length & ~(kScopeHasEnd | kScopeSparesRows));
  if ((length & kScopeHasEnd) != 0) {
    const std::string_view suffix = in->GetBytes();
    if (suffix.empty()) in->Fail();
    scope.end = scope.prefix + std::string(suffix);
    scope.rows = in->GetVarint();
  }
  if ((length & kScopeSparesRows) != 0) {
    for (uint64_t left = in->GetCount(); left > 0 && in->ok(); --left)
      scope.spared.emplace_back(in->GetBytes());
    const bool ascends = std::ranges::adjacent_find(scope.spared, std::greater_equal()) == scope.spared.end();
    if (scope.spared.empty() || !ascends || !scope.end.empty()) in->Fail();
  }
  scope.covered = SlotClock::Decode(in);
  return scope;
}

void EncodeCellId(const CellId& id, Encoder* out) {
  PieceEncoder<1 + kDotBytesMax> piece;
  piece.PutU8(static_cast<uint8_t>(id.kind));
  Encode(id.dot, &piece);
  out->PutRaw(piece.bytes());
}

CellId DecodeCellId(Decoder* in) {
  const uint8_t kind = in->GetU8();
  if (!IsCellKind(kind)) in->Fail();
  return {DecodeDot(in), static_cast<CellKind>(kind)};
}

}  // namespace orrery::causality
