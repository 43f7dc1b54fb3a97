#include "replication/coordinator/router.h"

#include <algorithm>
#include <utility>

#include "orrery/base/hash.h"
#include "orrery/base/marks.h"
#include "replication/protocol/step.h"

namespace orrery::replication {
namespace {

// Two nodes with different views may each take the other for the coordinator. After this many hops, the
// receiver runs the request itself. Concurrent coordinators are safe.
constexpr uint8_t kHopsMax = 2;
// The entry node gives a coordinator time to report that the outcome is unknown before it says so itself.
constexpr uint64_t kGraceUs = 500'000;
// A receiver may underestimate a request's age by this much, because it does not know the link's latency.
constexpr uint64_t kAgeErrorMs = 250;
// An entry node whose clock is further from ours must not decide when our keys expire.
constexpr uint64_t kInstantSkewMsMax = 5000;
// A large reply may overrun its deadline by kReplyUsMax, as long as its parts arrive at most kPartsApartUs
// apart. The sender may be busy with a large value between two parts.
constexpr uint64_t kReplyUsMax = 60'000'000;
constexpr uint64_t kPartsApartUs = 5'000'000;

bool HasSkewedInstant(const ShardContext& context, const Request& request) {
  if (request.instant.ms == 0 || ORRERY_MUTATION("skewed-instants-trusted")) return false;
  const uint64_t theirs_ms = request.instant.entry_clock_ms + context.AgeMs(request);
  const uint64_t ours_ms = context.clock->WallMs();
  return runtime::Distance(theirs_ms, ours_ms) > kInstantSkewMsMax;
}

}  // namespace

Router::Router(ShardContext* context, Coordinator* coordinator)
    : context_(*context),
      coordinator_(*coordinator),
      sent_(context->options.loop_index, Hash64({}, context->self.incarnation)),
      held_replies_(context),
      started_until_us_(context->clock->MonotonicUs() + context->options.start_grace_us),
      was_alone_(context->view->members.size() == 1),
      compare_until_us_(started_until_us_) {
  coordinator_.SetHandOver(std::bind_front(&Router::HandOver, this));
}

// Uses up the request's hops, so that the peer does not forward it.
void Router::HandOver(NodeId peer, PendingPtr pending, uint64_t deadline_us) {
  pending->hops = kHopsMax - 1;
  Forward(peer, {.pending = std::move(pending), .handed_over = true, .deadline_us = deadline_us + kGraceUs});
}

void Router::SetOrderAndDeadline(RoutedRequest* sent, uint64_t now_us) {
  if (sent->order == 0) sent->order = ++last_order_;
  if (sent->deadline_us == 0) sent->deadline_us = context_.DeadlineUs(sent->request(), now_us) + kGraceUs;
}

// Only the loop that owns a slot can use our copy of it, as the second copy of a write or a read.
void Router::Route(PendingPtr pending) {
  const SlotId slot = pending->request.slot;
  if (pending->request.is_guess) return RouteGuess(std::move(pending));
  if (!context_.options.Owns(slot))
    return context_.messenger->PostRequest(context_.options.LoopOf(slot), std::move(pending));
  const bool is_steady = IsSteady();
  const bool is_ours = is_steady && first_home_slots_.Contains(slot);
  if (is_steady && !is_ours && home_reads_.TryAdd(&pending)) return;
  if (!ORRERY_MUTATION("writes-overtake-home-reads")) home_reads_.ForwardWaiting(slot);
  // The coordinator refuses a request that is too old, so the short way need not read the clock.
  is_ours ? RunHere(std::move(pending)) : Dispatch({std::move(pending)});
}

// A slot that misses one guess gets no more. So guesses go on even while real steps wait.
void Router::RouteGuess(PendingPtr guess) {
  if (disk_error_ || (ORRERY_MUTATION("guesses-need-a-steady-node") && !IsSteady()))
    return End({std::move(guess)}, {Outcome::kNotHere, ""});
  coordinator_.guesser().Submit(std::move(guess));
}

bool Router::IsSteady() const {
  return !disk_error_ && !just_started_ && held_slots_.empty() && starting_.empty() &&
         paused_slots_.empty() && !MustCompare() && context_.view->WhyNothingIsServed() == nullptr;
}

void Router::RunHere(PendingPtr pending) {
  pending->may_hand_over = pending->hops < kHopsMax;
  coordinator_.Submit(std::move(pending));
}

// Defers the callback. It may submit another request, and it must not run inside Submit.
void Router::End(RoutedRequest&& sent, Response response) {
  sent.pending->response = std::move(response);
  ended_.push_back(std::move(sent.pending));
}

void Router::GiveBack(RoutedRequest&& sent) {
  Response response = context_.GiveBack(sent.request());
  End(std::move(sent), std::move(response));
}

void Router::DeliverEnded() {
  for (PendingQueue ended = ended_.TakeAll(); !ended.empty();) Deliver(ended.pop_front());
}

void Router::Fail(const std::string& why) {
  disk_error_ = why;
  home_reads_.ForwardAll();
  for (PendingQueue reads = home_reads_.TakeAnswered(); !reads.empty();)
    End({reads.pop_front()}, {Outcome::kDiskError, why});
  for (std::vector<RoutedRequest>* waiting : {&starting_, &waiting_}) {
    for (RoutedRequest& sent : std::exchange(*waiting, {})) End(std::move(sent), {Outcome::kDiskError, why});
  }
  held_slots_.clear();
  for (RoutedRequest& sent : TakeSentIf([](const RoutedRequest&) { return true; })) {
    const bool wrote = sent.request().traits.writes;
    End(std::move(sent), wrote ? Response{Outcome::kUnknown, ""} : Response{Outcome::kDiskError, why});
  }
  reply_search_.GiveUpAll();
  DeliverEnded();
}

void Router::SetLinksAfterFailure(std::set<NodeId> peers) {
  links_after_failure_ = std::move(peers);
  OnReachChanged();
}

bool Router::Reaches(NodeId peer) const {
  if (!disk_error_) return context_.InReach(peer);
  return links_after_failure_.contains(peer) && context_.view->IsAlive(peer);
}

// Our placements may be out of date, but the receiver then relays the request. A client that caches the reply
// is refused, because no coordinator sends invalidations to a node that counts as down.
void Router::DispatchAfterFailure(RoutedRequest&& sent) {
  const Request& request = sent.request();
  const auto homes = context_.Homes(request.slot);
  const auto home = std::ranges::find_if(homes, [this](NodeId node) { return Reaches(node); });
  if (home == homes.end() || request.traits.writes || request.tracker.client != 0 ||
      context_.view->WhyNothingIsServed() != nullptr) {
    return End(std::move(sent), {Outcome::kDiskError, *disk_error_});
  }
  Forward(*home, std::move(sent));
}

// Whether the request lacks a quorum or a home only because this node has just started or joined.
bool Router::LacksLinks(const Request& request) const {
  if (!just_started_ || context_.clock->MonotonicUs() >= started_until_us_) return false;
  if (!context_.view->roles.are_known && !ORRERY_MUTATION("routed-without-knowing-the-ranks")) return true;
  const size_t needed = std::max(request.traits.writes ? context_.W(request.slot, request.write_quorum) : 0,
                                 request.traits.reads ? context_.R(request.slot, request.read_quorum) : 0);
  const bool returns = context_.view->roles.RankOf(context_.self.node) == Rank::kReturning;
  bool has_home = false;
  bool may_have = false;
  for (const NodeId home : context_.Homes(request.slot)) {
    // It may be the coordinator, and only this loop's link is late.
    if (returns && context_.view->IsAlive(home) && !context_.InReach(home)) return true;
    has_home |= context_.InReach(home);
    // A newcomer may not have heard of the home yet, so only a known removal rules it out.
    may_have |= home && !context_.view->removed.contains(home);
  }
  const Participants participants = ChooseParticipants(context_, request.slot, {});
  return (may_have && !has_home) || participants.count() < needed ||
         (request.traits.writes && !SpansWriteZones(context_, participants));
}

// If so, the slot's later requests wait as well. A forwarded request that is not for us comes from a node
// that already knows of the change.
bool Router::AwaitsNewCoordinator(const RoutedRequest& sent) {
  const Request& request = sent.request();
  const SlotId slot = request.slot;
  if (request.sent_ms != 0) {
    if (sent.pending->hops >= kHopsMax || !MayChangeCoordinator(context_, slot) ||
        CoordinatorInReach(context_, slot) == context_.self.node) {
      return false;
    }
    held_slots_.insert(slot);
    return true;
  }
  if (request.step && request.step->kind == Step::Kind::kRelease) return false;  // the old one has the hold
  const bool waits = paused_slots_.contains(slot) ||
                     (context_.view->roles.pause == Pause::kRequests && MayChangeCoordinator(context_, slot));
  if (!waits || ORRERY_MUTATION("requests-not-paused")) return false;
  paused_slots_.insert(slot);
  return true;
}

// A blocked request changes nothing, and its coordinator sends it back after the change.
bool Router::AwaitsOldCoordinator() const {
  return sent_.AnyOf([this](const RoutedRequest& sent) {
    return !sent.request().traits.blocks && MayChangeCoordinator(context_, sent.request().slot);
  });
}

bool Router::MustCompare() const {
  if (!context_.view->is_compared) return true;
  if (context_.placements_compared || context_.view->members.size() == 1) return false;
  return context_.clock->MonotonicUs() < compare_until_us_ && !ORRERY_MUTATION("served-without-comparing");
}

void Router::DispatchStarting() {
  if (starting_.empty()) return;
  const uint64_t now_us = context_.clock->MonotonicUs();
  for (RoutedRequest& sent : std::exchange(starting_, {})) {
    if (!IsOverdue(sent, now_us)) {
      Dispatch(std::move(sent));
    } else {
      End(std::move(sent), {Outcome::kClusterDown, "this node has not heard from the other members yet"});
    }
  }
}

void Router::Dispatch(RoutedRequest&& sent) {
  if (disk_error_) return DispatchAfterFailure(std::move(sent));
  // A leaving node refuses new commands earlier, so a local request belongs to a command in progress.
  const bool has_begun = sent.request().sent_ms == 0 && !context_.view->is_removed &&
                         context_.view->redirects == Redirects::kAll;
  if (const char* why = has_begun ? nullptr : context_.view->WhyNothingIsServed()) {
    // The sender's view is out of date. Let it retry, so that its client sees no error.
    if (sent.request().sent_ms != 0) return GiveBack(std::move(sent));
    return End(std::move(sent), {Outcome::kClusterDown, why});
  }
  if (!held_slots_.empty() && held_slots_.contains(sent.request().slot)) {
    ORRERY_MARK("request waited behind a write whose coordinator was lost");
    SetOrderAndDeadline(&sent, context_.clock->MonotonicUs());
    waiting_.push_back(std::move(sent));
    return;
  }
  if (!starting_.empty() || MustCompare() || LacksLinks(sent.request())) {
    ORRERY_MARK("request waited for the links of a node that has just started");
    SetOrderAndDeadline(&sent, context_.clock->MonotonicUs());
    starting_.push_back(std::move(sent));
    return;
  }
  if (context_.MustGiveBack(sent.request())) {
    ORRERY_MARK("forwarded request given back instead of passed on");
    return GiveBack(std::move(sent));
  }
  if (context_.view->roles.pause != Pause::kNone && AwaitsNewCoordinator(sent)) {
    ORRERY_MARK("request waited for a change of coordinators");
    SetOrderAndDeadline(&sent, context_.clock->MonotonicUs());
    waiting_.push_back(std::move(sent));
    return;
  }
  const SlotId slot = sent.request().slot;
  const NodeId node =
      sent.pending->hops >= kHopsMax ? context_.self.node : CoordinatorInReach(context_, slot);
  if (node && node != context_.self.node) return Forward(node, std::move(sent));
  RunHere(std::move(sent.pending));
}

void Router::Forward(NodeId peer, RoutedRequest&& sent) {
  Request& request = sent.request();
  const size_t bytes = RequestBytes(request);
  if (bytes > context_.options.request_bytes_max) {
    ORRERY_MARK("request too large to be forwarded");
    return End(std::move(sent), RequestTooLarge(context_.options.request_bytes_max));
  }
  if (request.instant.ms != 0 && request.sent_ms == 0)
    request.instant.entry_clock_ms = context_.clock->WallMs();
  if (!context_.view->Supports(kRequestContextLevel)) {
    request.instant = {};
    request.databases = request.reply_share = 0;
    request.no_touch = false;
  }
  const uint64_t id = sent_.NextId();
  ++context_.stats.forwarded;
  sent.peer = peer;
  sent.request_id = id;
  sent.sent_us = context_.clock->MonotonicUs();
  SetOrderAndDeadline(&sent, sent.sent_us);
  const uint64_t resumes_after = got_back_.Take(peer, request.slot);
  // The message borrows the request, which avoids a copy.
  Message message(std::in_place_type<ForwardMessage>, id, static_cast<uint8_t>(sent.pending->hops + 1),
                  context_.AgeMs(request), CountFor(peer, sent), std::move(request), resumes_after);
  context_.work.Add(bytes);
  context_.outbox->Send(peer, message);
  request = std::move(std::get<ForwardMessage>(message).request);
  sent.takes_lane = context_.outbox->PlaceInLane(peer, request.slot) != 0;
  WatchDeadline(sent, sent.sent_us);
  sent_.Add(std::move(sent));
}

// The change count that we would report to the peer's probe. 0 if we would not answer, or could not apply the
// request's event right away, as during a merge.
uint64_t Router::CountFor(NodeId peer, const RoutedRequest& sent) const {
  const SlotId slot = sent.request().slot;
  if (sent.handed_over || disk_error_ || !context_.InService(slot)) return 0;
  return coordinator_.TakesEvents(slot) ? context_.remote_changes->CountOf(peer) : 0;
}

void Router::OnForward(NodeId from, ForwardMessage&& message) {
  const uint64_t id = message.request_id;
  if (message.hops > 1) ++context_.stats.relayed;
  const SlotId slot = message.request.slot;
  if (message.resumes_after != 0) context_.given_back.Settle(from, slot, message.resumes_after);
  message.request.entry = from;
  message.request.entry_request_id = id;
  message.request.entry_count = message.count;
  if (HasSkewedInstant(context_, message.request)) message.request.instant = {};
  PendingPtr pending = MakePending(std::move(message.request), [this, from, id, slot](Response&& response) {
    // The sender mistook us for the coordinator. Update its placements before it retries.
    if (response.outcome == Outcome::kNotHere) context_.TellPlacements(from, slot);
    const uint64_t after = response.after;
    Answer(from, slot, {id, std::move(response), {context_.self, after}});
  });
  pending->hops = message.hops;
  Route(std::move(pending));
}

// A peer with more loops may send a request before this loop's link to it is up.
void Router::Answer(NodeId to, SlotId slot, ForwardReplyMessage&& message) {
  if (message.response.reply.size() > context_.options.reply_bytes_max) {
    ORRERY_MARK("reply too large to be passed on");
    message.response = ReplyTooLarge(context_.options.reply_bytes_max);
  }
  if (context_.linked.contains(to)) return context_.outbox->SendReply(to, slot, std::move(message));
  ORRERY_MARK("answer waited for a link to who asked");
  unsent_.push_back(
      {to, slot, std::move(message), context_.clock->MonotonicUs() + context_.options.start_grace_us});
}

void Router::SendAnswers() {
  if (unsent_.empty()) return;
  const uint64_t now_us = context_.clock->MonotonicUs();
  std::erase_if(unsent_, [&](const Unsent& unsent) {
    const bool linked = context_.linked.contains(unsent.to);
    if (linked) context_.outbox->SendReply(unsent.to, unsent.slot, ForwardReplyMessage(unsent.message));
    return linked || now_us >= unsent.until_us;
  });
}

void Router::OnForwardReply(NodeId from, ForwardReplyMessage&& message) {
  RoutedRequest* const found = sent_.Find(message.request_id);
  if (found == nullptr || found->peer != from) return;
  if (message.after.counter != 0) {
    return held_replies_.Add(found->request().slot, message.request_id, from, message.after,
                             std::move(message.response));
  }
  RoutedRequest sent = sent_.Take(found);
  if (message.response.outcome == Outcome::kNotHere) {
    if (context_.view->Supports(kOrderedRetriesLevel))
      got_back_.Note(from, sent.request().slot, message.request_id, context_.PatientNowUs());
    if (!sent.handed_over) return TryAgain(std::move(sent));
  }
  Deliver(std::move(sent.pending), std::move(message.response));
}

void Router::Release(uint64_t request_id, Response response) {
  RoutedRequest* const found = sent_.Find(request_id);
  if (found == nullptr) return;
  RoutedRequest sent = sent_.Take(found);
  Deliver(std::move(sent.pending), std::move(response));
}

void Router::OnCommitTell(const CommitTellMessage& tell) {
  held_replies_.OnCommitTell(tell, release_);
}

void Router::AfterCommit(const std::vector<SlotId>& changed) {
  held_replies_.AfterCommit(changed, release_);
  reply_search_.AfterCommit();
  for (PendingQueue reads = home_reads_.TakeAnswered(); !reads.empty();) Deliver(reads.pop_front());
  for (const auto& [home, ask] : read_asks_) {
    context_.outbox->SendDurable(home, IsSteady() ? AnswerReadAsk(context_, coordinator_, home, ask)
                                                  : ReadGrantMessage{ask.id, ask.loop});
  }
  read_asks_.clear();
}

// Queues the request for a retry, ahead of later requests for its slot.
void Router::TryAgain(RoutedRequest&& sent) {
  // A receiver that is busy with large values may find every request too old. It is alive and has not run the
  // request, so the lost time does not count toward the deadline.
  const uint64_t took_us = context_.clock->MonotonicUs() - sent.sent_us;
  if (sent.request().timeout_ms == 0 && took_us > context_.AgeMaxUs(sent.request())) {
    ORRERY_MARK("request given back by a busy node");
    const uint64_t more_us = std::min(took_us, sent.extension_us);
    sent.deadline_us += more_us;
    sent.extension_us -= more_us;
  }
  held_slots_.insert(sent.request().slot);
  waiting_.push_back(std::move(sent));
}

// repeating: the slots in which an earlier lost request will run again.
void Router::Lost(RoutedRequest sent, std::set<SlotId>* repeating) {
  const bool again = !sent.request().traits.writes || sent.request().traits.idempotent;
  if (again && !sent.request().traits.blocks) repeating->insert(sent.request().slot);
  if (sent.handed_over && !sent.request().traits.writes) return End(std::move(sent), {Outcome::kNotHere, ""});
  if (!sent.handed_over && (again || ORRERY_MUTATION("retries-increments"))) {
    ORRERY_MARK("request tried elsewhere after its coordinator was lost");
    sent.pending->hops = 0;
    if (sent.request().traits.writes) {
      if (!ORRERY_MUTATION("lost-writes-tried-elsewhere-at-once")) {
        sent.not_before_us = sent.sent_us + context_.AgeMaxUs(sent.request()) + kAgeErrorMs * 1000;
        held_slots_.insert(sent.request().slot);
      }
      sent.pending->may_be_applied = true;
    }
    waiting_.push_back(std::move(sent));
    return;
  }
  // A repeated SET could undo this write, and a repeated read could see it.
  if (repeating->contains(sent.request().slot) && !ORRERY_MUTATION("receipts-overtake-retries"))
    return reply_search_.GiveUp(std::move(sent.pending));
  if (auto receipt = held_replies_.AsReceipt(sent.request().slot, sent.request_id))
    receipts_.Keep(sent.peer, *std::move(receipt));
  reply_search_.Begin(std::move(sent.pending), sent.peer, sent.request_id);
}

void Router::OnReachChanged() {
  first_home_slots_.Forget();
  const size_t members = context_.view->members.size();
  if (std::exchange(was_alone_, members == 1) && members > 1) {
    just_started_ = true;
    started_until_us_ = context_.clock->MonotonicUs() + context_.options.start_grace_us;
  }
  SendAnswers();
  DispatchStarting();
  home_reads_.ForwardAll();
  std::set<SlotId> repeating;
  for (RoutedRequest& sent : TakeSentIf([this](const RoutedRequest& s) { return !Reaches(s.peer); }))
    Lost(std::move(sent), &repeating);
  DispatchWaiting(context_.clock->MonotonicUs());
}

// The requests that we sent behind one that came back will come back, too. A retry before then would be given
// back again. REQUIRES: waiting_ is in order.
std::set<SlotId> Router::SlotsWithMoreComingBack() const {
  std::map<SlotId, uint64_t> first_waiting;
  for (const RoutedRequest& sent : waiting_) first_waiting.emplace(sent.request().slot, sent.order);
  std::set<SlotId> slots;
  sent_.ForEach([&](const RoutedRequest& sent) {
    if (sent.request().traits.blocks || !got_back_.Has(sent.peer, sent.request().slot)) return;
    const auto first = first_waiting.find(sent.request().slot);
    if (first != first_waiting.end() && first->second < sent.order) slots.insert(first->first);
  });
  return slots;
}

void Router::DispatchWaiting(uint64_t now_us) {
  paused_slots_.clear();
  if (waiting_.empty()) return held_slots_.clear();
  std::ranges::sort(waiting_, {}, &RoutedRequest::order);
  held_slots_ = SlotsWithMoreComingBack();
  for (RoutedRequest& sent : std::exchange(waiting_, {})) {
    if (IsOverdue(sent, now_us)) {
      End(std::move(sent), {Outcome::kClusterDown, "no coordinator in reach"});
    } else if (sent.not_before_us > now_us) {
      held_slots_.insert(sent.request().slot);
      waiting_.push_back(std::move(sent));
    } else {
      Dispatch(std::move(sent));
    }
  }
}

// Stops waiting for these requests. One that has taken the lane may have left long after it was sent, or may
// still leave.
std::vector<RoutedRequest> Router::TakeSentIf(const SentRequests::Condition& condition) {
  std::vector<RoutedRequest> taken = sent_.TakeIf(condition);
  std::set<std::pair<NodeId, SlotId>> aging;
  for (RoutedRequest& sent : taken) {
    if (!sent.takes_lane || ORRERY_MUTATION("lost-requests-stay-young")) continue;
    if (aging.emplace(sent.peer, sent.request().slot).second)
      context_.outbox->LetRequestsAge(sent.peer, sent.request().slot);
    const auto left_ms = context_.outbox->RenewedMs(sent.peer);
    const bool is_known = left_ms && !ORRERY_MUTATION("lost-requests-count-as-just-sent");
    sent.sent_us = is_known ? std::max(sent.sent_us, *left_ms * 1000) : context_.clock->MonotonicUs();
  }
  return taken;
}

bool Router::IsOverdue(const RoutedRequest& sent, uint64_t now_us, uint64_t overrun_us) const {
  return context_.LimitClockUs(sent.request(), now_us) >= sent.deadline_us + overrun_us;
}

void Router::OnJoined() {
  just_started_ = true;
  started_until_us_ = compare_until_us_ = context_.clock->MonotonicUs() + context_.options.start_grace_us;
}

void Router::OnTick(uint64_t now_us) {
  just_started_ = just_started_ && now_us < started_until_us_;
  SendAnswers();
  DispatchStarting();
  DispatchWaiting(now_us);
  const uint64_t retried_for_us =
      context_.options.request_timeout_us + kGraceUs + RoutedRequest::kExtensionMaxUs;
  for (GivenBack* list : {&got_back_, &context_.given_back})
    list->ForgetOlderThan(retried_for_us, context_.patience.ClockUs(now_us));
  home_reads_.OnTick(now_us);
  receipts_.Tick();
  reply_search_.Tick();
  held_replies_.OnTick([this](uint64_t request_id) { return sent_.Find(request_id) != nullptr; });
  std::erase_if(last_part_us_, [now_us](const auto& part) { return now_us > part.second + kPartsApartUs; });
  if (now_us >= first_overdue_us_) EndOverdue(now_us);
}

void Router::WatchDeadline(const RoutedRequest& sent, uint64_t now_us) {
  const uint64_t left_us = context_.TimeLeftUs(sent.request(), sent.deadline_us, now_us);
  first_overdue_us_ = std::min(first_overdue_us_, now_us + left_us);
}

void Router::EndOverdue(uint64_t now_us) {
  first_overdue_us_ = UINT64_MAX;
  const auto is_overdue = [&](const RoutedRequest& sent) {
    if (IsOverdue(sent, now_us, last_part_us_.contains(sent.peer) ? kReplyUsMax : 0)) return true;
    WatchDeadline(sent, now_us);
    return false;
  };
  for (RoutedRequest& sent : TakeSentIf(is_overdue)) {
    const bool wrote = sent.request().traits.writes;
    End(std::move(sent), {wrote ? Outcome::kUnknown : Outcome::kClusterDown, ""});
  }
}

}  // namespace orrery::replication
