#include "replication/cluster/node_admission.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

using membership::Member;
using membership::MembershipMap;
using membership::MemberState;

namespace {

// How long a new node waits for a member map before it introduces itself anyway.
constexpr uint64_t kAnswerPatienceUs = 1'000'000;
// How long a starting node waits for another member, or for its seeds if it knows no member.
constexpr uint64_t kComparePatienceUs = 1'000'000;
constexpr uint64_t kSeedPatienceUs = 3'000'000;
constexpr uint64_t kCatalogPatienceUs = 5'000'000;
// How much longer it holds commands if all founders are here, but have not finished their introductions.
constexpr uint64_t kFoundingPatienceUs = 2 * kAnswerPatienceUs;

}  // namespace

NodeAdmission::NodeAdmission(ControlContext* context, Roster* roster, CatalogReplica* catalog,
                             const SeedBook* seeds)
    : context_(*context),
      state_(context->state),
      roster_(*roster),
      catalog_(*catalog),
      seeds_(*seeds),
      founding_(context, roster, seeds),
      split_watch_(context, roster) {}

void NodeAdmission::Start() {
  const ClusterOptions& options = context_.options;
  const bool is_alone = roster_.members().size() == 1;
  const bool has_data = context_.hooks.has_data();
  const bool joins_others = options.awaits_meeting || options.has_seeds();
  const bool belongs = has_data || !(is_alone || roster_.stored().awaits_meeting);
  if (!belongs && joins_others && !ORRERY_MUTATION("newcomers-serve-alone")) {
    state_.phase = StartPhase::kJoining;
    state_.identity = NodeIdentity::kNewcomer;
  }
  if (is_alone && !has_data) state_.identity = NodeIdentity::kUnintroduced;
  const bool expects_no_peers = roster_.stored().is_first_incarnation && !options.has_seeds();
  if (expects_no_peers || ORRERY_MUTATION("served-without-comparing")) state_.EndComparing();
  const bool needs_seeds = options.has_seeds() && (is_alone || state_.awaits_meeting());
  compare_until_us_ = context_.NowUs() + (needs_seeds ? kSeedPatienceUs : kComparePatienceUs);
}

void NodeAdmission::Tick(uint64_t now_us) {
  const bool has_waited_enough = state_.is_comparing() && now_us >= compare_until_us_;
  // Admit the nodes that wait for us before we serve clients: the first write may lock them out.
  const bool is_answer_late = has_waited_enough || now_us > asked_us_ + kAnswerPatienceUs;
  if (state_.is_unintroduced() && asked_us_ != 0 && is_answer_late) IntroduceUnanswered();
  TryFounding();
  const bool founds_soon =
      state_.awaits_meeting() && now_us < compare_until_us_ + kFoundingPatienceUs && founding_.IsGathered();
  if (has_waited_enough && !founds_soon) EndComparing();
  ExplainWaiting(now_us);
}

void NodeAdmission::ExplainWaiting(uint64_t now_us) {
  if (state_.phase != StartPhase::kUnadmitted || !context_.options.has_seeds()) return;
  const std::string why = founding_.WhyNot();
  const bool has_changed = std::exchange(why_not_founded_, why) != why;
  if (has_changed) context_.publish_view();
  if (!has_changed && now_us < explain_at_us_) return;
  explain_at_us_ = now_us + kWarningIntervalUs;
  context_.hooks.warn("no member has taken this node in yet, so it serves nothing" +
                      (why.empty()
                           ? "; if it is to found a new cluster, its own address belongs among its seeds"
                           : ". " + why));
}

void NodeAdmission::Describe(ClusterView* view) const {
  view->foreign_nodes = split_watch_.Foreigners();
  if (state_.phase != StartPhase::kUnadmitted) return;
  if (const std::string why = founding_.WhyNot(); !why.empty()) {
    view->why_not_founded = std::string(kAwaitsMeetingText) + ". " + why;
  }
}

void NodeAdmission::AskAgain() {
  std::set<NodeId> asked;
  if (state_.needs_members() || roster_.is_removed()) {
    for (NodeId peer : roster_.LinkedMembers()) asked.insert(peer);
  }
  for (const auto& [peer, introduction] : deferred_) asked.insert(peer);
  for (NodeId peer : asked) context_.Send(peer, ControlKind::kAskMembers);
  if (state_.awaits_meeting()) founding_.RepeatVote();
  split_watch_.AskAgain();
}

void NodeAdmission::OnPeerUp(NodeId peer) {
  founding_.OnPeerUp(peer);
  if (state_.is_unintroduced()) {
    if (asked_us_ == 0) asked_us_ = context_.NowUs();
    return context_.Send(peer, ControlKind::kAskMembers);
  }
  if (state_.needs_members()) context_.Send(peer, ControlKind::kAskMembers);
  SendIntroduction(peer);
}

