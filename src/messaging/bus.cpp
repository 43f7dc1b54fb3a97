#include "orrery/messaging/bus.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::messaging {
namespace {

using Type = Record::Type;

// How long a starting node waits for members that may be down.
constexpr int kStartingTicksMax = 20;
// The number of a Sync record names the round and, in its lowest bits, the loop that asks.
constexpr int kLoopBits = 16;
// The number of a message that is a keyspace notification.
constexpr uint64_t kKeyEventMark = 1;
// The number of a Snapshot record that a SnapshotEnd will follow.
constexpr uint64_t kInParts = 1;
// What a message costs besides its text.
constexpr size_t kMessageOverheadBytes = 16;

// Calls visit once for each node, with its loops among the endpoints. Clears the list.
template <typename Visit>
void TakeByNode(std::vector<Endpoint>* endpoints, const Visit& visit) {
  std::sort(endpoints->begin(), endpoints->end());
  for (auto next = endpoints->begin(); next != endpoints->end();) {
    const NodeId node = next->node;
    LoopMask loops = 0;
    for (; next != endpoints->end() && next->node == node; ++next) loops |= MaskOf(next->loop);
    visit(node, loops);
  }
  endpoints->clear();
}

}  // namespace

// ---- output ----

void Bus::Send(NodeId node, LoopMask loops, const Record& record) {
  if (InReach(node)) packets_[node].Add(loops, record);
}

void Bus::Broadcast(const Record& record) {
  Send(self().node, kAllLoops, record);
  for (const NodeId peer : peers_.in_reach) Send(peer, kAllLoops, record);
}

void Bus::SetInterest(TopicKind kind, std::string_view name, uint64_t clients) {
  interests_.Set(kind, name, self(), clients);
  Broadcast({Type::kInterest, kind, clients, name});
}

bool Bus::HasTrackingClients() const {
  return std::ranges::contains(interests_.Find(TopicKind::kCaches, {}), self(), &Interest::endpoint);
}

uint64_t Bus::Publish(TopicKind kind, std::string_view name, std::string_view payload, Scope counted) {
  return SendMessage({Type::kMessage, kind, 0, name, payload}, counted);
}

void Bus::PublishKeyEvent(std::string_view channel, std::string_view payload) {
  SendMessage({Type::kMessage, TopicKind::kChannel, kKeyEventMark, channel, payload}, Scope::kCluster);
}

uint64_t Bus::SendMessage(const Record& message, Scope counted) {
  const uint64_t clients = interests_.Match(message.kind, message.name, counted, &receivers_);
  const bool is_wanted_here = std::erase(receivers_, self()) > 0;
  if (!receivers_.empty())
    published_bytes_ += message.name.size() + message.payload.size() + kMessageOverheadBytes;
  TakeByNode(&receivers_, [&](NodeId node, LoopMask loops) { Send(node, loops, message); });
  RenewWindow();
  if (is_wanted_here) Deliver(self().node, message);
  return clients;
}

void Bus::Deliver(NodeId from, const Record& message) {
  Source source = Source::kPublisher;
  if (message.number == kKeyEventMark) source = from == self().node ? Source::kOwnKey : Source::kPeerKey;
  listener_->OnMessage(message.kind, message.name, message.payload, source);
}

// Starts early, so that no client waits while all loops keep up. An unconfirmed Sync still opens the window a
// little, because one slow node must not stop our commands for good.
void Bus::RenewWindow() {
  if (published_bytes_ + kWindowBytes * 3 / 4 <= window_end_ || std::exchange(is_renewing_window_, true))
    return;
  Sync([this, sent_bytes = published_bytes_](bool confirmed) {
    const bool was_flooded = is_flooded();
    window_end_ =
        std::max(window_end_, confirmed ? sent_bytes + kWindowBytes : published_bytes_ + kUnsyncedBytesMax);
    is_renewing_window_ = false;
    is_window_confirmed_ = confirmed;
    RenewWindow();
    if (was_flooded && !is_flooded()) listener_->OnReady();
  });
}

uint64_t Bus::CountReceivers(TopicKind kind, std::string_view name, Scope scope) {
  const uint64_t clients = interests_.Match(kind, name, scope, &receivers_);
  receivers_.clear();
  return clients;
}

