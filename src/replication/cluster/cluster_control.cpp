#include "orrery/replication/cluster_control.h"

#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

constexpr uint64_t kGossipIntervalUs = 1'000'000;

}  // namespace

ClusterControl::ClusterControl(const ClusterOptions& options, NodeState state, storage::RowStore* store,
                               runtime::Clock* clock, runtime::Random* random, Hooks hooks)
    : context_{options, std::move(hooks), clock, [this] { Publish(true); }},
      catalog_(state.id, std::exchange(state.catalog, nullptr), options.catalog_bytes_max, store, clock,
               CatalogHooks()),
      roster_(&context_, std::move(state), store, random),
      seeds_(&context_.options, roster_.self()),
      admission_(&context_, &roster_, &catalog_, &seeds_),
      departure_(&context_, &roster_) {}

void ClusterControl::Start() {
  roster_.WriteOwnEntry();
  admission_.Start();
  departure_.Start();
  roles_.Start();
  roster_.Apply();
}

// ---- time ----

void ClusterControl::Tick() {
  const uint64_t now_us = context_.NowUs();
  DetectFailures(now_us);
  admission_.Tick(now_us);
  catalog_.Tick();
  if (context_.state.phase == StartPhase::kFetchingCatalog) PublishIfChanged();
  SendHeartbeats(now_us);
  if (roster_.own().has_data != context_.hooks.has_data()) {
    roster_.WriteOwnEntry();
    roster_.ApplyAndSpread();
  }
  departure_.Tick(now_us);
  if (roles_.Tick()) PublishIfChanged();
  if (now_us < last_gossip_us_ + kGossipIntervalUs) return;
  last_gossip_us_ = now_us;
  AskAgain();
  GossipRound();
}

void ClusterControl::DetectFailures(uint64_t now_us) {
  const auto changes = roster_.detector().Evaluate(now_us);
  if (changes.empty()) return;
  // The links of a removed node come and go all the time, which would flood its log.
  if (!roster_.is_removed()) {
    for (const auto& change : changes) {
      context_.hooks.log("node " + change.peer.ToHex() + (change.alive ? " is alive" : " is down"));
    }
  }
  PublishIfChanged();
}

void ClusterControl::SignOfLife() {
  const uint64_t now_us = context_.NowUs();
  if (now_us < last_heartbeat_us_ + context_.options.failure_detector.heartbeat_interval_us) return;
  SendHeartbeats(now_us);
}

void ClusterControl::SendHeartbeats(uint64_t now_us) {
  last_heartbeat_us_ = now_us;
  const DiskState disk = roster_.DiskOf(self());
  const std::string body(disk == DiskState::kOk ? 0 : 1, static_cast<char>(disk));
  for (NodeId peer : roster_.LinkedMembers()) context_.Send(peer, ControlKind::kHeartbeat, body);
}

void ClusterControl::OnHeartbeat(NodeId from, std::string_view body) {
  departure_.OnHeartbeat(from);
  const auto disk = body.empty() ? DiskState::kOk : static_cast<DiskState>(body.front());
  if (disk > DiskState::kFailed || !roster_.IsMember(from) || !roster_.SetDisk(from, disk)) return;
  context_.hooks.log("the disk of node " + from.ToHex() + " is now " + std::string(NameOf(disk)));
  PublishIfChanged();
}

void ClusterControl::SetDiskState(DiskState state) {
  if (!roster_.SetDisk(self(), state)) return;
  SendHeartbeats(context_.NowUs());
  PublishIfChanged();
}

void ClusterControl::AskAgain() {
  if (context_.state.is_unintroduced()) return;
  if (!is_removal_known()) {
    // A member that knows of our removal refuses us and sends its map, which confirms the removal.
    for (NodeId peer : roster_.linked()) admission_.SendIntroduction(peer);
  }
  if (roster_.is_removed()) PublishIfChanged();
  admission_.AskAgain();
}

void ClusterControl::GossipRound() {
  const auto messages = roster_.gossip().OnTick(roster_.LinkedMembers());
  roster_.SendGossip(messages);
  if (ORRERY_MUTATION("catalog-not-gossiped")) return;
  for (const auto& message : messages) catalog_.Announce(message.to);
}

// ---- links and messages ----

void ClusterControl::OnPeerUp(NodeId peer) {
  if (context_.state.reset == ResetPhase::kEnded) return;
  roster_.AddLink(peer);
  admission_.OnPeerUp(peer);
  roles_.OnPeerUp(peer);
  if (!roster_.IsMember(peer)) return;
  roster_.detector().OnConnected(peer, context_.NowUs());
  PublishIfChanged();
}

void ClusterControl::OnPeerDown(NodeId peer) {
  if (roster_.linked().contains(peer)) departure_.OnLinkLost(peer);
  roster_.RemoveLink(peer);
  admission_.OnPeerDown(peer);
  catalog_.OnLinkDown(peer);
  roles_.OnPeerDown(peer);
  PublishIfChanged();
}