void NodeAdmission::OnPeerDown(NodeId peer) {
  claims_.erase(peer);
  deferred_.erase(peer);
  founding_.OnPeerDown(peer);
  split_watch_.OnPeerDown(peer);
}

void NodeAdmission::SendIntroduction(NodeId to) {
  std::string body;
  Encoder out(&body);
  membership::EncodeMember(roster_.own(), &out);
  if (!roster_.own().has_data && roster_.ClusterHasData()) out.PutU8(kOthersHaveData);
  context_.Send(to, ControlKind::kIntroduction, body);
}

// A node that finds itself in our map starts to serve. So the map leaves only after the commit, and after the
// digest that tells the node whether it must fetch the catalog first.
void NodeAdmission::SendMembers(NodeId to) {
  catalog_.Announce(to);
  std::string bytes = ControlMessage(ControlKind::kMembers);
  Encoder out(&bytes);
  roster_.members().Encode(&out);
  const SenderState sender_state = OwnSenderState();
  if (sender_state != SenderState::kServes) out.PutU8(static_cast<uint8_t>(sender_state));
  context_.hooks.send_committed(to, std::move(bytes));
}

// ---- joining ----

SenderState NodeAdmission::OwnSenderState() const {
  if (state_.awaits_meeting() || roster_.is_removed()) return SenderState::kAwaitsMeeting;
  return state_.phase == StartPhase::kReady ? SenderState::kServes : SenderState::kStarts;
}

// Whether we believe this node when it says that we are a member, and who the others are.
bool NodeAdmission::Trusts(NodeId from, SenderState sender_state) const {
  if (sender_state == SenderState::kServes || IsMet(from)) return true;
  return sender_state == SenderState::kStarts && !state_.awaits_meeting();
}

// Whether CLUSTER MEET has named the peer, by the address that it announces or the one that we dialed.
bool NodeAdmission::IsMet(NodeId peer) const {
  const Member* member = roster_.members().Find(peer);
  if (member != nullptr && met_.contains({member->host, member->peer_port})) return true;
  return std::any_of(met_.begin(), met_.end(),
                     [&](const PeerEndpoint& address) { return seeds_.NodeAt(address) == peer; });
}

void NodeAdmission::OnMembers(NodeId from, const MembershipMap& known, SenderState sender_state) {
  AdoptFounders(known);
  JudgeClaim(from, known);
  founding_.OnMembers(from, known, sender_state);
  split_watch_.OnMembers(from, known, sender_state);
  if (state_.is_unintroduced()) {
    // Another newcomer cannot tell us whether our disk is old. Ignore it while a better answer may come.
    const bool is_useful =
        sender_state != SenderState::kAwaitsMeeting || IsMet(from) || !state_.is_comparing();
    if (is_useful) OnFirstAnswer(known, Trusts(from, sender_state));
    return;
  }
  if (roster_.members().Founders() != nullptr && (!state_.is_comparing() || state_.is_newcomer()))
    JudgeDeferred();
  if (state_.needs_members() && Trusts(from, sender_state) && MayCompare(from, known)) Compare(known);
}

// A newcomer must know the founders before it becomes a member. Otherwise it would assume that it owns slots.
void NodeAdmission::AdoptFounders(const MembershipMap& known) {
  const auto* founders = known.Founders();
  if (founders == nullptr || context_.hooks.has_data()) return;
  if (roster_.members().Founders() == nullptr) {
    Member own = roster_.own();
    own.founders = *founders;
    roster_.UpdateOwnEntry(std::move(own));
    if (!state_.is_unintroduced()) roster_.Apply();
  }
  if (roster_.own().founders != *founders) return;
  for (const auto& [id, member] : known.entries()) joining_.insert(id);
}

// The first answer only settles our tokens. It admits us only if we were a member before.
void NodeAdmission::OnFirstAnswer(const MembershipMap& known, bool is_trusted) {
  const bool was_member =
      known.Find(roster_.self()) != nullptr && !ORRERY_MUTATION("forgotten-members-choose-new-tokens");
  was_member ? ResumeMembership(known) : ChooseTokens(known);
  IntroduceToAll();
  if (was_member && is_trusted) FinishJoining();
}

void NodeAdmission::ChooseTokens(const MembershipMap& known) {
  Member own = roster_.own();
  own.token_seed = context_.hooks.choose_token_seed(RingMembersOf(known), RingMemberOf(own),
                                                    context_.options.replication_factor);
  if (own == roster_.own()) return;
  roster_.UpdateOwnEntry(std::move(own));
  roster_.Apply();
}

