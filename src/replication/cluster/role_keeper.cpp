#include "replication/cluster/role_keeper.h"

#include <algorithm>
#include <string>
#include <utility>

#include "orrery/base/codec.h"
#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

// Clients wait during a round, so the first one is short. Each further one may take twice as long, because
// the network may be slow.
constexpr uint64_t kFirstRoundUs = 50'000;
constexpr int kRoundDoublingsMax = 4;
// After a failed round, clients are left in peace this many times as long, unless the node has to stop.
constexpr uint64_t kRestPerRound = 10;
// A node may hang in its round without seeming dead.
constexpr uint64_t kPauseUsMax = 1'500'000;
// A link that has come back may break again, so it has to last this long.
constexpr uint64_t kProbationUs = 5'000'000;

uint64_t RoundUs(int failed_rounds) {
  return kFirstRoundUs << std::min(failed_rounds, kRoundDoublingsMax);
}

Rank GetRank(Decoder* in) {
  const auto rank = static_cast<Rank>(in->GetU8());
  if (rank > Rank::kStopping) in->Fail();
  return rank;
}

}  // namespace

// ---- our links ----

bool RoleKeeper::DoesAPeerReach(NodeId member) const {
  return std::ranges::any_of(peers_, [&](const auto& peer) {
    return roster_.IsMember(peer.first) && roster_.IsAlive(peer.first) && !peer.second.down.contains(member);
  });
}

// Nodes notice a failure or a return one after the other. So a broken link is only assumed when all of them
// have had the time.
void RoleKeeper::WatchLinks() {
  const std::set<NodeId> down = roster_.DownMembers();
  if (std::exchange(announced_down_, down) != down && !ORRERY_MUTATION("failures-not-announced"))
    AnnounceTo(roster_.linked());
  const bool lacks_a_link =
      !roster_.is_removed() && !roster_.has_disk_failed() &&
      std::ranges::any_of(down, [this](NodeId member) { return DoesAPeerReach(member); });
  const uint64_t now_us = context_.NowUs();
  const uint64_t wait_us = is_half_linked_ ? kProbationUs : context_.options.failure_detector.silence_max_us;
  if (now_us >= links_as_judged_us_ + wait_us) is_half_linked_ = lacks_a_link;
  if (lacks_a_link == is_half_linked_) links_as_judged_us_ = now_us;
}

// ---- our own rank ----

void RoleKeeper::Start() {
  links_as_judged_us_ = context_.NowUs();
  const bool returns = roster_.members().Present().size() > 1;
  if (returns && !ORRERY_MUTATION("returning-nodes-coordinate-at-once"))
    own_ = {Rank::kReturning, Rank::kReturning};
}

Rank RoleKeeper::WantedRank() const {
  if (has_resigned_) return Rank::kStopping;
  const bool is_behind = context_.state.phase != StartPhase::kReady || context_.hooks.is_catching_up();
  if (own_.rank == Rank::kReturning && is_behind && !ORRERY_MUTATION("roles-taken-before-catching-up"))
    return Rank::kReturning;
  if (is_half_linked_ && context_.options.heeds_broken_links &&
      !ORRERY_MUTATION("half-linked-nodes-coordinate"))
    return Rank::kHalfLinked;
  // Blocking commands are not handed over, so they would wait for the room.
  if (context_.hooks.lacks_room() && !ORRERY_MUTATION("nodes-without-room-coordinate")) return Rank::kStandby;
  const std::string& preferred = context_.options.coordinator_zone;
  return preferred.empty() || preferred == context_.options.zone ? Rank::kReady : Rank::kStandby;
}

bool RoleKeeper::Tick() {
  WatchLinks();
  if (context_.NowUs() >= due_us_ && roster_.feature_level() >= kRolesLevel) {
    if (own_.is_changing()) {
      CallOffRound();
    } else if (const Rank wanted = WantedRank(); wanted != own_.rank) {
      BeginRound(wanted);
    }
  }
  return own_.is_changing() || pause_ != Pause::kNone;
}

void RoleKeeper::Resign(std::function<void()> done) {
  has_resigned_ = true;
  on_resigned_ = std::move(done);
  failed_rounds_ = 0;
  BeginRound(Rank::kStopping);
}

void RoleKeeper::BeginRound(Rank next) {
  ++round_;
  due_us_ = context_.NowUs() + RoundUs(failed_rounds_);
  SetStanding({own_.rank, next});
}

void RoleKeeper::CallOffRound() {
  ORRERY_MARK("change of coordinators called off");
  due_us_ = context_.NowUs() + (has_resigned_ ? 0 : kRestPerRound * RoundUs(failed_rounds_));
  // A longer round would not outlast long work either, and would only make more clients wait for it.
  const bool stays_short = context_.hooks.has_long_work() && !ORRERY_MUTATION("rounds-grow-behind-long-work");
  failed_rounds_ = stays_short ? 0 : failed_rounds_ + 1;
  SetStanding({own_.rank, own_.rank});
}

void RoleKeeper::SetStanding(Standing standing) {
  if (std::exchange(own_, standing) != standing) AnnounceTo(roster_.linked());
}

// ---- messages ----

void RoleKeeper::AnnounceTo(const std::set<NodeId>& peers) {
  const std::set<NodeId> down = roster_.DownMembers();
  if (down != announced_down_) announced_down_.reset();
  std::string body;
  Encoder out(&body);
  out.PutU8(static_cast<uint8_t>(own_.rank));
  out.PutU8(static_cast<uint8_t>(own_.next));
  out.PutVarint(round_);
  out.PutVarint(down.size());
  for (const NodeId node : down) out.PutU64(node.value);
  for (const NodeId peer : peers) context_.Send(peer, ControlKind::kStanding, body);
}