void ClusterControl::OnHeard(NodeId peer) {
  membership::FailureDetector& detector = roster_.detector();
  const bool was_alive = detector.IsAlive(peer);
  detector.OnHeard(peer, context_.NowUs());
  if (!was_alive && detector.IsAlive(peer)) PublishIfChanged();
}

void ClusterControl::OnMessage(NodeId from, std::string_view bytes) {
  if (bytes.empty() || context_.state.reset == ResetPhase::kEnded) return;
  const auto kind = static_cast<ControlKind>(bytes.front());
  // A node that can store nothing admits no other node, and vouches for nothing.
  if (roster_.has_disk_failed() && kind != ControlKind::kHeartbeat && kind != ControlKind::kGossip) return;
  Dispatch(from, kind, bytes.substr(1));
  admission_.TryFounding();
}

void ClusterControl::Dispatch(NodeId from, ControlKind kind, std::string_view body) {
  switch (kind) {
    case ControlKind::kHeartbeat:
      return OnHeartbeat(from, body);
    case ControlKind::kGossip:
      return OnGossip(from, body);
    case ControlKind::kIntroduction:
      return admission_.OnIntroduction(from, body);
    case ControlKind::kRefusal:
      return admission_.OnRefusal(from, std::string(body));
    case ControlKind::kAskMembers:
      return admission_.SendMembers(from);
    case ControlKind::kMembers:
      return OnMembers(from, body);
    case ControlKind::kAskToLeave:
      return departure_.OnAskedToLeave(from);
    case ControlKind::kVote:
      return admission_.OnVote(from, body);
    case ControlKind::kStanding:
      roles_.OnStanding(from, body);
      return PublishIfChanged();
    case ControlKind::kPaused:
      roles_.OnPaused(from, body);
      return PublishIfChanged();
    case ControlKind::kReport:
      return;
    case ControlKind::kCatalog:
      catalog_.OnMessage(from, body);
      if (context_.state.phase == StartPhase::kFetchingCatalog) PublishIfChanged();
      return;
  }
}

void ClusterControl::OnGossip(NodeId from, std::string_view bytes) {
  if (!roster_.IsMember(from)) return;
  bool changed = false;
  roster_.SendGossip(roster_.gossip().OnMessage(from, bytes, &changed));
  if (changed) {
    roster_.Apply();
  } else if (roster_.gossip().FoundDown() != view_->found_down) {
    PublishIfChanged();
  }
}

void ClusterControl::OnMembers(NodeId from, std::string_view bytes) {
  Decoder in(bytes);
  const auto known = membership::MembershipMap::Decode(&in);
  const auto sender_state = in.done() ? SenderState::kServes : static_cast<SenderState>(in.GetU8());
  if (!in.done() || sender_state > SenderState::kStarts) return;
  if (!departure_.OnMembers(from, known, sender_state)) admission_.OnMembers(from, known, sender_state);
  if (!roster_.Knows(from)) PublishIfChanged();  // it may serve another cluster
}

// ---- seeds ----

void ClusterControl::OnDialled(NodeId node, const std::string& host, uint16_t peer_port) {
  seeds_.OnReached(node, {host, peer_port});
  admission_.TryFounding();
}

void ClusterControl::OnResolved(const std::string& name, std::set<std::string> hosts) {
  seeds_.OnResolved(name, std::move(hosts));
}

// A seed that has lost its link may come back as a new node, without its disk. It must learn of us before it
// founds a cluster. But what follows a removed node is left alone, because it may be meant to stay out.
std::set<PeerEndpoint> ClusterControl::SeedsToDial() const {
  return seeds_.OpenAddresses([this](NodeId node) {
    const bool has_parted = roster_.is_removed() || (roster_.Knows(node) && !roster_.IsMember(node));
    return roster_.linked().contains(node) || has_parted || ORRERY_MUTATION("seeds-dialled-once");
  });
}

// ---- settings ----

void ClusterControl::SetQuorums(uint8_t n, uint8_t r, uint8_t w) {
  if (std::exchange(context_.options.replication_factor, n) != n) roster_.InvalidateRings();
  context_.options.read_quorum = r;
  context_.options.write_quorum = w;
  roster_.Apply();
}

void ClusterControl::SetZoneRules(uint8_t write_zones, const std::string& coordinator_zone) {
  context_.options.coordinator_zone = coordinator_zone;
  if (std::exchange(context_.options.write_zones, write_zones) != write_zones) Publish(true);
}

Status ClusterControl::SetShare(uint32_t weight, const std::string& zone) {
  if (weight == 0 && departure_.IsShareNeeded()) {
    return Status::Invalid(
        "the other members with a share are fewer than the copies of each slot; add a node first");
  }
  context_.options.weight = weight;
  context_.options.zone = zone;
  roster_.WriteOwnEntry();
  roster_.ApplyAndSpread();
  return Status::Ok();
}

