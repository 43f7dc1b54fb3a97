#include "replication/coordinator/reply_search.h"

#include "orrery/base/marks.h"
#include "orrery/replication/zone_count.h"
#include "replication/context/tick.h"

namespace orrery::replication {
namespace {

constexpr uint64_t kSearchTicks = 500 / kTickMs;

}  // namespace

// ---- at the entry node ----

void ReplySearch::Begin(PendingPtr write, NodeId coordinator, uint64_t request_id) {
  if (!MayHaveReceipt(*context_.view, write->request)) return GiveUp(std::move(write));
  const auto at = searches_.emplace(request_id, Search{std::move(write), {{coordinator, 0}, 0}}).first;
  if (!EndIfDecided(at)) Ask(request_id, at->second);
}

void ReplySearch::Ask(uint64_t request_id, const Search& search) {
  const ReceiptAskMessage ask{search.write->request.slot, request_id, search.event};
  for (const NodeId home : context_.Homes(ask.slot)) {
    if (home == context_.self.node) {
      OnAsk(home, ask);
    } else if (context_.InReach(home)) {
      context_.outbox->Send(home, ask);
    }
  }
}

void ReplySearch::OnTell(NodeId from, ReceiptTellMessage&& tell) {
  const auto at = searches_.find(tell.request_id);
  if (at == searches_.end()) return;
  Search& search = at->second;
  const bool brings_receipt = !search.has_receipt() && tell.event.counter != 0;
  if (brings_receipt) {
    search.event = tell.event;
    search.reply = std::move(tell.reply);
  }
  search.has_event[from] = tell.has_event && tell.event == search.event;
  if (!EndIfDecided(at) && brings_receipt) Ask(at->first, search);
}

// The lost coordinator is no copy: it sends an event before its own commit.
bool ReplySearch::EndIfDecided(Searches::iterator at) {
  Search& search = at->second;
  const SlotId slot = search.write->request.slot;
  size_t in_reach = 0, answers = 0, copies = ORRERY_MUTATION("lost-coordinator-counts-as-a-copy") ? 1 : 0;
  ZoneCount zones(*context_.view);
  for (const NodeId home : context_.Homes(slot)) {
    if (!context_.InReach(home)) continue;
    ++in_reach;
    const auto answer = search.has_event.find(home);
    if (answer == search.has_event.end()) continue;
    ++answers;
    if (!answer->second) continue;
    ++copies;
    zones.Add(home);
  }
  const bool is_hopeless = in_reach < context_.W(slot) || (answers == in_reach && !search.has_receipt());
  if (copies >= context_.W(slot) && zones.is_enough_for_writes()) {
    ORRERY_MARK("reply found after its coordinator was lost");
    end_(std::move(search.write), {Outcome::kReply, std::move(search.reply)});
  } else if (is_hopeless || search.ticks >= kSearchTicks) {
    GiveUp(std::move(search.write));
  } else {
    return false;
  }
  searches_.erase(at);
  return true;
}

void ReplySearch::Tick() {
  for (auto next = searches_.begin(); next != searches_.end();) {
    const auto at = next++;
    ++at->second.ticks;
    if (!EndIfDecided(at)) Ask(at->first, at->second);
  }
}

void ReplySearch::GiveUp(PendingPtr write) {
  ++context_.stats.unknown_outcomes;
  end_(std::move(write), {Outcome::kUnknown, ""});
}

void ReplySearch::GiveUpAll() {
  for (auto& [request_id, search] : std::exchange(searches_, {})) GiveUp(std::move(search.write));
}

// ---- at a home ----

void ReplySearch::AfterCommit() {
  for (const auto& [from, ask] : std::exchange(asks_, {})) {
    ReceiptTellMessage tell = Answer(from, ask);
    from == context_.self.node ? OnTell(from, std::move(tell)) : context_.outbox->SendDurable(from, tell);
  }
}

ReceiptTellMessage ReplySearch::Answer(NodeId entry, const ReceiptAskMessage& ask) const {
  ReceiptTellMessage tell{ask.slot, ask.request_id, ask.event};
  if (ask.event.counter == 0) {
    const ReceiptMessage* const receipt = receipts_.Find(ask.event.actor.node, entry, ask.request_id);
    if (receipt == nullptr) return tell;
    tell.event = receipt->event;
    tell.reply = receipt->reply;
  }
  const SlotReplica& replica = context_.slots->At(ask.slot);
  if (!context_.IsHome(ask.slot) || replica.is_aside()) return tell;
  tell.has_event = replica.clock().Get(tell.event.actor) >= tell.event.counter;
  if (tell.has_event) return tell;
  // The other homes answer our clock with the events that we lack.
  for (const NodeId home : context_.Homes(ask.slot)) {
    if (home != context_.self.node && context_.InReach(home))
      context_.outbox->SendDurable(home, ClockMessage{ask.slot, false, replica.clock()});
  }
  return tell;
}

}  // namespace orrery::replication
