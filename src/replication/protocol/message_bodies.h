#pragma once

#include "replication/protocol/messages.h"

/// Body encodes the body of a message, and Read decodes it; there is one pair for each message type.
/// docs/internals/peer-protocol.md describes the formats. Read fails the decoder if the bytes are not a valid
/// message.
namespace orrery::replication::bodies {

using causality::EventPtr;
using causality::SlotClock;

inline EventPtr ReadEvent(Decoder* in) {
  EventPtr event = causality::EventPtrFromBytes(in->GetBytes());
  if (!event) in->Fail();
  return event;
}

inline SlotId ReadSlot(Decoder* in) {
  const SlotId slot = in->GetU16();
  if (slot >= kSlotCount) in->Fail();
  return slot;
}

void Body(const ForwardMessage& m, Encoder* out);
void Read(Decoder* in, ForwardMessage* m);
void Body(const ForwardReplyMessage& m, Encoder* out);
void Read(Decoder* in, ForwardReplyMessage* m);
void Body(const CommitAskMessage& m, Encoder* out);
void Read(Decoder* in, CommitAskMessage* m);
void Body(const CommitTellMessage& m, Encoder* out);
void Read(Decoder* in, CommitTellMessage* m);
void Body(const ReceiptMessage& m, Encoder* out);
void Read(Decoder* in, ReceiptMessage* m);
void Body(const ReceiptAskMessage& m, Encoder* out);
void Read(Decoder* in, ReceiptAskMessage* m);
void Body(const ReceiptTellMessage& m, Encoder* out);
void Read(Decoder* in, ReceiptTellMessage* m);
void Body(const EventMessage& m, Encoder* out);
void Read(Decoder* in, EventMessage* m);
void Body(const AckMessage& m, Encoder* out);
void Read(Decoder* in, AckMessage* m);
void Body(const ProbeMessage& m, Encoder* out);
void Read(Decoder* in, ProbeMessage* m);
void Body(const ClockAskMessage& m, Encoder* out);
void Read(Decoder* in, ClockAskMessage* m);
void Body(const ClockTellMessage& m, Encoder* out);
void Read(Decoder* in, ClockTellMessage* m);
void Body(const ProbeReplyMessage& m, Encoder* out);
void Read(Decoder* in, ProbeReplyMessage* m);
void Body(const LoopQuestion& m, Encoder* out);
void Read(Decoder* in, LoopQuestion* m);
void Body(const TurnProbeReplyMessage& m, Encoder* out);
void Read(Decoder* in, TurnProbeReplyMessage* m);
void Body(const ReadAskMessage& m, Encoder* out);
void Read(Decoder* in, ReadAskMessage* m);
void Body(const ReadGrantMessage& m, Encoder* out);
void Read(Decoder* in, ReadGrantMessage* m);
void Body(const CountedReplyMessage& m, Encoder* out);
void Read(Decoder* in, CountedReplyMessage* m);
void Body(const ClockMessage& m, Encoder* out);
void Read(Decoder* in, ClockMessage* m);
void Body(const EchoMessage& m, Encoder* out);
void Read(Decoder* in, EchoMessage* m);
void Body(const BehindMessage& m, Encoder* out);
void Read(Decoder* in, BehindMessage* m);
void Body(const MergeRequestMessage& m, Encoder* out);
void Read(Decoder* in, MergeRequestMessage* m);
void Body(const MergePartMessage& m, Encoder* out);
void Read(Decoder* in, MergePartMessage* m);
void Body(const MergeAskMessage& m, Encoder* out);
void Read(Decoder* in, MergeAskMessage* m);
void Body(const MergeTreeMessage& m, Encoder* out);
void Read(Decoder* in, MergeTreeMessage* m);
void Body(const HintMessage& m, Encoder* out);
void Read(Decoder* in, HintMessage* m);
void Body(const HintAckMessage& m, Encoder* out);
void Read(Decoder* in, HintAckMessage* m);
void Body(const HintOfferMessage& m, Encoder* out);
void Read(Decoder* in, HintOfferMessage* m);
void Body(const HintWantMessage& m, Encoder* out);
void Read(Decoder* in, HintWantMessage* m);
void Body(const SummaryMessage& m, Encoder* out);
void Read(Decoder* in, SummaryMessage* m);
void Body(const GossipMessage& m, Encoder* out);
void Read(Decoder* in, GossipMessage* m);
void Body(const BusMessage& m, Encoder* out);
void Read(Decoder* in, BusMessage* m);
void Body(const FillMessage& m, Encoder* out);
void Read(Decoder* in, FillMessage* m);
void Body(const SurveyMessage& m, Encoder* out);
void Read(Decoder* in, SurveyMessage* m);
void Body(const SurveyReplyMessage& m, Encoder* out);
void Read(Decoder* in, SurveyReplyMessage* m);
void Body(const PruneAskMessage& m, Encoder* out);
void Read(Decoder* in, PruneAskMessage* m);
void Body(const PruneAnswerMessage& m, Encoder* out);
void Read(Decoder* in, PruneAnswerMessage* m);
void Body(const OwnershipMessage& m, Encoder* out);
void Read(Decoder* in, OwnershipMessage* m);
void Body(const OwnershipHashMessage& m, Encoder* out);
void Read(Decoder* in, OwnershipHashMessage* m);
void Body(const OwnershipDigestsMessage& m, Encoder* out);
void Read(Decoder* in, OwnershipDigestsMessage* m);
void Body(const TransferAskMessage& m, Encoder* out);
void Read(Decoder* in, TransferAskMessage* m);
void Body(const TransferGrantMessage& m, Encoder* out);
void Read(Decoder* in, TransferGrantMessage* m);
void Body(const ReachCheckMessage& m, Encoder* out);
void Read(Decoder* in, ReachCheckMessage* m);
void Body(const PieceMessage& m, Encoder* out);
void Read(Decoder* in, PieceMessage* m);
void Body(const PieceAckMessage& m, Encoder* out);
void Read(Decoder* in, PieceAckMessage* m);

inline void Body(const WorkingMessage& /*m*/, Encoder* /*out*/) {}
inline void Read(Decoder* /*in*/, WorkingMessage* /*m*/) {}

}  // namespace orrery::replication::bodies