void Bus::SendKeyChange(std::vector<Endpoint>* to, std::string_view key, const Tracker& writer,
                        bool by_prefix) {
  if (by_prefix ? drops_all_caches_ : is_drop_due()) return to->clear();
  const TopicKind kind = by_prefix ? TopicKind::kKeyPrefix : TopicKind::kCaches;
  TakeByNode(to, [&](NodeId node, LoopMask loops) {
    Send(node, loops, {Type::kKeyChange, kind, node == writer.node ? writer.client : 0, key});
  });
}

void Bus::DropAllCachesThen(std::function<void()> done) {
  if (interests_.Find(TopicKind::kCaches, {}).empty()) return done();
  DropAllCaches();
  recent_drops_ = 0;
  Sync([done = std::move(done)](bool) { done(); });
}

// Only the listeners of prefixes count for the pause. The others get a second push only after another read.
void Bus::SendDrops() {
  constexpr uint64_t kPauseTicksMax = 5;
  drops_all_caches_ = false;
  for (const Interest& interest : interests_.Find(TopicKind::kCaches, {}))
    Send(interest.endpoint, {Type::kDropCaches});
  for (const auto& [prefix, interests] : interests_.topics(TopicKind::kKeyPrefix))
    recent_drops_ += interests_.CountClients(interests, Scope::kCluster);
  recent_drops_ = std::min(recent_drops_, kPauseTicksMax * kDropsPerTick);
}

// Returns whether it was the last. Changes between the parts travel as usual.
bool Bus::SendPartOfSnapshot(NodeId to, std::optional<TopicWalk>* walk) {
  const size_t channels = interests_.CountTopics(TopicKind::kChannel, Scope::kCluster) +
                          interests_.CountTopics(TopicKind::kShardChannel, Scope::kCluster);
  const size_t channels_max = feature_level_ >= kSnapshotPartsLevel ? options_.channels_per_turn : SIZE_MAX;
  const bool is_in_parts = *walk || channels > channels_max;
  if (!*walk) {
    walk->emplace();
    Send(to, kAllLoops, {.type = Type::kSnapshot, .number = is_in_parts ? kInParts : 0});
  }
  const auto send_own = [&](TopicKind kind, std::string_view name, std::span<const Interest> interests) {
    const auto own = std::ranges::find(interests, self(), &Interest::endpoint);
    if (own != interests.end()) Send(to, kAllLoops, {Type::kInterest, kind, own->clients, name});
  };
  const bool is_last = interests_.Walk(&**walk, channels_max, send_own);
  if (is_last && is_in_parts) Send(to, kAllLoops, {Type::kSnapshotEnd});
  return is_last;
}

void Bus::StartSync() {
  std::set<NodeId> nodes = peers_.in_reach;
  nodes.insert(self().node);
  const uint64_t round = syncs_.Start(nodes, options_.sync_ticks, published_bytes_);
  syncs_.OnAnswer(round, self().node, options_.loops);
  Broadcast({.type = Type::kSync, .number = (round << kLoopBits) | self().loop});
}

void Bus::Flush() {
  interests_.Sweep(options_.channels_per_turn);
  for (auto next = snapshots_out_.begin(); next != snapshots_out_.end();)
    next = SendPartOfSnapshot(next->first, &next->second) ? snapshots_out_.erase(next) : std::next(next);
  if (is_drop_due()) SendDrops();
  if (syncs_.has_joined()) StartSync();
  for (auto& [node, writer] : std::exchange(packets_, {})) {
    const Packet packet =
        std::make_shared<std::string>(std::move(writer).Finish(self().loop, options_.loops));
    node == self().node ? OnPacket(node, packet) : options_.send(node, packet);
  }
}

// ---- input ----

void Bus::SetPeers(Peers peers) {
  if (listener_ == nullptr) return;
  const Peers before = std::exchange(peers_, std::move(peers));
  for (const NodeId peer : before.in_reach) {
    if (InReach(peer)) continue;
    interests_.Expire({peer, InterestTable::kAnyLoop}, interests_.BeginEpoch());
    interests_.Sweep(options_.channels_per_turn);
    snapshots_out_.erase(peer);
    std::erase_if(snapshots_in_, [peer](const auto& entry) { return entry.first.node == peer; });
    packets_.erase(peer);
    snapshots_seen_.erase(peer);
    syncs_.OnNodeLost(peer);
  }
  for (const NodeId peer : peers_.in_reach) {
    if (before.in_reach.contains(peer)) continue;
    Send(peer, kAllLoops, {Type::kHello});
    BeginSnapshot(peer);
  }
  if (before.in_reach != peers_.in_reach && HasTrackingClients() &&
      !ORRERY_MUTATION("caches-outlive-a-lost-peer"))
    ++disruptions_;
  // It may be ready now, but must not call the listener here. A packet to itself makes it check later.
  if (!is_ready_ && peers_.are_all) Send(self(), {Type::kHello});
}