// Our disk is old. Take over the members and our own tokens as the others know them.
void NodeAdmission::ResumeMembership(const MembershipMap& known) {
  ORRERY_MARK("member that has forgotten the cluster");
  const Member before = roster_.own();
  roster_.Merge(known);
  Member own = *known.Find(roster_.self());
  if (own.state != MemberState::kRemoved) {
    roster_.DescribeProcess(&own);
    own.has_data = before.has_data;
    own.version = std::max(own.version, before.version);
    roster_.UpdateOwnEntry(std::move(own));
  }
  roster_.Apply();
}

// No member has answered. The newcomers that have introduced themselves are the best guess at the ring.
void NodeAdmission::IntroduceUnanswered() {
  MembershipMap newcomers;
  for (const auto& [peer, introduction] : deferred_) {
    Decoder in(introduction);
    const Member member = membership::DecodeMember(&in);
    if (in.done() && member.id == peer && founding_.IsNewcomer(peer)) newcomers.Merge(member);
  }
  if (newcomers.size() > 0) ChooseTokens(newcomers);
  IntroduceToAll();
}

// Founders introduce themselves in the order of their ids, so that each can fit its tokens to those before.
bool NodeAdmission::IsOurTurnToIntroduce() const {
  return std::all_of(roster_.linked().begin(), roster_.linked().end(), [this](NodeId peer) {
    return founding_.IsNewcomer(peer) && (roster_.self() < peer || deferred_.contains(peer));
  });
}

void NodeAdmission::IntroduceToAll() {
  state_.identity = roster_.members().size() == 1 ? NodeIdentity::kNewcomer : NodeIdentity::kEstablished;
  for (NodeId peer : roster_.linked()) SendIntroduction(peer);
  JudgeDeferred();
}

// We compare maps with members. A newcomer also accepts any unknown node that lists it. If slots can move, so
// does a node that is listed with an earlier incarnation. If they cannot, the sender may be a stranger that
// we once refused. A disk that knows none of the current members then has no data, and simply joins again.
bool NodeAdmission::MayCompare(NodeId from, const MembershipMap& known) const {
  const Member* own = known.Find(roster_.self());
  if (own == nullptr) return false;
  if (roster_.IsMember(from)) return true;
  if (state_.is_newcomer()) return !roster_.Knows(from);
  return context_.options.transfer && own->incarnation < roster_.stored().incarnation;
}

void NodeAdmission::Compare(const MembershipMap& known) {
  // The versions may even be equal, if we lost an entry of our own in a crash.
  if (membership::Supersedes(*known.Find(roster_.self()), roster_.own())) {
    ResumeMembership(known);
  } else if (roster_.Merge(known)) {
    roster_.Apply();
  }
  FinishJoining();
}

void NodeAdmission::EndComparing() {
  if (!state_.EndComparing()) return;
  context_.publish_view();
  if (!state_.is_unintroduced()) JudgeDeferred();
}

// The order matters: passing through kUnadmitted would refuse the commands that we hold.
void NodeAdmission::FinishJoining() {
  const bool has_joined = state_.Admit();
  EndComparing();
  if (has_joined) AnnounceJoined();
}

// Unless all seeds are here, members first get time to find us. They dial their own seeds once a second.
void NodeAdmission::TryFounding() {
  if (!state_.awaits_meeting() || state_.reset != ResetPhase::kNone) return;
  founding_.UpdateVote();
  if (!founding_.IsGathered()) return;
  const bool is_early = context_.NowUs() < compare_until_us_ && !ORRERY_MUTATION("founded-without-patience");
  if (is_early && !founding_.IsComplete()) return;
  if (state_.is_unintroduced() && !roster_.linked().empty() && IsOurTurnToIntroduce()) IntroduceUnanswered();
  if (!founding_.MayFound()) return;
  context_.hooks.log("founding a new cluster; members: " + std::to_string(roster_.members().size()));
  FinishJoining();
}

// Other newcomers may be waiting for us.
void NodeAdmission::AnnounceJoined() {
  roster_.Save();
  context_.publish_view();
  for (NodeId peer : roster_.linked()) SendMembers(peer);
}

void NodeAdmission::CheckCatalog() {
  if (state_.phase != StartPhase::kFetchingCatalog) return;
  if (catalog_.is_fetching() && !ORRERY_MUTATION("served-without-the-catalog")) {
    if (fetch_until_us_ == 0) fetch_until_us_ = context_.NowUs() + kCatalogPatienceUs;
    if (context_.NowUs() < fetch_until_us_) return;
    context_.hooks.log("the catalog has not arrived in time; serving with the stored one for now");
  }
  state_.phase = StartPhase::kReady;
  if (fetch_until_us_ == 0) return;
  // Newcomers did not trust our answers while we were fetching.
  for (NodeId peer : roster_.linked()) SendMembers(peer);
}

// ---- admitting others ----

