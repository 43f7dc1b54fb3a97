#include "replication/cluster/seed_book.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

bool IsIpv6(const std::string& host) {
  return host.contains(':');
}

bool IsNumericHost(const std::string& host) {
  return IsIpv6(host) || host.find_first_not_of("0123456789.") == std::string::npos;
}

std::string SeedText(const std::string& host, uint16_t port) {
  return (IsIpv6(host) ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

}  // namespace

SeedBook::SeedBook(const ClusterOptions* options, NodeId self) : options_(*options), self_(self) {
  for (const Seed& seed : options_.seeds) {
    if (IsOwnAddress(seed)) OnReached(self_, {seed.host, seed.peer_port});
  }
}

bool SeedBook::IsOwnAddress(const Seed& seed) const {
  return seed.host == options_.host && seed.peer_port == options_.peer_port;
}

std::set<std::string> SeedBook::Names() const {
  std::set<std::string> names;
  for (const Seed& seed : options_.seeds) {
    if (!IsNumericHost(seed.host) && !IsOwnAddress(seed)) names.insert(seed.host);
  }
  return names;
}

NodeId SeedBook::NodeAt(const PeerEndpoint& address) const {
  const auto found = nodes_.find(address);
  return found == nodes_.end() ? NodeId{} : found->second;
}

SeedBook::Families SeedBook::FamiliesOf(const Seed& seed) const {
  if (IsNumericHost(seed.host) || IsOwnAddress(seed)) return {{seed.host}, {}};
  Families families;
  const auto found = hosts_.find(seed.host);
  if (found == hosts_.end()) return families;
  for (const std::string& host : found->second) {
    (IsIpv6(host) ? families.second : families.first).push_back(host);
    if (ORRERY_MUTATION("one-address-per-seed")) break;
  }
  return families;
}

std::set<NodeId> SeedBook::Nodes() const {
  std::set<NodeId> nodes;
  for (const Seed& seed : options_.seeds) {
    const auto [v4, v6] = FamiliesOf(seed);
    for (const std::string& host : v4) nodes.insert(NodeAt({host, seed.peer_port}));
    for (const std::string& host : v6) nodes.insert(NodeAt({host, seed.peer_port}));
  }
  nodes.erase(NodeId{});
  return nodes;
}

bool SeedBook::NamesOneMachine(const Seed& seed) const {
  return IsNumericHost(seed.host) || seed.host == "localhost" || seed.host == options_.host ||
         seed.host == options_.machine_name;
}

bool SeedBook::IsOpenEnded() const {
  return std::any_of(options_.seeds.begin(), options_.seeds.end(), [this](const Seed& seed) {
    if (NamesOneMachine(seed)) return false;
    const auto [v4, v6] = FamiliesOf(seed);
    return options_.seeds.size() == 1 || v4.size() > 1 || v6.size() > 1;
  });
}

// A name often has both kinds of address for each node, and the node listens on only one. So it is enough
// that all addresses of one kind have answered, unless the other kind shows more nodes.
SeedBook::Families SeedBook::OpenHosts(const Seed& seed, const Filter& is_done) const {
  auto [v4, v6] = FamiliesOf(seed);
  const size_t nodes = std::max(v4.size(), v6.size());
  const auto has_answered = [&](const std::string& host) {
    const NodeId node = NodeAt({host, seed.peer_port});
    return node == self_ || (node && is_done(node));
  };
  if (std::erase_if(v4, has_answered) == nodes || std::erase_if(v6, has_answered) == nodes) return {};
  return {std::move(v4), std::move(v6)};
}

std::set<PeerEndpoint> SeedBook::OpenAddresses(const Filter& is_done) const {
  std::set<PeerEndpoint> addresses;
  for (const Seed& seed : options_.seeds) {
    const auto [v4, v6] = OpenHosts(seed, is_done);
    for (const std::string& host : v4) addresses.emplace(host, seed.peer_port);
    for (const std::string& host : v6) addresses.emplace(host, seed.peer_port);
  }
  return addresses;
}

std::set<std::string> SeedBook::Missing(const Filter& is_done) const {
  std::set<std::string> missing;
  for (const Seed& seed : options_.seeds) {
    const auto [all_v4, all_v6] = FamiliesOf(seed);
    const auto [v4, v6] = OpenHosts(seed, is_done);
    const size_t nodes = std::max(all_v4.size(), all_v6.size());
    if (nodes > 1) {
      for (const std::string& host : v4.empty() ? v6 : v4) missing.insert(SeedText(host, seed.port));
    } else if (nodes == 0 || !v4.empty() || !v6.empty()) {
      missing.insert(SeedText(seed.host, seed.port));
    }
  }
  return missing;
}

}  // namespace orrery::replication