void Bus::OnPacket(NodeId from, const Packet& packet) {
  const LoopMask recipients = PacketReader(*packet).header().recipients;
  for (uint16_t loop = 0; loop < options_.loops; ++loop) {
    if (loop != self().loop && (recipients & MaskOf(loop)) != 0) options_.post(loop, from, packet);
  }
  if ((recipients & MaskOf(self().loop)) != 0) OnPosted(from, *packet);
}

void Bus::OnPosted(NodeId from, std::string_view packet) {
  // Each side says Hello when it finds the other in reach, which makes up for what is dropped here.
  if (!InReach(from)) return;
  PacketReader reader(packet);
  const Endpoint sender{from, reader.header().loop};
  std::vector<KeyChange> changes;
  for (Record record; reader.Next(self().loop, &record);) {
    if (record.type == Type::kKeyChange) {
      changes.push_back(
          {record.name, record.number, record.kind == TopicKind::kKeyPrefix, from != self().node});
    } else if (record.type == Type::kDropCaches) {
      listener_->OnDropCaches(record.number == 0 ? DropCause::kFlush : DropCause::kFailure);
    } else if (sender != self()) {
      OnRecord(sender, reader.header().loops, record);
    }
  }
  if (!changes.empty()) listener_->OnKeyChanges(changes);
  syncs_.Deliver();
  CheckReadiness();
}

void Bus::OnRecord(Endpoint from, uint16_t loops, const Record& record) {
  switch (record.type) {
    case Type::kMessage:
      return Deliver(from.node, record);
    case Type::kInterest:
      if (!is_ready_ && snapshots_in_.contains(from)) starting_ticks_ = 0;  // the member is not down
      return interests_.Set(record.kind, record.name, from, record.number);
    case Type::kHello:
      if (!ORRERY_MUTATION("hello-gets-no-snapshot")) BeginSnapshot(from.node);
      if (HasTrackingClients() && !ORRERY_MUTATION("caches-outlive-a-hello")) ++disruptions_;
      return;
    case Type::kSnapshot:
      snapshots_in_[from] = interests_.BeginEpoch();
      if (record.number == kInParts && !ORRERY_MUTATION("snapshots-end-with-their-first-part")) return;
      [[fallthrough]];
    case Type::kSnapshotEnd:
      return EndSnapshot(from, loops);
    case Type::kSync:
      return Send(from, {.type = Type::kSynced, .number = record.number});
    case Type::kSynced:
      if (static_cast<uint16_t>(record.number) != self().loop) return;
      return syncs_.OnAnswer(record.number >> kLoopBits, from.node, loops);
    default:
      return;
  }
}

// The earlier interests have stayed until now, so that no message has missed a subscriber.
void Bus::EndSnapshot(Endpoint from, uint16_t loops) {
  const auto begun = snapshots_in_.extract(from);
  if (begun.empty()) return;
  if (!is_ready_) snapshots_seen_[from.node].Add(from.loop, loops);
  if (!ORRERY_MUTATION("snapshots-keep-old-interests")) interests_.Expire(from, begun.mapped());
}

void Bus::Tick() {
  if (listener_ == nullptr) return;
  recent_drops_ -= std::min(recent_drops_, kDropsPerTick);
  syncs_.Tick();
  syncs_.Deliver();
  if (!is_ready_) ++starting_ticks_;
  CheckReadiness();
}

void Bus::CheckReadiness() {
  if (is_ready_) return;
  const auto is_known = [this](NodeId peer) { return snapshots_seen_[peer].is_complete; };
  const bool knows_all = peers_.are_all && std::ranges::all_of(peers_.in_reach, is_known);
  if (!knows_all && starting_ticks_ < kStartingTicksMax) return;
  is_ready_ = true;
  snapshots_seen_.clear();
  listener_->OnReady();
}

}  // namespace orrery::messaging