void NodeAdmission::OnIntroduction(NodeId from, std::string_view bytes) {
  if (state_.is_unintroduced()) {
    deferred_[from] = bytes;
    return;
  }
  Decoder in(bytes);
  const Member member = membership::DecodeMember(&in);
  const bool others_have_data = !in.done();
  if (others_have_data && in.GetU8() != kOthersHaveData) in.Fail();
  if (!in.done() || member.id != from) return;
  const bool is_unknown = !roster_.Knows(from);
  if (is_unknown && state_.is_comparing() && !state_.is_newcomer()) {
    // It may be a member that our old disk does not know.
    ORRERY_MARK("somebody unknown waits until the members are compared");
    deferred_[from] = bytes;
    return;
  }
  // Different founders suggest another cluster with data.
  const auto* founders = roster_.members().Founders();
  const bool founders_differ =
      !member.founders.empty() && (founders == nullptr || *founders != member.founders);
  Judge(member, member.has_data || others_have_data || (is_unknown && founders_differ), bytes);
}

void NodeAdmission::JudgeDeferred() {
  for (const auto& [from, bytes] : std::exchange(deferred_, {})) OnIntroduction(from, bytes);
}

// brings_data: the node has data, or other members of its cluster do.
void NodeAdmission::Judge(const Member& member, bool brings_data, std::string_view introduction) {
  const bool is_stranger_with_data = brings_data && !roster_.Knows(member.id);
  if (const std::string why = WhyNotAdmitted(member, brings_data); !why.empty()) {
    if (!is_stranger_with_data || !context_.options.transfer) return Refuse(member, why);
    claims_[member.id] = member;
  } else if (is_stranger_with_data && roster_.members().Founders() == nullptr) {
    // We are joining its cluster, and must first learn who owns the slots there.
    deferred_[member.id] = introduction;
  } else {
    return Admit(member);
  }
  context_.Send(member.id, ControlKind::kAskMembers);
}

// An unknown node with data may still be one of ours: the member that admitted it may have been lost before
// it told the others, or may have had an old disk. A node in both maps proves this, because no node is a
// member of two clusters.
void NodeAdmission::JudgeClaim(NodeId from, const MembershipMap& known) {
  const auto claim = claims_.extract(from);
  if (claim.empty()) return;
  const Member& member = claim.mapped();
  const std::string why = WhyNotAdmitted(member, true);
  if (why.empty()) return Admit(member);
  const bool is_ours = roster_.KnowsAnyOf(known);
  if (roster_.Knows(from) || !is_ours || ORRERY_MUTATION("forgotten-members-refused"))
    return Refuse(member, why);
  if (member.has_data) {
    ORRERY_MARK("member that all others had forgotten");
    context_.hooks.log("node " + from.ToHex() + " belongs to this cluster, which had forgotten it");
  }
  Admit(member);
}

std::string NodeAdmission::WhyNotAdmitted(const Member& member, bool brings_data) const {
  if (roster_.IsMember(member.id)) return "";
  if (roster_.Knows(member.id)) return "this node was removed from the cluster";
  const bool slots_move = context_.options.transfer;
  const bool we_join = slots_move && (!roster_.ClusterHasData() || joining_.contains(member.id));
  if (brings_data && !we_join) {
    return member.has_data ? "a node that holds data cannot join; start it with an empty directory"
                           : "it is a member of another cluster that holds data";
  }
  if (!brings_data && roster_.ClusterHasData() && !member.Supports(roster_.feature_level()))
    return "it runs an earlier release than all members, and could not read their data";
  if (!roster_.ClusterHasData() || slots_move || ORRERY_MUTATION("strangers-admitted")) return "";
  return "the cluster holds data and has slot-transfer no: its members must all join before the first write";
}

void NodeAdmission::Admit(const Member& member) {
  const bool is_unknown = !roster_.Knows(member.id);
  if (!roster_.Merge(member)) return;
  if (is_unknown) roster_.detector().OnConnected(member.id, context_.NowUs());
  roster_.Apply();
  // The node waits until it finds itself in our map.
  if (is_unknown) SendMembers(member.id);
  roster_.Spread();
}

void NodeAdmission::Refuse(const Member& member, const std::string& why) {
  const std::string line = "node " + member.id.ToHex() + " may not join: " + why;
  NoteRefusal(line, line);
  context_.Send(member.id, ControlKind::kRefusal, why);
  split_watch_.OnRefusal(member.id);
  // A node that was removed while it was away learns this from our map.
  if (roster_.Knows(member.id)) SendMembers(member.id);
}

void NodeAdmission::OnRefusal(NodeId from, const std::string& why) {
  NoteRefusal(why, "node " + from.ToHex() + " refused us: " + why);
  split_watch_.OnRefusal(from);
}

// Logs a repeated reason only once.
void NodeAdmission::NoteRefusal(const std::string& why, const std::string& line) {
  if (std::exchange(last_refusal_, why) != why) context_.hooks.log(line);
}

}  // namespace orrery::replication
