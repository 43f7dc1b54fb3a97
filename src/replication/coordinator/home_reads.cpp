#include "replication/coordinator/home_reads.h"

#include <algorithm>
#include <utility>

#include "orrery/base/hash.h"
#include "orrery/base/inlined_vector.h"
#include "orrery/base/marks.h"
#include "orrery/replication/internal_request.h"
#include "replication/coordinator/change_feed.h"
#include "replication/coordinator/request_rows.h"

namespace orrery::replication {
namespace {

constexpr size_t kReadBytesMax = size_t{4} << 10;
constexpr uint32_t kReadReplyBytesMax = uint32_t{64} << 10;
// A coordinator may ignore an instant that is further from its clock.
constexpr uint64_t kInstantDistanceMsMax = 1000;
constexpr uint64_t kPatiencesPerTimeout = 8;

constexpr uint64_t kTicksRemembered = 30;

// Whether the coordinator would do nothing but run the request on its rows.
bool IsPlainRead(const Request& request) {
  return request.traits == Traits{.reads = true, .idempotent = request.traits.idempotent} &&
         request.sent_ms == 0 && !request.step && request.place.empty() && request.tracker.client == 0 &&
         request.read_quorum == 0 && request.timeout_ms == 0 && RequestBytes(request) <= kReadBytesMax &&
         !FindInternalRequest(request.args[0]);
}

// Whether this node and the peer are enough for a read, and the coordinator need not see it.
bool AllowsHomeReads(const ShardContext& context, NodeId peer) {
  const ClusterView& view = *context.view;
  const bool are_enough =
      (view.read_quorum <= 2 && view.write_quorum <= 2 && SlotQuorum::SpansWriteZones(view, {&peer, 1})) ||
      ORRERY_MUTATION("two-homes-are-any-quorum");
  return are_enough && !context.executor->NotesUses() &&
         !storage::Includes(context.feed->WantedKeyEvents(), storage::KeyEventClass::kKeyMiss);
}

// The rows alone would not do. They are the same before a write and after its removal.
uint64_t FingerprintOf(const SlotReplica& replica) {
  if (ORRERY_MUTATION("home-reads-compare-only-rows")) return replica.digest() + 1;
  return replica.clock().Hash() + replica.digest();
}

// Whether the coordinator would run the read at its instant.
bool IsInTime(const ShardOptions& options, uint64_t instant_ms, const ReadGrantMessage& grant) {
  return (instant_ms >= grant.expired_ms || ORRERY_MUTATION("late-reads-run-at-home")) &&
         runtime::Distance(instant_ms, grant.wall_ms) <=
             std::min(kInstantDistanceMsMax, options.max_clock_ahead_ms);
}

Status MustBeForwarded() {
  return Status::Unavailable("no home read");
}

}  // namespace

ReadGrantMessage AnswerReadAsk(const ShardContext& context, const Coordinator& coordinator, NodeId home,
                               const ReadAskMessage& ask) {
  ReadGrantMessage grant{ask.id, ask.loop, context.clock->WallMs(), coordinator.latest_expiry_ms()};
  if (ask.loops != context.options.loop_count || !AllowsHomeReads(context, home)) return grant;
  grant.fingerprints.reserve(ask.slots.size());
  for (size_t i = 0; i < ask.slots.size(); ++i) {
    coordinator.prefetcher().AheadOfGrant(ask.slots, i);
    const SlotId slot = ask.slots[i];
    const bool is_granted = coordinator.LetsHomeRead(home, slot);
    grant.fingerprints.push_back(is_granted ? FingerprintOf(context.slots->At(slot)) : 0);
  }
  return grant;
}

// A coordinator may still answer the previous incarnation, so the ids must differ.
HomeReads::HomeReads(ShardContext* context, Coordinator* coordinator, const SentRequests* forwarded,
                     Forward forward)
    : context_(*context),
      coordinator_(*coordinator),
      forwarded_(*forwarded),
      forward_(std::move(forward)),
      next_ask_(1 + (Hash64({}, context->self.incarnation) >> 16)) {}

// ---- asking ----

bool HomeReads::IsWorthTrying(SlotId slot) const {
  return forwarded_.HasOnlyReads(slot) && !failures_.is_spent() && !failed_slots_[slot] &&
         context_.options.home_read_rows_max > 0 && context_.view->Supports(kHomeReadsLevel) &&
         context_.view->roles.pause == Pause::kNone;
}

// Only the coordinator has rows read ahead, and can take breaks.
bool HomeReads::IsReadable(SlotId slot) const {
  return context_.InService(slot) && !context_.store->MayLack(slot) &&
         !context_.store->MayHaveLargeRows(slot);
}

bool HomeReads::TryAdd(PendingPtr* pending) {
  const SlotId slot = (*pending)->request.slot;
  Waiting* const waiting = IsPlainRead((*pending)->request) && IsWorthTrying(slot) ? TryAsk(slot) : nullptr;
  if (waiting == nullptr) return false;
  (*pending)->probe_id = next_ask_;
  waiting->reads.push_back(std::move(*pending));
  ++waiting_count_;
  return true;
}

// Names the slot in this turn's ask, or returns null.
HomeReads::Waiting* HomeReads::TryAsk(SlotId slot) {
  Waiting* waiting = waiting_.Find(slot);
  if (waiting != nullptr && waiting->last_ask == next_ask_) return waiting;
  const NodeId coordinator = CoordinatorInReach(context_, slot);
  if (!coordinator || coordinator == context_.self.node || !IsReadable(slot)) return nullptr;
  auto ask = std::ranges::find(unsent_, coordinator, &Ask::coordinator);
  if (ask == unsent_.end()) {
    if (refusing_.contains(coordinator) || !AllowsHomeReads(context_, coordinator)) return nullptr;
    ask = unsent_.insert(ask, {coordinator, next_ask_});
  }
  ask->slots.push_back(slot);
  if (waiting == nullptr) {
    waiting = waiting_.Emplace(slot);
    waiting->first_tick = ticks_;
  }
  waiting->last_ask = next_ask_;
  return waiting;
}

void HomeReads::SendAsks() {
  if (unsent_.empty()) return;
  for (Ask& ask : unsent_) {
    ask.sent_us = context_.clock->MonotonicUs();
    const LoopQuestion question{ask.id, static_cast<uint16_t>(context_.options.loop_index),
                                static_cast<uint16_t>(context_.options.loop_count)};
    context_.outbox->Send(ask.coordinator, ReadAskMessage{question, ask.slots});
    sent_.push_back(std::move(ask));
  }
  unsent_.clear();
  ++next_ask_;
}

// ---- running ----

// Our copy must be compared now. The coordinator's next events follow on the same link.
void HomeReads::OnGrant(NodeId from, const ReadGrantMessage& grant) {
  const auto found = std::ranges::find_if(
      sent_, [&](const Ask& ask) { return ask.coordinator == from && ask.id == grant.id; });
  if (found == sent_.end()) return;
  const Ask ask = std::move(*found);
  const std::vector<SlotId>& slots = ask.slots;
  sent_.erase(found);
  if (grant.fingerprints.size() != slots.size()) {
    ORRERY_MARK("coordinator allows no home reads");
    return GiveUp(ask);
  }
  for (size_t i = 0; i < slots.size(); ++i) {
    if (i % SlotPrefetcher::kGroupSize == 0) PrefetchGroup(slots, i);
    RunGranted(slots[i], grant.fingerprints[i], grant);
  }
}

void HomeReads::PrefetchGroup(const std::vector<SlotId>& slots, size_t first) {
  absl::InlinedVector<SlotPrefetcher::Need, SlotPrefetcher::kGroupSize> needs;
  for (size_t i = first; i < std::min(first + SlotPrefetcher::kGroupSize, slots.size()); ++i) {
    const Waiting* const waiting = waiting_.Find(slots[i]);
    if (waiting == nullptr) continue;
    coordinator_.prefetcher().Pointers(slots[i]);
    needs.push_back(
        {slots[i], context_.executor->GuessRows(waiting->reads.front().request, *context_.store)});
  }
  coordinator_.prefetcher().Group(needs);
  for (const SlotPrefetcher::Need& need : needs) coordinator_.prefetcher().State(need.slot);
}

// A forwarded read that has no answer yet might see a later state than the reads that follow it.
bool HomeReads::IsCurrent(SlotId slot, uint64_t fingerprint) const {
  if (forwarded_.HasAny(slot) && !ORRERY_MUTATION("home-reads-overtake-reads")) return false;
  const SlotReplica& replica = context_.slots->At(slot);
  return IsReadable(slot) && !replica.is_aside() && !context_.IsOccupied(slot) &&
         coordinator_.TakesEvents(slot) &&
         (fingerprint == FingerprintOf(replica) || ORRERY_MUTATION("home-reads-not-compared"));
}

void HomeReads::RunGranted(SlotId slot, uint64_t fingerprint, const ReadGrantMessage& grant) {
  Waiting* const waiting = waiting_.Find(slot);
  if (waiting == nullptr) return;
  // Wait a little for forwarded reads. If more followed them, a busy slot might never get home reads again.
  if (forwarded_.HasAny(slot) && ticks_ <= waiting->first_tick + 1 && TryAsk(slot) != nullptr) return;
  const bool is_current = IsCurrent(slot, fingerprint);
  PendingQueue& reads = waiting->reads;
  for (; !reads.empty(); answered_.push_back(reads.pop_front())) {
    if (reads.front().probe_id > grant.id && !ORRERY_MUTATION("home-reads-use-earlier-grants")) return;
    const Status status = is_current ? TryRun(&reads.front(), grant) : MustBeForwarded();
    if (!status.ok()) {
      ORRERY_MARK("home read is forwarded after all");
      failed_slots_.set(slot);
      failures_.OnFailure();
      ForwardReadsOf(slot);
      if (status.code() == StatusCode::kCorruption) coordinator_.ReportDamage(slot, status);
      return;
    }
    ORRERY_MARK("read has run at a home");
    failures_.OnUse();
    --waiting_count_;
    ++answered_count_;
    ++context_.stats.home_reads;
  }
  waiting_.Erase(slot);
}

Status HomeReads::TryRun(PendingRequest* read, const ReadGrantMessage& grant) {
  Request& request = read->request;
  if (request.instant.ms != 0 && !IsInTime(context_.options, request.instant.ms, grant))
    return MustBeForwarded();
  auto before = NextEventIn(context_, context_.slots->At(request.slot), request.slot, context_.self,
                            context_.clock->WallMs());
  if (!ORRERY_MUTATION("home-reads-use-their-own-clock"))
    before.now_ms = request.instant.ms != 0 ? request.instant.ms : grant.wall_ms;
  before.expects_changes = false;
  before.expiry_witness = this;
  before.breaks = &budget_;
  storage::Transaction transaction(*context_.store, before);
  if (!transaction.Attach(request.attachments)) return MustBeForwarded();
  const uint32_t share = request.reply_share;
  request.reply_share = share != 0 ? std::min(share, kReadReplyBytesMax) : kReadReplyBytesMax;
  std::string& reply = read->response.reply;
  bool has_run = false;
  budget_.Run(request, &transaction, context_.options.home_read_rows_max,
              [&] { has_run = context_.executor->TryRead(request, &transaction, &reply); });
  request.reply_share = share;
  context_.work.Add(reply.size());
  if (has_run) return Status::Ok();
  reply.clear();
  return transaction.status().ok() ? MustBeForwarded() : transaction.status();
}

// The coordinator must know which keys clients have found expired.
void HomeReads::OnExpired(SlotId /*slot*/, std::string_view /*row_key*/, uint64_t /*deadline_ms*/) {
  if (!ORRERY_MUTATION("expiries-at-home-go-unnoticed")) budget_.GiveUp();
}

PendingQueue HomeReads::TakeAnswered() {
  answered_count_ = 0;
  return answered_.TakeAll();
}

// ---- forwarding ----

void HomeReads::ForwardReadsOf(SlotId slot) {
  PendingQueue reads = waiting_.Find(slot)->reads.TakeAll();
  waiting_.Erase(slot);
  for (; !reads.empty(); --waiting_count_) forward_(reads.pop_front());
}

void HomeReads::GiveUp(const Ask& ask) {
  refusing_.insert(ask.coordinator);
  for (const SlotId slot : ask.slots) ForwardWaiting(slot);
}

void HomeReads::ForwardAll() {
  unsent_.clear();
  sent_.clear();
  while (!waiting_.empty()) ForwardReadsOf(waiting_.slots().front());
}

// Forwarded requests have time limits, and are retried.
void HomeReads::OnTick(uint64_t now_us) {
  if (++ticks_ % kTicksRemembered == 0) {
    failed_slots_.reset();
    failures_ = {};
    refusing_.clear();
  }
  const uint64_t patience_us = context_.options.request_timeout_us / kPatiencesPerTimeout;
  while (!sent_.empty() && now_us > sent_.front().sent_us + patience_us &&
         !ORRERY_MUTATION("home-reads-wait-for-ever")) {
    ORRERY_MARK("grant for home reads is overdue");
    GiveUp(sent_.front());
    sent_.erase(sent_.begin());
  }
}

}  // namespace orrery::replication
