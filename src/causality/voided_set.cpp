#include "orrery/causality/voided_set.h"

#include <algorithm>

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

template <typename Cells>
bool ContainsDot(const Cells& cells, const Dot& dot) {
  return std::any_of(cells.begin(), cells.end(), [&](const auto& entry) { return entry.second.dot == dot; });
}

}  // namespace

bool VoidedSet::Contains(std::string_view row_key, const CellId& id) const {
  if (empty()) return false;
  if (cells_.contains(std::pair<std::string, CellId>(row_key, id))) return true;
  if (ORRERY_MUTATION("voided-by-bare-dot") && ContainsDot(cells_, id.dot)) return true;
  return std::any_of(scopes_.begin(), scopes_.end(), [&](const ScopeRemoval& scope) {
    const bool contains = ORRERY_MUTATION("voided-scopes-have-no-end") ? row_key.starts_with(scope.prefix)
                                                                       : scope.Contains(row_key);
    return contains && scope.covered.Covers(id.dot);
  });
}

void VoidedSet::Add(std::string_view row_key, const CellId& id) {
  cells_.emplace(row_key, id);
}

void VoidedSet::Add(ScopeRemoval scope) {
  const auto it = std::lower_bound(scopes_.begin(), scopes_.end(), Bytes(scope),
                                   [](const ScopeRemoval& s, const std::string& b) { return Bytes(s) < b; });
  if (it == scopes_.end() || *it != scope) scopes_.insert(it, std::move(scope));
}

void VoidedSet::Join(const VoidedSet& other) {
  cells_.insert(other.cells_.begin(), other.cells_.end());
  for (const ScopeRemoval& scope : other.scopes_) Add(scope);
}

void VoidedSet::Prune(const SlotClock& clock) {
  if (empty()) return;
  std::erase_if(cells_, [&](const auto& entry) { return clock.Covers(entry.second.dot); });
  std::erase_if(scopes_, [&](const ScopeRemoval& scope) { return clock.CoversEveryDotOf(scope.covered); });
}

void VoidedSet::Encode(Encoder* out) const {
  out->PutVarint(cells_.size());
  for (const auto& [row_key, id] : cells_) {
    out->PutBytes(row_key);
    EncodeCellId(id, out);
  }
  out->PutVarint(scopes_.size());
  for (const ScopeRemoval& scope : scopes_) EncodeScope(scope, out);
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
