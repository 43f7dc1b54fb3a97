// Messages from peers: each goes to the part of the shard that handles it.

#include <algorithm>
#include <utility>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/replication/shard.h"
#include "orrery/storage/slot_row_key.h"

namespace orrery::replication {
namespace {

constexpr size_t kLongFrameBytes = size_t{4} << 20;

bool IsForEveryLoop(const Message& message) {
  return std::holds_alternative<SurveyMessage>(message) || std::holds_alternative<FillMessage>(message) ||
         std::holds_alternative<OwnershipMessage>(message) || std::holds_alternative<WorkingMessage>(message);
}

void SetSentTime(uint64_t frame_left_ms, ForwardMessage* forward) {
  forward->request.sent_ms = frame_left_ms > forward->age_ms ? frame_left_ms - forward->age_ms : 1;
}

}  // namespace

void Shard::OnFrame(NodeId peer, std::string_view frame) {
  if (failed_ && !links_for_reads_) return;
  context_.work.Add(frame.size());
  FrameReader reader(frame);
  if (Status s = hybrid_.Observe(reader.time(), context_.clock->WallMs()); !s.ok()) {
    if (context_.stats.clock_refused++ == 0 && context_.log) context_.log(peer.ToHex() + ": " + s.message());
  }
  const uint64_t left_ms = WhenLeftMs(peer, reader);
  // Each message of a frame usually concerns a different slot, which is not in the cache. Messages are
  // therefore read ahead, and their memory is prefetched step by step until they are handled.
  const auto at = [this](size_t place) -> Ahead& { return ahead_[place % kMessagesAhead]; };
  // Only a message with a large value, which takes long to copy, makes a frame this long.
  const size_t long_bytes = frame.size() >= kLongFrameBytes ? frame.size() : 0;
  size_t read = 0;
  bool more = true;
  for (size_t place = 0; more || place < read + 3 * kStageMessages; ++place) {
    if (more) {
      context_.work.RunStep(long_bytes, [&] { more = ReadAhead(&reader, left_ms, &at(place)); });
      read += more ? 1 : 0;
    }
    if (const size_t i = place - kStageMessages; place >= kStageMessages && i < read && at(i).slot) {
      coordinator_.prefetcher().State(*at(i).slot);
    }
    if (const size_t i = place - 2 * kStageMessages; place >= 2 * kStageMessages && i < read && at(i).slot) {
      coordinator_.prefetcher().Queues(*at(i).slot);
      if (at(i).row_hint != 0) context_.store->PrefetchRow(at(i).row_hint);
      if (at(i).key_hint != 0) context_.store->PrefetchRow(at(i).key_hint);
    }
    if (const size_t i = place - 3 * kStageMessages; place >= 3 * kStageMessages && i < read) {
      Deliver(peer, &at(i).message);
    }
  }
  context_.stats.unknown_messages += reader.unknown();
  if (!reader.ok()) NoteMalformedFrame(peer);
}

void Shard::NoteMalformedFrame(NodeId peer) {
  ++context_.stats.bad_frames;
  if (context_.log) context_.log("malformed frame from " + peer.ToHex());
}

// On our monotonic clock.
uint64_t Shard::WhenLeftMs(NodeId peer, const FrameReader& frame) {
  const uint64_t now_ms = context_.NowMs();
  return now_ms - std::min(now_ms, delays_[peer].delay.LateMs(frame.sent_ms(), now_ms));
}

void Shard::OnPiece(NodeId from, const PieceMessage& piece) {
  outbox_.Send(from, PieceAckMessage{piece.loop, piece.number});
  OnPartOfFrame(from);
  std::optional<std::string> value = pieces_[from][piece.loop].Add(piece);
  if (!value) return;
  Message message;
  const auto join = [&] { return JoinParcel(piece.rest, *std::move(value), &message); };
  const uint64_t left_ms = WhenLeftMs(from, FrameReader(piece.rest));
  if (!context_.work.ResultOf(piece.value_bytes, join)) return NoteMalformedFrame(from);
  if (auto* forward = std::get_if<ForwardMessage>(&message)) SetSentTime(left_ms, forward);
  Deliver(from, &message);
}

bool Shard::ReadAhead(FrameReader* reader, uint64_t left_ms, Ahead* ahead) {
  if (!reader->Next(&ahead->message)) return false;
  ahead->slot = SlotOfMessage(ahead->message);
  ahead->row_hint = ahead->key_hint = 0;
  if (std::holds_alternative<ReceiptMessage>(ahead->message) ||
      (std::holds_alternative<AckMessage>(ahead->message) && coordinator_.PrefetchDeferred(*ahead->slot))) {
    ahead->slot.reset();
    return true;
  }
  if (ahead->slot) coordinator_.prefetcher().Pointers(*ahead->slot);
  if (auto* forward = std::get_if<ForwardMessage>(&ahead->message)) {
    SetSentTime(left_ms, forward);
  } else if (const auto* message = std::get_if<EventMessage>(&ahead->message)) {
    const std::string_view row_key = causality::FirstRowKeyOf(*message->event);
    if (!row_key.empty()) {
      ahead->row_hint = context_.store->PrefetchKey(storage::SlotRowKey(*ahead->slot, row_key).view());
    }
    // A summary comes with the string that its key would have.
    if (const auto parts = storage::SplitRowKey(row_key); parts && parts->tag != storage::RowTag::kString) {
      constexpr auto kTag = static_cast<char>(storage::RowTag::kString);
      ahead->key_hint = context_.store->PrefetchKey(
          storage::SlotRowKey(*ahead->slot, parts->key_prefix, {&kTag, 1}).view());
    }
  }
  return true;
}

size_t Shard::LoopOf(const Message& message) const {
  if (context_.options.loop_count == 1) return context_.options.loop_index;
  if (const auto slot = SlotOfMessage(message)) return *slot % context_.options.loop_count;
  if (const auto* reply = std::get_if<ForwardReplyMessage>(&message)) {
    return Router::LoopOfRequest(reply->request_id) % context_.options.loop_count;
  }
  if (const auto* reply = std::get_if<SurveyReplyMessage>(&message)) {
    return KeySurveyor::LoopOfSurvey(reply->survey_id) % context_.options.loop_count;
  }
  if (const auto* probe = std::get_if<TurnProbeMessage>(&message)) {
    // If the numbers of loops differ, none of our loops has the same slots as the asker, and the probe gets
    // no answer.
    return probe->loops == context_.options.loop_count ? probe->loop : context_.options.loop_index;
  }
  if (const auto* reply = std::get_if<TurnProbeReplyMessage>(&message)) {
    return reply->loop % context_.options.loop_count;
  }
  if (const auto* ack = std::get_if<PieceAckMessage>(&message))
    return ack->loop % context_.options.loop_count;
  if (const auto* answer = std::get_if<PruneAnswerMessage>(&message)) {
    return IncarnationPruner::LoopOfRound(answer->round) % context_.options.loop_count;
  }
  return std::holds_alternative<GossipMessage>(message) ? 0 : context_.options.loop_index;
}

// Splits a message about many slots: each loop gets the entries of its own slots.
template <typename M>
void Shard::DeliverParts(NodeId from, const M& message) {
  std::vector<M> parts(context_.options.loop_count, [&] {
    M part = message;
    part.entries.clear();
    return part;
  }());
  for (const auto& entry : message.entries) parts[entry.slot % parts.size()].entries.push_back(entry);
  for (size_t loop = 0; loop < parts.size(); ++loop) {
    if (parts[loop].entries.empty()) continue;
    Message part = std::move(parts[loop]);
    if (loop == context_.options.loop_index) {
      Handle(from, part);
    } else {
      messenger_->PostMessage(loop, from, std::move(part));
    }
  }
}

// Handlers move what they need out of the message. The rest stays there until the next message replaces it.
void Shard::Deliver(NodeId from, Message* message) {
  if (!Accepts(*message)) return;
  if (const auto* carrier = std::get_if<BusMessage>(message)) return bus_.OnPacket(from, carrier->packet);
  if (context_.options.loop_count > 1) {
    if (const auto* summary = std::get_if<SummaryMessage>(message)) return DeliverParts(from, *summary);
    if (const auto* ask = std::get_if<PruneAskMessage>(message)) return DeliverParts(from, *ask);
  }
  if (IsForEveryLoop(*message)) return DeliverToEveryLoop(from, message);
  const size_t loop = LoopOf(*message);
  if (loop == context_.options.loop_index) return Handle(from, *message);
  messenger_->PostMessage(loop, from, std::move(*message));
}

void Shard::DeliverToEveryLoop(NodeId from, Message* message) {
  for (size_t loop = 0; loop < context_.options.loop_count; ++loop) {
    if (loop != context_.options.loop_index) messenger_->PostMessage(loop, from, *message);
  }
  Handle(from, *message);
}

void Shard::OnMessage(NodeId from, Message message) {
  if (Accepts(message)) Handle(from, message);
}

bool Shard::Accepts(const Message& message) const {
  if (!failed_) return true;
  return links_for_reads_ &&
         (std::holds_alternative<ForwardReplyMessage>(message) ||
          std::holds_alternative<GossipMessage>(message) || std::holds_alternative<PieceMessage>(message) ||
          std::holds_alternative<PieceAckMessage>(message));
}

void Shard::Handle(NodeId from, Message& message) {
  struct Visitor {
    Shard& shard;
    NodeId from;
    void operator()(ForwardMessage& m) { shard.router_.OnForward(from, std::move(m)); }
    void operator()(ForwardReplyMessage& m) { shard.router_.OnForwardReply(from, std::move(m)); }
    void operator()(EventMessage& m) { shard.catch_up_.OnEvent(from, m); }
    void operator()(AckMessage& m) { shard.coordinator_.OnAck(from, m); }
    void operator()(ProbeMessage& m) { shard.Answer(from, m); }
    void operator()(ProbeReplyMessage& m) {
      if ((m.probe_id & TransferTarget::kProbeBit) != 0) return shard.transfer_target_.OnHints(from, m);
      if ((m.probe_id & SlotRepair::kProbeBit) != 0) return shard.catch_up_.OnRepairHints(from, m);
      shard.coordinator_.OnProbeReply(from, m);
    }
    void operator()(CountedReplyMessage& m) { shard.coordinator_.OnCountedReply(from, m); }
    void operator()(TurnProbeMessage& m) { shard.OnTurnProbe(from, m); }
    void operator()(TurnProbeReplyMessage& m) { shard.coordinator_.OnTurnProbeReply(from, m); }
    void operator()(ClockAskMessage& m) { shard.copies_.OnAsk(from, m); }
    void operator()(ClockTellMessage& m) { shard.copies_.OnTell(from, m); }
    void operator()(CommitAskMessage& m) { shard.coordinator_.OnCommitAsk(from, m); }
    void operator()(CommitTellMessage& m) { shard.router_.OnCommitTell(m); }
    void operator()(ReceiptMessage& m) { shard.router_.receipts().Keep(from, std::move(m)); }
    void operator()(ReceiptAskMessage& m) { shard.router_.reply_search().OnAsk(from, m); }
    void operator()(ReceiptTellMessage& m) { shard.router_.reply_search().OnTell(from, std::move(m)); }
    void operator()(ClockMessage& m) { shard.catch_up_.OnClock(from, m); }
    void operator()(BehindMessage& m) { shard.catch_up_.OnBehind(from, m); }
    void operator()(MergeRequestMessage& m) { shard.catch_up_.OnMergeRequest(from, m); }
    void operator()(MergePartMessage& m) { shard.catch_up_.OnMergePart(from, m); }
    void operator()(MergeAskMessage& m) { shard.catch_up_.OnMergeAsk(from, m); }
    void operator()(MergeTreeMessage& m) { shard.catch_up_.OnMergeTree(from, m); }
    void operator()(HintMessage& m) { shard.hints_.OnHint(from, m); }
    void operator()(HintAckMessage& m) { shard.coordinator_.OnHintAck(from, m); }
    void operator()(HintOfferMessage& m) { shard.hints_.OnHintOffer(from, m); }
    void operator()(HintWantMessage& m) { shard.OnHintWant(from, m); }
    void operator()(SummaryMessage& m) { shard.catch_up_.OnSummary(from, m); }
    void operator()(GossipMessage& m) {
      if (shard.on_gossip_) shard.on_gossip_(from, m.bytes);
    }
    void operator()(BusMessage& m) { shard.bus_.OnPosted(from, *m.packet); }
    void operator()(FillMessage& m) { shard.evictor_.OnFill(from, m); }
    void operator()(SurveyMessage& m) { shard.survey_.OnSurvey(from, m); }
    void operator()(SurveyReplyMessage& m) { shard.survey_.OnReply(from, m); }
    void operator()(PruneAskMessage& m) { shard.pruner_.OnAsk(from, m); }
    void operator()(PruneAnswerMessage& m) { shard.pruner_.OnAnswer(from, m); }
    void operator()(OwnershipMessage& m) { shard.OnPlacements(from, m); }
    void operator()(OwnershipHashMessage& m) { shard.ownership_sync_.OnHash(from, m); }
    void operator()(OwnershipDigestsMessage& m) {
      shard.ownership_sync_.OnDigests(from, m);
      shard.router_.DispatchStarting();
    }
    void operator()(TransferAskMessage& m) { shard.transfer_source_.OnAsk(from, m); }
    void operator()(TransferGrantMessage& m) { shard.transfer_target_.OnGiven(from, m); }
    void operator()(ReachCheckMessage& m) { shard.transfer_target_.OnReach(from, m); }
    void operator()(PieceMessage& m) { shard.OnPiece(from, m); }
    void operator()(PieceAckMessage& m) { shard.outbox_.OnPieceAck(from, m.number); }
    void operator()(WorkingMessage& /*m*/) {
      shard.context_.patience.NoteLongWork(shard.context_.clock->MonotonicUs());
    }
  };
  std::visit(Visitor{*this, from}, message);
}

// Answers the probe of a quorum read. The events that the asker lacks go out first, then the clock that was
// compared with the asker's.
void Shard::Answer(NodeId from, const ProbeMessage& probe) {
  ProbeReplyMessage reply{probe.slot, probe.probe_id, false, {}};
  if (probe.as_fallback) {
    ORRERY_MARK("fallback asked in place of a home");
    if (hints_.has_lost()) return;
    const auto missing = hints_.Missing(probe.slot, probe.clock);
    for (const auto& event : missing) outbox_.SendDurable(from, EventMessage{0, event});
    reply.clock = hints_.ReachableFrom(probe.slot, probe.clock, missing);
    outbox_.SendDurable(from, reply);
    return;
  }
  // A node does not answer if it owns no placement, or if it still lacks events that its source acknowledged.
  if (!context_.InService(probe.slot)) return context_.TellPlacements(from, probe.slot);
  const SlotReplica& replica = slots_.At(probe.slot);
  // The replica may have lost events that it had. It counts for nothing until they are back.
  if (replica.is_aside()) return;
  reply.equal = replica.clock() == probe.clock;
  if (!reply.equal) {
    reply.clock = replica.clock();
    if (!probe.clock.CoversEveryDotOf(replica.clock())) catch_up_.SendMissing(from, probe.slot, probe.clock);
  }
  SendAnswer(from, reply);
}

// Only the slot's first home can use the count.
void Shard::SendAnswer(NodeId from, const ProbeReplyMessage& reply) {
  if (!counting_.contains(from) || !remote_changes_.Covers(reply.slot, from))
    return outbox_.SendDurable(from, reply);
  outbox_.SendDurable(from, CountedReplyMessage{reply, remote_changes_.CountOf(from)});
}

void Shard::OnTurnProbe(NodeId from, const TurnProbeMessage& probe) {
  if (probe.loops != context_.options.loop_count) return;
  counting_.insert(from);
  outbox_.SendDurable(from, TurnProbeReplyMessage{probe.id, probe.loop, remote_changes_.CountOf(from)});
}

}  // namespace orrery::replication
