#include "simulation/nemesis.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/hash.h"
#include "orrery/storage/row_key.h"
#include "replication/protocol/messages.h"
#include "replication/protocol/step.h"

namespace orrery::simulation {

const std::set<std::string>& AllFaults() {
  static const std::set<std::string> kAll = {"partition", "pair",    "asymmetric", "flap",   "slow",
                                             "crash",     "power",   "pause",      "skew",   "disk",
                                             "image",     "suspect", "stranger",   "restart"};
  return kAll;
}

const std::set<std::string>& OperatorFaults() {
  static const std::set<std::string> kOperators = {"join", "leave", "replace", "weight"};
  return kOperators;
}

Nemesis::Nemesis(Cluster* cluster) : cluster_(*cluster) {
  interval_us_ = 50'000 + cluster_.random().Below(1'500'000);
  steps_per_strike_ = 4 + cluster_.random().Below(30);
  cluster_.SetFrameTap(
      [this](size_t from, size_t to, std::string_view frame) { AimAtCommit(from, to, frame); });
}

void Nemesis::Start(const std::set<std::string>& faults) {
  faults_ = faults;
  stopped_ = false;
  // Never combined with disk images from before the founding (CONTRIBUTING.md).
  if (faults.contains("stranger")) image_ = nullptr;
  ++round_;
  if (!faults_.empty()) Plan();
}

void Nemesis::Plan() {
  Later(1 + cluster_.random().Below(2 * interval_us_), [this] {
    StrikeAny();
    Plan();
  });
}

void Nemesis::StrikeAny() {
  Strike(*std::next(faults_.begin(), static_cast<std::ptrdiff_t>(cluster_.random().Below(faults_.size()))));
}

// Faults at random times rarely hit the few milliseconds of a commit, or of a change of coordinators. So some
// of their steps bring a fault on their sender or receiver.
void Nemesis::AimAtCommit(size_t from, size_t to, std::string_view frame) {
  using enum replication::Step::Kind;
  if (stopped_ || faults_.empty()) return;
  replication::FrameReader reader(frame);
  for (replication::Message message; reader.Next(&message);) {
    const auto* forward = std::get_if<replication::ForwardMessage>(&message);
    const auto kind = forward != nullptr && forward->request.step ? forward->request.step->kind : kRun;
    const auto* control = std::get_if<replication::GossipMessage>(&message);
    const bool is_in_round = control != nullptr &&
                             control->bytes.starts_with(static_cast<char>(replication::ControlKind::kPaused));
    if ((kind != kLastRun && kind != kPrepare && kind != kAddPiece && kind != kCommit && kind != kApply &&
         !is_in_round) ||
        cluster_.random().Below(steps_per_strike_) != 0)
      continue;
    Later(cluster_.random().Below(1'500), [this, from, to] {
      targets_ = cluster_.random().Below(2) == 0 ? std::vector{from, to} : std::vector{to, from};
      std::erase_if(targets_, [this](size_t node) { return !cluster_.IsMember(node); });
      StrikeAny();
      targets_.clear();
    });
  }
}

size_t Nemesis::AnyNode() {
  if (targets_.empty()) {
    const std::vector<size_t> machines = cluster_.Machines();
    return machines[cluster_.random().Below(machines.size())];
  }
  const size_t target = targets_.back();
  targets_.pop_back();
  return target;
}

void Nemesis::Strike(const std::string& fault) {
  cluster_.Note("fault", 0, 0, [&] { return fault; });
  if (fault == "partition") return Partition();
  if (fault == "pair") return Pair();
  if (fault == "asymmetric") return Asymmetric();
  if (fault == "flap") return Flap();
  if (fault == "slow") return Slow();
  if (fault == "crash") return Crash(false);
  if (fault == "power") return Crash(true);
  if (fault == "restart") return Restart();
  if (fault == "rolling") return RestartInTurn();
  if (fault == "standby") return Standby();
  if (fault == "zone") return LoseZone();
  if (fault == "pause") return Pause();
  if (fault == "skew") return Skew();
  if (fault == "disk") return Disk();
  if (fault == "stall") return Stall();
  if (fault == "tight") return Tight();
  if (fault == "suspect") return Suspect();
  if (fault == "stranger") return Stranger();
  if (fault == "join") return Join();
  if (fault == "leave") return Leave();
  if (fault == "replace") return Replace();
  if (fault == "image") return Image();
  if (fault == "corrupt") return Corrupt();
  if (fault == "rot") return Rot();
  if (fault == "skip") return Skip();
  if (fault == "weight") return Weight();
  CheckFailed("a fault of the simulation", __FILE__, __LINE__);
}

// Mostly short, but sometimes long enough for every node to notice.
uint64_t Nemesis::Duration() {
  const uint64_t longest_us = cluster_.random().Below(4) == 0 ? 8'000'000 : 1'500'000;
  return 1'000 + cluster_.random().Below(longest_us);
}

void Nemesis::Later(uint64_t delay_us, std::function<void()> task) {
  cluster_.scheduler().After(delay_us, [this, round = round_, task = std::move(task)] {
    if (!stopped_ && round == round_) task();
  });
}

// Splits the cluster into two sides, sometimes three.
void Nemesis::Partition() {
  const uint64_t sides = cluster_.random().Below(4) == 0 ? 3 : 2;
  std::vector<uint64_t> side;
  for (size_t i = 0; i < cluster_.size(); ++i) side.push_back(cluster_.random().Below(sides));
  const auto cut = [this, side](bool blocked) {
    for (size_t a = 0; a < side.size(); ++a) {
      for (size_t b = 0; b < side.size(); ++b) {
        if (side[a] != side[b]) cluster_.SetBlocked(a, b, blocked);
      }
    }
  };
  cut(true);
  Later(Duration(), [cut] { cut(false); });
}

// Two nodes cannot reach each other. All other nodes reach both.
void Nemesis::Pair() {
  const size_t a = AnyNode(), b = AnyOther(a);
  const auto cut = [this, a, b](bool blocked) {
    cluster_.SetBlocked(a, b, blocked);
    cluster_.SetBlocked(b, a, blocked);
  };
  cut(true);
  Later(Duration(), [cut] { cut(false); });
}

void Nemesis::Asymmetric() {
  const size_t from = AnyNode();
  const size_t to = AnyOther(from);
  cluster_.SetBlocked(from, to, true);
  Later(Duration(), [this, from, to] { cluster_.SetBlocked(from, to, false); });
}

void Nemesis::Flap() {
  const size_t node = AnyNode();
  const size_t peer = AnyOther(node);
  if (cluster_.random().Below(2) == 0) return cluster_.network().BreakOne(node, peer);
  cluster_.network().Break(node, peer);
}

void Nemesis::Slow() {
  const size_t from = AnyNode();
  const size_t to = AnyOther(from);
  const uint64_t extra_us = cluster_.random().Below(700'000);
  cluster_.network().SetSlow(from, to, extra_us);
  // Sometimes all links also become narrow, so that frames wait in line.
  if (extra_us % 4 == 0) cluster_.network().SetBytesPerMs(10 + extra_us % 500);
  Later(Duration(), [this, from, to] {
    cluster_.network().SetSlow(from, to, 0);
    cluster_.network().SetBytesPerMs(0);
  });
}

// A killed process keeps what it has committed. A power failure erases some or all of the unsynced commits,
// on one machine or sometimes on several that share a power supply.
void Nemesis::Crash(bool power) {
  std::vector<size_t> victims = {AnyNode()};
  if (power && cluster_.random().Below(5) == 0) {
    for (size_t i : cluster_.members()) {
      if (i != victims[0] && cluster_.random().Below(2) == 0) victims.push_back(i);
    }
  }
  for (size_t node : victims) {
    size_t keep = SIZE_MAX;
    if (power) keep = cluster_.random().Below(3) == 0 ? cluster_.random().Below(4) : 0;
    cluster_.CrashNode(node, keep, power ? 2'000'000 : 20'000);
    Later(Duration(), [this, node] { cluster_.StartNode(node); });
  }
}

// If the node takes longer to stop, it stays down until everything heals.
void Nemesis::Restart() {
  const size_t node = AnyNode();
  cluster_.node(node).Shutdown();
  Later(Duration(), [this, node] { cluster_.StartNode(node); });
}

// As in an upgrade: the next node stops only when the last one is back at work.
void Nemesis::RestartInTurn() {
  if (cluster_.members().size() < cluster_.options().n || !cluster_.NotMet().empty()) return;
  const auto is_away = [](const auto& member) { return member.second.rank > replication::Rank::kStandby; };
  for (const size_t i : cluster_.members()) {
    SimNode& member = cluster_.node(i);
    if (!member.machine().accepts_clients() || std::ranges::any_of(member.view().roles.standings, is_away))
      return;
  }
  const size_t node = AnyNode();
  cluster_.node(node).Shutdown();
  StartWhenStopped(node);
}

void Nemesis::StartWhenStopped(size_t node) {
  Later(1'000 + cluster_.random().Below(300'000),
        [this, node] { cluster_.node(node).up() ? StartWhenStopped(node) : cluster_.StartNode(node); });
}

// Some nodes find themselves outside the zone that should coordinate, and others inside it.
void Nemesis::Standby() {
  for (const size_t i : cluster_.members()) {
    SimNode& node = cluster_.node(i);
    node.Run(0, [&node, stands_by = cluster_.random().Below(2) == 0] {
      node.control().SetZoneRules(node.view().write_zones, stands_by ? "elsewhere" : "");
    });
  }
}

void Nemesis::LoseZone() {
  const size_t zones = cluster_.options().zones, zone = AnyNode() % zones;
  const uint64_t duration_us = Duration();
  for (const size_t node : cluster_.members()) {
    if (node % zones != zone) continue;
    cluster_.CrashNode(node, 0, 2'000'000);
    Later(duration_us, [this, node] { cluster_.StartNode(node); });
  }
}

void Nemesis::Pause() {
  const size_t node = AnyNode();
  cluster_.PauseNode(node);
  Later(Duration(), [this, node] { cluster_.ResumeNode(node); });
}

void Nemesis::Skew() {
  const int64_t offset_ms = static_cast<int64_t>(cluster_.random().Below(20'000)) - 10'000;
  cluster_.node(AnyNode()).clock().SetOffset(offset_ms);
}

void Nemesis::Disk() {
  const size_t node = AnyNode();
  const bool full = cluster_.random().Below(2) == 0;
  cluster_.node(node).disk().FailWrites(full ? Status::Full("simulated full disk")
                                             : Status::IoError("simulated disk"));
  Later(Duration(), [this, node] {
    cluster_.node(node).disk().FailWrites(Status::Ok());
    cluster_.StartNode(node);
  });
}

// Stalls one machine or all of them, for long enough to prune incarnations meanwhile (IncarnationPruner waits
// five seconds).
void Nemesis::Stall() {
  std::vector<size_t> victims = {AnyNode()};
  if (cluster_.random().Below(2) == 0) victims = cluster_.Machines();
  for (const size_t node : victims) cluster_.node(node).StallSyncs(true);
  Later(8'000'000 + 4 * Duration(), [this, victims] {
    for (const size_t node : victims) cluster_.node(node).StallSyncs(false);
  });
}

// The disk keeps its reserve, but has no room for some events and merges (see DrawTightDisks).
void Nemesis::Tight() {
  const size_t victim = AnyNode();
  const uint64_t free = 16 + cluster_.random().Below(1'000);
  cluster_.node(victim).ShowDiskSpace({.total = 2 * free, .free = free});
  Later(Duration(), [this, victim] { cluster_.node(victim).EnlargeDisk(); });
}

// The minimum number of homes that are to have each acknowledged event. Below W while the cluster has fewer
// than N nodes. It counts a home that is not in service yet, so that faults also strike during a transfer.
size_t Nemesis::Copies() {
  size_t copies = cluster_.options().w;
  if (!cluster_.founded()) return std::min(copies, cluster_.options().nodes);
  for (SlotId slot : cluster_.slots()) copies = std::min(copies, cluster_.Homes(slot).size());
  return copies;
}

// Damages one row of one replica. The slot loses this copy when a command or a background task next reads the
// row. Always strikes the same node, so that the other copies remain, and does nothing if there may be only
// one copy. If `rot` is also active, which leaves each row readable on all homes but one, this fault follows
// the same rule.
void Nemesis::Corrupt() {
  if (Copies() < 2) return;
  const SlotId slot = cluster_.slots()[cluster_.random().Below(cluster_.slots().size())];
  const size_t victim = cluster_.options().seed % cluster_.options().nodes;
  const auto homes = cluster_.Homes(slot);
  if (homes.empty()) return;
  Damage(victim, slot, [&](std::string_view key) {
    return !faults_.contains("rot") || cluster_.IndexOf(homes[Hash64(key) % homes.size()]) == victim;
  });
}

// Like Corrupt(), but on any home or on all at once. Each row is damaged on one home only, so that the others
// can still read it.
void Nemesis::Rot() {
  if (Copies() < 2) return;
  const SlotId slot = cluster_.slots()[cluster_.random().Below(cluster_.slots().size())];
  const auto homes = cluster_.Homes(slot);
  if (homes.empty()) return;
  const bool all = cluster_.random().Below(3) == 0;
  const size_t chosen = cluster_.random().Below(homes.size());
  for (size_t i = 0; i < homes.size(); ++i) {
    if (!all && i != chosen) continue;
    Damage(cluster_.IndexOf(homes[i]), slot,
           [&](std::string_view key) { return Hash64(key) % homes.size() == i; });
  }
}

// Like Corrupt(), but walks pass the row without an error. Spares streams, because nothing counts the
// entries in a part of one (docs/internals/storage.md).
void Nemesis::Skip() {
  if (Copies() < 2) return;
  const SlotId slot = cluster_.slots()[cluster_.random().Below(cluster_.slots().size())];
  const auto is_counted = [](std::string_view key) {
    const auto parts = storage::SplitRowKey(key.substr(storage::kSlotPrefixBytes));
    return parts && parts->tag != storage::RowTag::kStream;
  };
  Damage(cluster_.options().seed % cluster_.options().nodes, slot, is_counted, /*silently=*/true);
}

void Nemesis::Damage(size_t victim, SlotId slot, const std::function<bool(std::string_view)>& may_be,
                     bool silently) {
  SimNode& node = cluster_.node(victim);
  if (!cluster_.IsMember(victim)) return;
  if (!node.up() || node.StoreOf(slot).HasPending()) return;
  if (!node.disk().takes_writes() || node.ShardOf(slot).failed()) return;
  const replication::SlotReplica* replica = node.ShardOf(slot).slots().Find(slot);
  if (replica == nullptr || replica->is_aside()) return;
  std::vector<std::string> keys;
  auto cursor = node.StoreOf(slot).Scan(storage::Table::kRows, storage::SlotPrefix(slot));
  for (; cursor->Valid(); cursor->Next()) {
    if (may_be(cursor->key())) keys.emplace_back(cursor->key());
  }
  cursor.reset();
  if (keys.empty()) return;
  node.StoreOf(slot).ForgetCachedRows();  // rows in memory would hide the damage
  const std::string& key = keys[cluster_.random().Below(keys.size())];
  cluster_.Note("damage", victim, slot, [&] {
    return NodeName(victim) + " slot " + std::to_string(slot) + " row " + std::to_string(Hash64(key));
  });
  silently ? node.disk().SkipInWalks(storage::Table::kRows, key)
           : node.disk().CorruptValue(storage::Table::kRows, key);
}

// A machine comes back with an older copy of its disk. Always the same machine, and only if there are other
// copies: the product survives the loss of W - 1 copies and no more.
void Nemesis::Image() {
  if (Copies() < 2) return;
  const size_t node = cluster_.options().seed % cluster_.options().nodes;
  if (!cluster_.IsMember(node)) return;
  if (image_ == nullptr || cluster_.random().Below(3) == 0) {
    // An isolated node serves with the members listed in its disk image (docs/internals/cluster.md). With
    // fewer than N members it would make fewer than N copies, so skip such images.
    SimNode& taken = cluster_.node(node);
    if (taken.up() && taken.view().members.size() >= cluster_.options().n) image_ = taken.disk().CopyImage();
    return;
  }
  cluster_.CrashNode(node, SIZE_MAX, 20'000);
  cluster_.RestoreImage(node, *image_);
  Later(Duration(), [this, node] { cluster_.StartNode(node); });
}

// Gives a node another share of the data, possibly none, so that placements move. Enough other nodes keep a
// share.
void Nemesis::Weight() {
  const size_t node = AnyNode();
  if (!cluster_.node(node).up()) return;
  for (size_t i : cluster_.members()) {
    if (!cluster_.node(i).up() || cluster_.node(i).view().founders == nullptr) return;
  }
  const bool may_rest = cluster_.Sharing(node) >= cluster_.options().n;
  const auto weight = static_cast<uint32_t>(cluster_.random().Below(3));
  cluster_.Note("weight", node, weight, [&] { return NodeName(node) + " gets " + std::to_string(weight); });
  cluster_.node(node).SetWeight(weight == 0 && !may_rest ? 1 : weight);
}

void Nemesis::Suspect() {
  const size_t node = AnyNode();
  const size_t peer = AnyOther(node);
  cluster_.node(node).Suspect(cluster_.node(peer).id(), Duration());
}

// Whether every member has learned that the cluster holds data, and who its founders were.
bool Nemesis::AllKnowOfData() {
  if (all_know_of_data_ || !cluster_.founded()) return all_know_of_data_;
  const auto& members = cluster_.members();
  all_know_of_data_ = std::all_of(members.begin(), members.end(), [this](size_t node) {
    return cluster_.node(node).up() && cluster_.node(node).view().founders != nullptr;
  });
  return all_know_of_data_;
}

void Nemesis::Join() {
  if (AllKnowOfData()) cluster_.Join();
}

void Nemesis::Leave() {
  if (AllKnowOfData()) cluster_.Leave(AnyMember());
}

// Every lost machine takes a copy with it, so a run loses fewer machines than there are copies of each event.
void Nemesis::Replace() {
  if (!AllKnowOfData() || cluster_.members().size() < 2) return;
  size_t copies = Copies();
  for (const char* lossy : {"image", "corrupt", "rot", "skip"}) {
    if (faults_.contains(lossy) && copies > 0) --copies;
  }
  if (replaced_ + 1 >= copies) return;
  if (cluster_.Replace(AnyMember(), cluster_.random().Below(3) == 0)) ++replaced_;
}

// A new node asks to join. The cluster holds data, so it must refuse. Before that, it would rightly accept
// the node.
void Nemesis::Stranger() {
  if (!cluster_.founded()) return;
  cluster_.StartStranger(AnyNode());
  Later(Duration(), [this] { cluster_.StopStranger(); });
}

}  // namespace orrery::simulation
