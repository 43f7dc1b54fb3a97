#include "server/health/succession.h"

#include <algorithm>

namespace orrery::server {
namespace {

// An entry is one of these marks, followed by the name.
constexpr char kNewMark = 'n';
constexpr char kSettledMark = 's';

struct MemberName {
  std::string name;  ///< empty if the member has announced none
  bool is_new = false;
};

std::string NameEntryOf(NodeId node) {
  return "name/" + node.ToHex();
}

MemberName NameOfMember(NodeId node, const replication::Catalog& catalog) {
  const replication::CatalogEntryPtr entry = catalog.Find(NameEntryOf(node));
  if (entry == nullptr || entry->value.empty()) return {};
  return {entry->value.substr(1), entry->value.front() == kNewMark};
}

/// Whether a live member waits to take this member's place.
bool HasSuccessor(NodeId node, const replication::ClusterView& view, const replication::Catalog& catalog) {
  const std::string name = NameOfMember(node, catalog).name;
  return std::ranges::any_of(view.alive, [&](NodeId other) {
    const MemberName theirs = NameOfMember(other, catalog);
    return theirs.is_new && theirs.name == name;
  });
}

}  // namespace

std::string AnnouncedName(NodeId node, const replication::Catalog& catalog) {
  return NameOfMember(node, catalog).name;
}

SuccessionStep NextSuccessionStep(std::string_view name, const replication::ClusterView& view,
                                  const replication::Catalog& catalog) {
  if (!view.is_compared || view.awaits_meeting || view.is_removed) return {};
  const auto announce = [&](char mark) {
    return replication::CatalogChange::Put(NameEntryOf(view.self), mark + std::string(name));
  };
  const MemberName own = NameOfMember(view.self, catalog);
  // A member that only changes its name replaces no other.
  if (own.name != name) return {.announce = announce(own.name.empty() ? kNewMark : kSettledMark)};
  if (!own.is_new) return {};
  NodeId former;
  bool is_anyone_awaited = false;
  for (const membership::Member& member : view.members) {
    if (member.id == view.self) continue;
    const bool is_alive = view.IsAlive(member.id);
    if (NameOfMember(member.id, catalog).name == name) {
      if (is_alive) return {.announce = announce(kSettledMark), .live_namesake = member.id};
      former = member.id;
      // Each of the others must find it down, too. We may only lack a link.
      is_anyone_awaited |= view.OthersFindDown(member.id) + 1 < view.alive.size();
    } else if (!is_alive) {
      // A member that is away may be the last one with some writes of the dead one.
      is_anyone_awaited |= !HasSuccessor(member.id, view, catalog);
    }
  }
  if (!former) return {.announce = announce(kSettledMark)};
  return {.replace = is_anyone_awaited ? NodeId{} : former};
}

}  // namespace orrery::server
