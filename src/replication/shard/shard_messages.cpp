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

storage::RowHints GuessRowsOf(const Message& message, const storage::RowStore& store) {
  const auto* const carrier = std::get_if<EventMessage>(&message);
  const std::string_view row_key = carrier != nullptr ? causality::FirstRowKeyOf(*carrier->event) : "";
  if (row_key.empty()) return {};
  const SlotId slot = carrier->event->slot;
  storage::RowHints hints{store.HintFor(storage::Table::kRows, storage::SlotRowKey(slot, row_key))};
  if (const auto parts = storage::SplitRowKey(row_key); parts && parts->tag != storage::RowTag::kString)
    hints[1] = store.HintFor(storage::Table::kIndex, storage::SlotRowKey(slot, parts->key_prefix));
  return hints;
}

}  // namespace

void Shard::OnFrame(NodeId peer, std::string_view frame) {
  if (failed_ && !links_for_reads_) return;
  context_.work.Add(frame.size());
  FrameReader reader(frame);
  const uint64_t wall_ms = context_.clock->WallMs();
  if (Status s = hybrid_.Observe(reader.time(), wall_ms); s.ok()) {
    context_.peer_time.Note(causality::PhysicalMs(reader.time()),
                            wall_ms + context_.options.max_clock_ahead_ms, context_.NowMs());
  } else if (context_.stats.clock_refused++ == 0 && context_.log) {
    context_.log(peer.ToHex() + ": " + s.message());
  }
  const uint64_t left_ms = WhenLeftMs(peer, reader);
  // Only a message with a large value, which takes long to copy, makes a frame this long.
  const size_t long_bytes = frame.size() >= kLongFrameBytes ? frame.size() : 0;
  for (size_t count = ahead_.size(); count == ahead_.size();) {
    count = context_.work.ResultOf(long_bytes, [&] { return ReadAhead(&reader, left_ms); });
    DeliverAhead(peer, count);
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

// Each message of a frame usually concerns a different slot, which is not in the cache. So messages are read
// and prefetched in groups. Returns how many it has read.
size_t Shard::ReadAhead(FrameReader* reader, uint64_t left_ms) {
  absl::InlinedVector<SlotPrefetcher::Need, SlotPrefetcher::kGroupSize> needs;
  size_t count = 0;
  for (; count < ahead_.size() && reader->Next(&ahead_[count].message); ++count) {
    auto& [message, slot] = ahead_[count];
    if (auto* forward = std::get_if<ForwardMessage>(&message)) SetSentTime(left_ms, forward);
    slot = std::holds_alternative<ReceiptMessage>(message) ? std::nullopt : SlotOfMessage(message);
    if (std::holds_alternative<AckMessage>(message) && coordinator_.PrefetchDeferred(*slot)) slot.reset();
    if (!slot) continue;
    coordinator_.prefetcher().Pointers(*slot);
    needs.push_back({*slot, GuessRowsOf(message, *context_.store)});
  }
  coordinator_.prefetcher().Group(needs);
  return count;
}

void Shard::DeliverAhead(NodeId from, size_t count) {
  constexpr size_t kStatesAhead = 4;
  const SlotPrefetcher& prefetcher = coordinator_.prefetcher();
  for (size_t i = 0, next = 0; i < count; ++i) {
    for (; next < std::min(i + kStatesAhead, count); ++next) {
      if (ahead_[next].slot) prefetcher.State(*ahead_[next].slot);
    }
    if (i + 1 < count && ahead_[i + 1].slot) prefetcher.Queues(*ahead_[i + 1].slot);
    Deliver(from, &ahead_[i].message);
  }
}

size_t Shard::LoopOf(const Message& message) const {
  if (context_.options.loop_count == 1) return context_.options.loop_index;
  if (const auto slot = SlotOfMessage(message)) return context_.options.LoopOf(*slot);
  if (const auto* reply = std::get_if<ForwardReplyMessage>(&message)) {
    return Router::LoopOfRequest(reply->request_id) % context_.options.loop_count;
  }
  if (const auto* reply = std::get_if<SurveyReplyMessage>(&message)) {
    return KeySurveyor::LoopOfSurvey(reply->survey_id) % context_.options.loop_count;
  }
  const LoopQuestion* question = std::get_if<TurnProbeMessage>(&message);
  if (question == nullptr) question = std::get_if<ReadAskMessage>(&message);
  // If the numbers of loops differ, none of our loops has the same slots as the asker.
  if (question != nullptr)
    return question->loops == context_.options.loop_count ? question->loop : context_.options.loop_index;
  if (const auto* reply = std::get_if<TurnProbeReplyMessage>(&message)) {
    return reply->loop % context_.options.loop_count;
  }
  if (const auto* grant = std::get_if<ReadGrantMessage>(&message))
    return grant->loop % context_.options.loop_count;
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
      context_.messenger->PostMessage(loop, from, std::move(part));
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
  context_.messenger->PostMessage(loop, from, std::move(*message));
}

void Shard::DeliverToEveryLoop(NodeId from, Message* message) {
  context_.PostToOtherLoops(from, *message);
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
    void operator()(ReadAskMessage& m) { shard.router_.OnReadAsk(from, std::move(m)); }
    void operator()(ReadGrantMessage& m) { shard.router_.home_reads().OnGrant(from, m); }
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
    void operator()(EchoMessage& m) { shard.outbox_.pacer().OnEcho(from, m); }
    void operator()(WorkingMessage& /*m*/) {
      shard.context_.patience.NoteLongWork(shard.context_.clock->MonotonicUs());
    }
  };
  std::visit(Visitor{*this, from}, message);
}

// Answers the probe of a quorum read. The events that the asker lacks go out first, then the clock that was
// compared with the asker's.
void Shard::Answer(NodeId from, const ProbeMessage& probe) {
  if (probe.as_fallback) return hints_.OnProbe(from, probe);
  // A node does not answer if it owns no placement, or if it still lacks events that its source acknowledged.
  if (!context_.InService(probe.slot)) return context_.TellPlacements(from, probe.slot);
  const SlotReplica& replica = slots_.At(probe.slot);
  // The replica may have lost events that it had. It counts for nothing until they are back.
  if (replica.is_aside()) return;
  ProbeReplyMessage reply{probe.slot, probe.probe_id, replica.clock() == probe.clock, {}};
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
