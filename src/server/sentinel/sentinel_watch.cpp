#include "server/sentinel/sentinel_watch.h"

#include <string>
#include <utility>

#include "orrery/resp/numbers.h"
#include "server/faces/cluster_map.h"
#include "server/pushes/subscribers.h"

namespace orrery::server {
namespace {

std::string EpochEntryName(std::string_view master_name) {
  return "failover/" + std::string(master_name);
}

uint64_t EpochOf(const replication::Catalog& catalog, std::string_view master_name) {
  const replication::CatalogEntryPtr entry = catalog.Find(EpochEntryName(master_name));
  return entry == nullptr ? 0 : static_cast<uint64_t>(resp::ParseInteger(entry->value).value_or(0));
}

bool TakesClients(const replication::ClusterView& view, const membership::Member& member) {
  if (member.id == view.self && view.WhyNothingIsServed() != nullptr) return false;
  return view.Serves(member.id) && member.state != membership::MemberState::kLeaving &&
         !view.HasDiskFailed(member.id);
}

}  // namespace

replication::CatalogChange SentinelWatch::EpochChange(const MasterName& name) {
  return replication::CatalogChange::Put(EpochEntryName(name.name), std::to_string(name.epoch));
}

SentinelMap SentinelWatch::ReadMap() const {
  const NodeAccess& node = context_.node();
  const Config& config = context_.config();
  const replication::ClusterViewPtr view = node.View();
  SentinelMap map;
  map.is_informed = view->is_compared && (view->is_removed || IsServing(*view));
  for (const std::string& name : config.sentinel_master_names)
    map.names.push_back({name, EpochOf(*node.Catalog(), name)});
  for (const membership::Member* member : PresentMembers(*view)) {
    const Endpoint endpoint = EndpointOf(node, config, *member);
    if (endpoint.sentinel_master.empty()) continue;
    const std::string host = endpoint.Host(config.endpoint_type);
    const replication::Rank rank = view->roles.RankOf(member->id);
    const bool stops = member->id == view->self ? is_stopping_ : rank == replication::Rank::kStopping;
    map.nodes.push_back({member->id, host.empty() ? endpoint.ip : host, member->host, member->zone,
                         endpoint.sentinel, endpoint.sentinel_master, TakesClients(*view, *member) && !stops,
                         rank == replication::Rank::kHalfLinked});
  }
  return map;
}

void SentinelWatch::Refresh() {
  if (!context_.config().HasSentinelPort()) return;
  map_ = ReadMap();
  if (!map_.is_informed || map_.CountUp() == 0 || map_ == published_) return;
  const SentinelMap before = std::exchange(published_, map_);
  const NodeId self = context_.node().View()->self;
  clients_.ForEach([&](ClientConnection& client) {
    const Session& session = client.session();
    if (session.face != Face::kSentinel || !session.subscriptions.is_subscriber()) return;
    const SentinelClient asking = SentinelClient::At(client.address(), session.uses_tls);
    for (const SentinelMessage& message : map_.MessagesSince(before, self, asking))
      Subscribers::DeliverTo(client, message.channel, message.text);
  });
}

void SentinelWatch::OnStopping() {
  is_stopping_ = true;
  Refresh();
}

void SentinelWatch::Tick() {
  if (!context_.config().HasSentinelPort()) return;
  const replication::ClusterViewPtr view = context_.node().View();
  const SentinelNode* self = map_.FindNode(view->self);
  if (!view->is_compared || (map_.is_informed && self != nullptr && self->is_up)) return;
  clients_.ForEach([](ClientConnection& client) {
    if (client.session().face == Face::kSentinelMaster) client.SendAway();
  });
}

}  // namespace orrery::server