void ClusterControl::RefuseRequests(bool refuses) {
  if (context_.state.reset == ResetPhase::kEnded) return;
  const ResetPhase phase = refuses ? ResetPhase::kRefusing : ResetPhase::kNone;
  if (std::exchange(context_.state.reset, phase) != phase) Publish(true);
}

// ---- roles ----

void ClusterControl::Resign(std::function<void()> done) {
  roles_.Resign(std::move(done));
  PublishIfChanged();
}

void ClusterControl::OnLoopPaused(uint64_t pause_id) {
  roles_.OnLoopPaused(pause_id);
  PublishIfChanged();
}

// ---- the catalog ----

CatalogReplica::Hooks ClusterControl::CatalogHooks() {
  CatalogReplica::Hooks hooks;
  hooks.send = [this](NodeId to, const std::string& bytes) {
    context_.hooks.send_committed(to, ControlMessage(ControlKind::kCatalog, bytes));
  };
  hooks.is_member = [this](NodeId node) {
    return roster_.IsMember(node) || ORRERY_MUTATION("catalog-shared-with-strangers");
  };
  hooks.sync_turn = context_.hooks.sync_turn;
  hooks.publish = context_.hooks.publish_catalog;
  return hooks;
}

void ClusterControl::ChangeCatalog(std::vector<CatalogChange> changes, CatalogReplica::Done done) {
  // Such a node ignores the answers of its peers, so it would only wait.
  if (changes.empty() && roster_.has_disk_failed()) return done(Status::IoError("the disk has failed"));
  // `redis-cli --cluster add-node` copies the cluster's functions to a newcomer before they meet.
  const auto is_put = [](const CatalogChange& change) { return change.kind == CatalogChange::Kind::kPut; };
  if (view_->awaits_meeting && view_->is_compared && std::all_of(changes.begin(), changes.end(), is_put)) {
    return catalog_.Change(std::move(changes), std::move(done));
  }
  if (const char* why = view_->WhyNothingIsServed()) return done(Status::Unavailable(why));
  // A change must get a greater version than the changes that we missed while we were down.
  if (context_.state.holds_commands() && !ORRERY_MUTATION("catalog-changed-before-catching-up")) {
    held_changes_.emplace_back(std::move(changes), std::move(done));
    return;
  }
  catalog_.Change(std::move(changes), std::move(done));
}

void ClusterControl::UpdateCatalogPeers(const ClusterView& next) {
  std::set<NodeId> peers;
  for (const membership::Member& member : next.members) {
    if (next.is_removed || member.id == self() || !next.IsAlive(member.id)) continue;
    if (member.Supports(kCatalogLevel)) peers.insert(member.id);
  }
  catalog_.SetPeers(std::move(peers));
}

// ---- views ----

void ClusterControl::Publish(bool always) {
  auto next = std::make_shared<ClusterView>();
  roster_.Describe(next.get());
  departure_.Describe(view_.get(), next.get());
  UpdateCatalogPeers(*next);
  admission_.CheckCatalog();
  admission_.Describe(next.get());
  next->is_compared = !context_.state.holds_commands();
  next->awaits_meeting = context_.state.awaits_meeting();
  next->replication_factor = context_.options.replication_factor;
  next->read_quorum = context_.options.read_quorum;
  next->write_quorum = context_.options.write_quorum;
  next->write_zones = context_.options.write_zones;
  next->is_out_of_room = next->FindLackOfRoom();
  roles_.Update(next.get());
  const bool down_list_changed = UpdateDownList();
  next->found_down = roster_.gossip().FoundDown();
  if (always || next->alive != view_->alive || next->serving != view_->serving ||
      next->is_compared != view_->is_compared || next->foreign_nodes != view_->foreign_nodes ||
      next->disks != view_->disks) {
    view_ = std::move(next);
    context_.hooks.on_view(view_);
  } else if (next->roles != view_->roles || next->found_down != view_->found_down) {
    auto same = std::make_shared<ClusterView>(*view_);
    same->roles = next->roles;
    same->found_down = next->found_down;
    view_ = std::move(same);
    context_.hooks.on_roles(view_);
  }
  if (down_list_changed) roster_.Spread();
  for (auto& [changes, done] : std::exchange(held_changes_, {}))
    ChangeCatalog(std::move(changes), std::move(done));
}

// Tells gossip which members we find down, for display on other nodes. Returns whether the list has changed.
bool ClusterControl::UpdateDownList() {
  std::set<NodeId> down = roster_.DownMembers();
  if (down == reported_down_) return false;
  roster_.gossip().SetDown({down.begin(), down.end()});
  reported_down_ = std::move(down);
  return true;
}

}  // namespace orrery::replication