void RoleKeeper::OnStanding(NodeId from, std::string_view body) {
  Decoder in(body);
  const Standing standing{GetRank(&in), GetRank(&in)};
  const uint64_t round = in.GetVarint();
  std::set<NodeId> down;
  for (uint64_t left = in.GetCount(sizeof(uint64_t)); left > 0 && in.ok(); --left)
    down.insert(NodeId{in.GetU64()});
  if (!in.ok()) return;
  const bool is_new = !peers_.contains(from);
  Peer& peer = peers_[from];
  if (!is_new && down.contains(roster_.self()) && !peer.down.contains(roster_.self())) ++peer.suspicions;
  peer.standing = standing;
  peer.down = std::move(down);
  if (std::exchange(peer.round, round) != round) peer.round_until_us = context_.NowUs() + kPauseUsMax;
}

void RoleKeeper::OnPaused(NodeId from, std::string_view body) {
  Decoder in(body);
  const uint64_t round = in.GetVarint();
  const auto peer = peers_.find(from);
  if (in.ok() && peer != peers_.end()) peer->second.its_answer = round;
}

// ---- views ----

void RoleKeeper::Update(ClusterView* view) {
  for (const auto& [id, peer] : peers_) {
    if (peer.suspicions > 0) view->roles.suspicions[id] = peer.suspicions;
  }
  if (view->Supports(kRolesLevel)) {
    UpdatePause(*view);
    if (HasPaused()) AnswerRounds();
    if (own_.is_changing() && HaveAllPaused(*view)) {
      ORRERY_MARK("coordinators changed in order");
      context_.hooks.log("this node's rank as a coordinator is now: " + std::string(NameOf(own_.next)));
      failed_rounds_ = 0;
      SetStanding({own_.next, own_.next});
      UpdatePause(*view);
    }
    for (const NodeId member : view->alive) {
      if (const Standing standing = StandingOf(member); standing != Standing{})
        view->roles.standings[member] = standing;
    }
    view->roles.pause = pause_;
    view->roles.pause_id = pause_id_;
    view->roles.are_known = own_.rank != Rank::kReturning || KnowsAllRanks(*view);
  } else {
    SetStanding({});  // an older member sends its commands to the first home in any case
    rounds_.clear();
    pause_ = Pause::kNone;
  }
  if (on_resigned_ && MayStop(*view)) std::exchange(on_resigned_, nullptr)();
}

// The standing is the first thing that a link brings. Until then, the member may be one that returns.
Standing RoleKeeper::StandingOf(NodeId member) const {
  if (member == roster_.self()) return own_;
  const auto found = peers_.find(member);
  if (found == peers_.end()) return {Rank::kReturning, Rank::kReturning};
  const Peer& peer = found->second;
  const bool is_overdue = context_.NowUs() >= peer.round_until_us && !ORRERY_MUTATION("pauses-have-no-limit");
  return {peer.standing.rank, is_overdue ? peer.standing.rank : peer.standing.next};
}

// Transactions end first, on all loops, because one that has begun needs its requests to get through.
void RoleKeeper::UpdatePause(const ClusterView& view) {
  std::map<NodeId, uint64_t> rounds;
  for (const NodeId member : view.alive) {
    if (StandingOf(member).is_changing())
      rounds[member] = member == view.self ? round_ : peers_.at(member).round;
  }
  Pause pause = rounds.empty() ? Pause::kNone : std::max(pause_, Pause::kTransactions);
  if (pause_ == Pause::kTransactions && pause == pause_ && paused_loops_ == context_.options.loop_count)
    pause = Pause::kRequests;
  if (pause == pause_ && rounds == rounds_) return;
  pause_ = pause;
  rounds_ = std::move(rounds);
  ++pause_id_;
  paused_loops_ = 0;
}

void RoleKeeper::AnswerRounds() {
  for (const auto& [member, round] : rounds_) {
    if (member == roster_.self() || std::exchange(peers_.at(member).our_answer, round) == round) continue;
    std::string body;
    Encoder(&body).PutVarint(round);
    context_.Send(member, ControlKind::kPaused, body);
  }
}

bool RoleKeeper::HaveAllPaused(const ClusterView& view) const {
  const auto has_answered = [&](NodeId member) {
    const auto peer = peers_.find(member);
    return member == view.self || (peer != peers_.end() && peer->second.its_answer == round_);
  };
  return HasPaused() &&
         (std::ranges::all_of(view.alive, has_answered) || ORRERY_MUTATION("rank-changed-before-all-pause"));
}

// A member whose link is not up yet may be coordinating, unless the others do not reach it either.
bool RoleKeeper::KnowsAllRanks(const ClusterView& view) const {
  return std::ranges::all_of(view.members, [&](const membership::Member& member) {
    if (view.IsAlive(member.id)) return member.id == view.self || peers_.contains(member.id);
    return std::ranges::any_of(peers_,
                               [&](const auto& peer) { return peer.second.down.contains(member.id); });
  });
}

bool RoleKeeper::MayStop(const ClusterView& view) const {
  const bool coordinates =
      view.WhyNothingIsServed() == nullptr && !view.awaits_meeting && !roster_.has_disk_failed();
  const bool has_heirs = view.alive.size() > 1 && view.Supports(kRolesLevel);
  return own_.rank == Rank::kStopping || !coordinates || !has_heirs;
}

}  // namespace orrery::replication
