#include "server/sentinel/sentinel_map.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "orrery/base/hash.h"

namespace orrery::server {
namespace {

using ScoredNode = std::pair<uint64_t, const SentinelNode*>;

/// Empty if no node has the client's address, or if those that have it are in different zones.
std::string_view ZoneOf(const SentinelClient& client, std::span<const SentinelNode> nodes) {
  std::optional<std::string_view> zone;
  for (const SentinelNode& node : nodes) {
    if (node.peer_host != client.ip) continue;
    if (zone && *zone != node.zone) return {};
    zone = node.zone;
  }
  return zone.value_or("");
}

/// The order in which the nodes are the client's master: those of its zone first, and each group by a
/// rendezvous hash. So a node's death moves only its own clients. Each epoch rotates the groups by one, which
/// moves all clients.
std::vector<const SentinelNode*> Ranking(std::span<const SentinelNode> nodes, const MasterName& name,
                                         const SentinelClient& client) {
  const std::string_view zone = ZoneOf(client, nodes);
  const std::string key = name.name + " " + client.ip;
  std::vector<ScoredNode> near, far;
  for (const SentinelNode& node : nodes)
    (!zone.empty() && node.zone == zone ? near : far).emplace_back(Hash64(key, node.id.value), &node);
  std::vector<const SentinelNode*> ranking;
  for (std::vector<ScoredNode>* group : {&near, &far}) {
    std::ranges::sort(*group, {},
                      [](const ScoredNode& each) { return std::pair(each.first, each.second->id); });
    for (size_t i = 0; i < group->size(); ++i)
      ranking.push_back((*group)[(name.epoch % group->size() + i) % group->size()].second);
  }
  return ranking;
}

/// Collects the messages about one master name for one client.
struct Telling {
  const SentinelMap& before;
  const SentinelMap& now;
  const MasterName& name;
  const SentinelClient& client;
  std::vector<SentinelMessage>* messages;

  std::string AddressOf(const SentinelNode& node) const {
    return fmt::format("{} {}", node.host, node.master.For(client.uses_tls));
  }
  bool IsUp(NodeId id) const { return now.FindNode(id) != nullptr && now.FindNode(id)->is_up; }

  void TellOfLoss(const SentinelNode& old_master) const {
    const std::string text = fmt::format("master {} {}", name.name, AddressOf(old_master));
    messages->push_back({"+sdown", text});
    messages->push_back({"+odown", fmt::format("{} #quorum {}/{}", text, now.CountUp(), now.quorum())});
  }

  void TellOfMaster(const SentinelNode& master) const {
    const MasterName* old_name = before.FindName(name.name);
    const SentinelNode* old_master = old_name != nullptr ? before.MasterFor(*old_name, client) : nullptr;
    if (old_master != nullptr && !IsUp(old_master->id)) TellOfLoss(*old_master);
    // A client that got no answer so far may still use any address.
    if (old_master != nullptr && AddressOf(*old_master) == AddressOf(master)) return;
    messages->push_back(
        {"+switch-master",
         fmt::format("{} {} {}", name.name, AddressOf(old_master != nullptr ? *old_master : master),
                     AddressOf(master))});
  }

  void TellOfSentinel(std::string channel, const SentinelNode& node, const SentinelNode& master) const {
    messages->push_back(
        {std::move(channel), fmt::format("sentinel {} {} {} @ {} {}", node.id.ToName(), node.host,
                                         node.sentinel.For(client.uses_tls), name.name, AddressOf(master))});
  }

  void TellOfSentinels(NodeId self, const SentinelNode& master) const {
    for (const SentinelNode& node : before.nodes) {
      if (node.id != self && node.is_up != IsUp(node.id))
        TellOfSentinel(node.is_up ? "+sdown" : "-sdown", node, master);
    }
    for (const SentinelNode& node : now.nodes) {
      if (node.id != self && before.FindNode(node.id) == nullptr) TellOfSentinel("+sentinel", node, master);
    }
  }
};

}  // namespace

SentinelClient SentinelClient::At(std::string_view address, bool uses_tls) {
  constexpr std::string_view kMappedIpv4 = "::ffff:";
  std::string_view ip = address.substr(0, address.rfind(':'));
  if (ip.starts_with('[')) ip = ip.substr(1, ip.size() - 2);
  if (ip.starts_with(kMappedIpv4)) ip.remove_prefix(kMappedIpv4.size());
  return {std::string(ip), uses_tls};
}

const MasterName* SentinelMap::FindName(std::string_view name) const {
  const auto found = std::ranges::find(names, name, &MasterName::name);
  return found == names.end() || nodes.empty() ? nullptr : &*found;
}

const SentinelNode* SentinelMap::FindNode(NodeId id) const {
  const auto found = std::ranges::find(nodes, id, &SentinelNode::id);
  return found == nodes.end() ? nullptr : &*found;
}

size_t SentinelMap::CountUp() const {
  return static_cast<size_t>(std::ranges::count_if(nodes, &SentinelNode::is_up));
}

const SentinelNode* SentinelMap::MasterFor(const MasterName& name, const SentinelClient& client) const {
  if (!is_informed) return nullptr;
  const SentinelNode* half_linked = nullptr;
  for (const SentinelNode* node : Ranking(nodes, name, client)) {
    if (!node->is_up) continue;
    if (!node->is_half_linked) return node;
    if (half_linked == nullptr) half_linked = node;
  }
  return half_linked;
}

const SentinelNode* SentinelMap::ShownMasterFor(const MasterName& name, const SentinelClient& client) const {
  const SentinelNode* master = MasterFor(name, client);
  return master != nullptr || nodes.empty() ? master : Ranking(nodes, name, client).front();
}

std::optional<uint64_t> SentinelMap::EpochOfFailover(const MasterName& name,
                                                     const SentinelClient& client) const {
  const SentinelNode* master = MasterFor(name, client);
  for (uint64_t step = 1; step < nodes.size(); ++step) {
    if (MasterFor({name.name, name.epoch + step}, client) != master) return name.epoch + step;
  }
  return std::nullopt;
}

std::vector<SentinelMessage> SentinelMap::MessagesSince(const SentinelMap& before, NodeId self,
                                                        const SentinelClient& client) const {
  std::vector<SentinelMessage> messages;
  for (const MasterName& name : names) {
    const SentinelNode* master = MasterFor(name, client);
    if (master == nullptr) continue;
    const Telling telling{before, *this, name, client, &messages};
    telling.TellOfMaster(*master);
    telling.TellOfSentinels(self, *master);
  }
  return messages;
}

}  // namespace orrery::server
