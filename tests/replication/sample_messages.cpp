#include "replication/sample_messages.h"

#include "replication/protocol/step.h"

namespace orrery::replication {
namespace {

using causality::Actor;
using causality::Dot;

constexpr SlotId kSampleSlot = 12345;
const Actor kFirstActor{NodeId{11}, 3};
const Actor kSecondActor{NodeId{22}, uint64_t{1} << 50};

causality::SlotClock SampleClock() {
  causality::VersionVector counters;
  counters.Raise(kFirstActor, 5);
  counters.Raise(kSecondActor, 300);
  causality::SlotClock clock;
  clock.JoinCounters(counters);
  clock.RaiseFloor(NodeId{33}, 9);
  return clock;
}

causality::EventPtr SampleEvent() {
  causality::Event event;
  event.slot = kSampleSlot;
  event.dot = {kFirstActor, 6};
  event.hlc = uint64_t{77} << 16;
  event.scopes.push_back({"prefix", SampleClock()});
  event.scopes.push_back({"entries", SampleClock(), "entries up to here", 300});
  causality::RowChange change;
  change.row_key = "row";
  change.removed.push_back({Dot{kSecondActor, 300}, causality::CellKind::kIncrement});
  change.added.push_back({causality::CellKind::kValue, event.dot, 6, event.hlc, "payload", {}});
  event.changes.push_back(std::move(change));
  return causality::MakeEventPtr(event);
}

Request SampleRequest() {
  Request request;
  request.slot = kSampleSlot;
  request.db = 3;
  request.resp = 3;
  request.traits = {true, true, false, true};
  request.read_quorum = 2;
  request.write_quorum = 3;
  request.timeout_ms = 700;
  request.databases = 1025;
  request.reply_share = 2 << 20;
  request.instant = {1'700'000'000'000, true, 1'700'000'000'020};
  request.args = Arguments({"SET", "", "value"});
  request.attachments.Add("other row", "its bytes");
  request.place = "first of all";
  request.traits.blocks = true;
  request.step = std::make_shared<const Step>(Step{Step::Kind::kCommit, {{77, 78}, 2}, 3, 79, 1500});
  return request;
}

MergePartMessage SamplePart(uint32_t part) {
  MergePartMessage message;
  message.slot = kSampleSlot;
  message.merge_id = 0xfeedfacecafebeef;
  message.part = part;
  message.last = part > 0;
  message.gone = part > 1;
  message.rows = {{"row a", "bytes a"}, {"row b", ""}};
  if (part > 0) return message;
  message.clock = SampleClock();
  message.voided.Add("row c", {{kSecondActor, 301}, causality::CellKind::kValue});
  message.voided.Add(causality::ScopeRemoval{"collection", SampleClock()});
  return message;
}

OldIncarnations SampleIncarnations() {
  OldIncarnations incarnations;
  incarnations.spans = {{kFirstActor.node, 0, 7}, {NodeId{kFirstActor.node.value + 100}, 3, 4}};
  incarnations.counters.Raise(kFirstActor, 9);
  return incarnations;
}

MergeTreeMessage SampleTree(uint32_t step) {
  MergeTreeMessage message;
  message.slot = kSampleSlot;
  message.merge_id = 0xfeedfacecafebeef;
  message.step = step;
  message.complete = step > 1;
  if (!message.complete) message.until = "until";
  message.pieces = {{"end", {300, 70'000, 0x0123456789abcdef}}, {"", {}}};
  message.rows = {{"row a", "bytes a"}, {"row b", ""}};
  if (step > 0) return message;
  message.clock = SampleClock();
  message.voided.Add("row c", {{kSecondActor, 301}, causality::CellKind::kValue});
  message.image_rows = 1'000;
  message.image_digest = 0xfedcba9876543210;
  return message;
}

SurveyReplyMessage SampleSurveyReply() {
  SurveyReplyMessage message{0xfeedfacecafebeef, 1, 2, {}, {{1, 2, 3}, {kSampleSlot, 4, 500}},
                             {7, kSampleSlot}};
  message.in_service.set(1);
  message.in_service.set(kSampleSlot);
  return message;
}

}  // namespace

std::vector<Message> SampleMessages() {
  return {ForwardMessage{9, 1, 300, 0xfedcba9876543213, SampleRequest()},
          ForwardReplyMessage{9, {Outcome::kUnknown, "+OK\r\n"}, {}},
          ForwardReplyMessage{9, {Outcome::kReply, "+OK\r\n"}, {kSecondActor, 300}},
          CommitAskMessage{kSampleSlot, {kSecondActor, 300}},
          CommitTellMessage{kSampleSlot, {kSecondActor, 301}},
          ReceiptMessage{kSampleSlot, NodeId{3}, 9, {kSecondActor, 300}, ":1\r\n"},
          ReceiptAskMessage{kSampleSlot, 9, {{NodeId{2}, 0}, 0}},
          ReceiptTellMessage{kSampleSlot, 9, {kSecondActor, 300}, true, ":1\r\n"},
          EventMessage{4, SampleEvent()},
          AckMessage{kSampleSlot, {kSecondActor, 300}},
          ProbeMessage{kSampleSlot, 17, true, SampleClock()},
          ProbeReplyMessage{kSampleSlot, 17, true, {}},
          ProbeReplyMessage{kSampleSlot, 17, false, SampleClock()},
          TurnProbeMessage{{300, 1, 2}},
          TurnProbeReplyMessage{300, 1, 0xfedcba9876543211},
          ReadAskMessage{{300, 1, 2}, {7, 16383}},
          ReadGrantMessage{300, 1, 1'700'000'000'000, 1'699'999'999'000, {0xfedcba9876543211, 0}},
          CountedReplyMessage{{kSampleSlot, 17, true, {}}, 0xfedcba9876543211},
          CountedReplyMessage{{kSampleSlot, 17, false, SampleClock()}, 0xfedcba9876543211},
          ClockMessage{kSampleSlot, true, SampleClock()},
          BehindMessage{kSampleSlot},
          MergeRequestMessage{kSampleSlot, 0xfeedfacecafebeef, 4},
          MergeRequestMessage{kSampleSlot, 0xfeedfacecafebeef, 0, true, 300, 0xfedcba9876543210},
          SamplePart(0),
          SamplePart(1),
          SamplePart(2),
          HintMessage{NodeId{44}, 5, SampleEvent()},
          HintAckMessage{NodeId{44}, kSampleSlot, {kFirstActor, 6}, true},
          HintOfferMessage{kSampleSlot},
          HintWantMessage{kSampleSlot, SampleClock(), {}},
          SummaryMessage{{{1, 2, 3}, {kSampleSlot, 5, 6}}},
          GossipMessage{std::string("\0\x01gossip", 8)},
          BusMessage{std::make_shared<std::string>("packet")},
          FillMessage{7, 1 << 21, 1 << 20, uint64_t{1} << 40, 300, 200, true},
          SurveyMessage{0xfeedfacecafebeef, 3},
          SampleSurveyReply(),
          OwnershipMessage{
              {{kSampleSlot, 2, {7, NodeId{44}, false, NodeId{43}}}, {3, 0, {1, NodeId{45}, true, {}}}}},
          OwnershipHashMessage{0xfeedfacecafebeef},
          OwnershipDigestsMessage{true, {1, 2, 3}},
          TransferAskMessage{kSampleSlot, 2, 6, SampleClock()},
          TransferGrantMessage{kSampleSlot, 2, 7, SampleClock()},
          ReachCheckMessage{kSampleSlot, 3},
          WorkingMessage{},
          PieceMessage{3, 300, 1000, 995, "piece", "rest"},
          PieceAckMessage{3, 300},
          EchoMessage{kSampleSlot, true, 300},
          PruneAskMessage{0xfeedfacecafebeef,
                          PruneAskMessage::Step::kConfirm,
                          77,
                          {{3, 4, SampleIncarnations()}, {kSampleSlot, 5, {}}}},
          PruneAnswerMessage{
              0xfeedfacecafebeef, PruneAskMessage::Step::kPrune, {{3, true}, {kSampleSlot, false}}},
          MergeAskMessage{kSampleSlot, 0xfeedfacecafebeef, 2, {{{"a", "b"}, 0}, {{"b", ""}, 300}}},
          SampleTree(0),
          SampleTree(1),
          SampleTree(2),
          ClockAskMessage{kSampleSlot, 300},
          ClockTellMessage{kSampleSlot, 300, true, SampleClock()}};
}

}  // namespace orrery::replication
