#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "orrery/causality/event.h"
#include "orrery/causality/slot_clock.h"
#include "orrery/causality/voided_set.h"
#include "orrery/replication/request.h"
#include "replication/slots/old_incarnations.h"
#include "replication/slots/ownership_table.h"
#include "replication/slots/slot_image.h"

namespace orrery::replication {

/// The messages that nodes send each other about slots. A frame consists of the sender's clocks and any
/// number of messages; docs/internals/peer-protocol.md describes the bytes. Type numbers are part of the
/// protocol, so never reuse one.

/// A request on its way to the coordinator of its slot.
struct ForwardMessage {
  static constexpr uint8_t kType = 1;
  uint64_t request_id = 0;  ///< chosen by the sender; the upper 16 bits are the sender's loop
  uint8_t hops = 0;
  /// The age of the request when this frame left. It includes the time at earlier nodes, so passing a request
  /// on does not make it look younger.
  uint64_t age_ms = 0;
  /// If the sender is a home of the slot: its count of remote changes (RemoteChanges) for the receiver. It
  /// answers the question that a quorum read would otherwise ask. 0: the sender is not a home.
  uint64_t count = 0;
  Request request;
  /// If not 0: the last request of this slot that the sender has got back from the receiver (GivenBack).
  uint64_t resumes_after = 0;
};

/// The coordinator's answer to a ForwardMessage.
struct ForwardReplyMessage {
  static constexpr uint8_t kType = 2;
  uint64_t request_id = 0;
  Response response;
  /// If the counter is not 0, the reply is bound to this event of the sender's. The receiver is a home of the
  /// slot, and may show the reply once it has committed the event.
  causality::Dot after{};
};

/// "Are your events of the slot on W nodes, up to this one?" Sent if a reply is bound to an event that has
/// not arrived.
struct CommitAskMessage {
  static constexpr uint8_t kType = 38;
  SlotId slot = 0;
  causality::Dot upto;
};

/// "They are, up to this one." This may be less than what was asked about.
struct CommitTellMessage {
  static constexpr uint8_t kType = 39;
  SlotId slot = 0;
  causality::Dot upto;
};

/// The reply that belongs to an event. The coordinator sends it to the homes along with the event.
struct ReceiptMessage {
  static constexpr uint8_t kType = 41;
  SlotId slot = 0;
  NodeId entry;
  uint64_t request_id = 0;
  causality::Dot event;
  std::string reply;
};

/// "I have lost this coordinator. Do you have the receipt for my request, and its event?"
struct ReceiptAskMessage {
  static constexpr uint8_t kType = 42;
  SlotId slot = 0;
  uint64_t request_id = 0;
  /// Until the asker has the receipt, this names only the coordinator's node, and the counter is 0.
  causality::Dot event;
};

struct ReceiptTellMessage {
  static constexpr uint8_t kType = 43;
  SlotId slot = 0;
  uint64_t request_id = 0;
  causality::Dot event;    ///< of the receipt; otherwise as in the question
  bool has_event = false;  ///< committed
  std::string reply = {};  ///< only if the asker lacked the receipt
};

/// An event for a home, from its coordinator or from another node that has seen that the home lacks it.
struct EventMessage {
  static constexpr uint8_t kType = 3;
  uint64_t committed = 0;  ///< all events of the same actor up to this counter are on W nodes
  causality::EventPtr event;
};

/// "I have committed all events of this actor up to this one."
struct AckMessage {
  static constexpr uint8_t kType = 4;
  SlotId slot = 0;
  causality::Dot upto;
};

/// The question of a quorum read: "Do you have any event that this clock does not cover?"
struct ProbeMessage {
  static constexpr uint8_t kType = 5;
  SlotId slot = 0;
  uint64_t probe_id = 0;     ///< ascending for each coordinator and slot
  bool as_fallback = false;  ///< asked in place of a home that is out of reach: compare your hints
  causality::SlotClock clock;
};

/// The answer to a probe. Events that the asker lacks are sent before it on the same link, if they are still
/// in the backlog.
struct ProbeReplyMessage {
  static constexpr uint8_t kType = 6;
  SlotId slot = 0;
  uint64_t probe_id = 0;
  bool equal = false;          ///< our clock is the same as the probe's, and `clock` is left out
  causality::SlotClock clock;  ///< what we have committed; for a fallback, what its hints cover
};

/// The head of a question to the loop that has the same slots as the asker.
struct LoopQuestion {
  uint64_t id = 0;  ///< ascending for each asking loop
  uint16_t loop = 0;
  uint16_t loops = 1;  ///< the number of the asker's loops
};

/// "Has anything but my own events changed the slots whose first home I am?" One question serves all quorum
/// reads in a turn of the asking loop. A receiver with a different number of loops does not answer.
struct TurnProbeMessage : LoopQuestion {
  static constexpr uint8_t kType = 28;
};

/// The answer. If the count is still the same as before, nothing has changed.
struct TurnProbeReplyMessage {
  static constexpr uint8_t kType = 29;
  uint64_t id = 0;
  uint16_t loop = 0;   ///< the asker's
  uint64_t count = 0;  ///< never 0
};

/// "In which state would you read these slots now?" One question serves all home reads in a turn of the
/// asking loop.
struct ReadAskMessage : LoopQuestion {
  static constexpr uint8_t kType = 49;
  std::vector<SlotId> slots;
};

struct ReadGrantMessage {
  static constexpr uint8_t kType = 50;
  uint64_t id = 0;
  uint16_t loop = 0;        ///< the asker's
  uint64_t wall_ms = 0;     ///< the time at which the reads run
  uint64_t expired_ms = 0;  ///< a read with an earlier instant may be late
  /// One for each slot; 0 if its reads must be forwarded. Empty if that holds for all slots of the sender.
  std::vector<uint64_t> fingerprints = {};
};

/// A ProbeReplyMessage for the slot's first home, if that node has asked for the count before.
struct CountedReplyMessage : ProbeReplyMessage {
  static constexpr uint8_t kType = 30;
  uint64_t count = 0;  ///< of remote changes (RemoteChanges) at the time of the answer; never 0
};

/// "This is my clock." The receiver may have events that the sender lacks, or lack events that it has. It
/// answers with events or a BehindMessage.
struct ClockMessage {
  static constexpr uint8_t kType = 7;
  SlotId slot = 0;
  bool answer = false;  ///< answers another ClockMessage, and is not answered by a third
  causality::SlotClock clock;
};

/// "What do you have of this slot?" Sent by the entry node of a client that waits for copies.
struct ClockAskMessage {
  static constexpr uint8_t kType = 26;
  SlotId slot = 0;
  uint64_t ask_id = 0;        ///< chosen by the asker
  bool wants_synced = false;  ///< for WAITAOF
};

/// The answer to a ClockAskMessage.
struct ClockTellMessage {
  static constexpr uint8_t kType = 27;
  SlotId slot = 0;
  uint64_t ask_id = 0;
  bool is_home = false;
  causality::SlotClock clock;  ///< what we have committed; for a fallback, what its hints cover
  std::optional<causality::SlotClock> synced = {};  ///< what a home has on disk, if it was asked for that
};

/// "You lack more than my backlog has. Merge the slot from me."
struct BehindMessage {
  static constexpr uint8_t kType = 8;
  SlotId slot = 0;
};

/// Asks for the next part of an image of the slot. The image is the slot as it is when part 0 is asked for.
/// With `compare`, the source may answer with a MergeTreeMessage instead, because the requester has rows to
/// compare.
struct MergeRequestMessage {
  static constexpr uint8_t kType = 9;
  SlotId slot = 0;
  uint64_t merge_id = 0;
  uint32_t part = 0;
  bool compare = false;  ///< in part 0
  uint64_t rows = 0;     ///< the number of the requester's rows, if `compare`
  uint64_t digest = 0;   ///< the requester's digest of the slot, if `compare`
};

/// One part of an image: rows in key order.
struct MergePartMessage {
  static constexpr uint8_t kType = 10;
  SlotId slot = 0;
  uint64_t merge_id = 0;
  uint32_t part = 0;
  bool last = false;
  bool gone = false;  ///< the source does not have this image, or no longer has it: start again
  /// The ranges that a damaged source could not read. In the last part only.
  std::vector<KeyRange> holes;
  std::vector<std::pair<std::string, std::string>> rows;
  /// The clock and the voided set of the image. In part 0 only.
  causality::SlotClock clock;
  causality::VoidedSet voided;
};

/// An event that a fallback should keep for a home that is out of reach.
struct HintMessage {
  static constexpr uint8_t kType = 11;
  NodeId home;
  uint64_t since = 0;  ///< acknowledge only if you have all events of the actor after this counter
  causality::EventPtr event;
};

/// "I have all events of this actor for this home, up to this one."
struct HintAckMessage {
  static constexpr uint8_t kType = 12;
  NodeId home;
  SlotId slot = 0;
  causality::Dot upto;   ///< with `refused`: the first event that was not taken
  bool refused = false;  ///< the store is full, or an event before this one is missing
};

/// "I have hints for you in this slot. What do you already have?"
struct HintOfferMessage {
  static constexpr uint8_t kType = 13;
  SlotId slot = 0;
};

/// The home's answer to a HintOfferMessage.
struct HintWantMessage {
  static constexpr uint8_t kType = 14;
  SlotId slot = 0;
  causality::SlotClock clock;   ///< send the events that this does not cover
  causality::SlotClock synced;  ///< delete the hints that this covers: they are on the home's disk
};

/// Asks for more of an image that is being compared. Without `wants`, the requester needs nothing more.
struct MergeAskMessage {
  static constexpr uint8_t kType = 24;
  struct Want {
    KeyRange range;
    /// 0: send the rows. Otherwise, send the hashes of pieces with this many rows.
    uint64_t piece_rows = 0;
    bool operator==(const Want&) const = default;
  };
  SlotId slot = 0;
  uint64_t merge_id = 0;
  uint32_t step = 0;        ///< 1, 2, 3, ...
  std::vector<Want> wants;  ///< ascending, without overlaps
};

/// Answers the wants of a MergeAskMessage in their order, as far as the limit for one message allows. The
/// answer consists of rows in key order, or of pieces that cover the want without gaps. Step 0 answers a
/// MergeRequestMessage, as if it had asked for pieces of the whole slot.
struct MergeTreeMessage {
  static constexpr uint8_t kType = 25;
  struct Piece {
    std::string end;
    RangeHash hash;
  };
  SlotId slot = 0;
  uint64_t merge_id = 0;
  uint32_t step = 0;
  bool complete = false;  ///< all wants are answered; otherwise, only keys before `until` are
  std::string until;
  std::vector<Piece> pieces;
  std::vector<std::pair<std::string, std::string>> rows;
  /// These four describe the image. In step 0 only.
  causality::SlotClock clock;
  causality::VoidedSet voided;
  uint64_t image_rows = 0;
  uint64_t image_digest = 0;
};

/// A consistent summary of many slots: the cheap first step of anti-entropy.
struct SummaryMessage {
  static constexpr uint8_t kType = 15;
  struct Entry {
    SlotId slot = 0;
    uint64_t clock_hash = 0;
    uint64_t digest = 0;
  };
  std::vector<Entry> entries;
};

/// Bytes for the membership module. Replication does not read them.
struct GossipMessage {
  static constexpr uint8_t kType = 16;
  std::string bytes;
};

/// A packet of the message bus. Replication does not read it.
struct BusMessage {
  static constexpr uint8_t kType = 48;
  std::shared_ptr<const std::string> packet;
};

/// "How many keys do your slots have?" For every loop of the receiver.
struct SurveyMessage {
  static constexpr uint8_t kType = 17;
  static constexpr uint8_t kAllDatabases = 255;
  uint64_t survey_id = 0;    ///< chosen by the asker; the upper 16 bits are its loop
  uint8_t db = 0;            ///< or kAllDatabases, which counts rows instead of keys
  bool skips_slots = false;  ///< the asker wants only the oldest flush
};

/// The answer of one loop, as of its last commit.
struct SurveyReplyMessage {
  static constexpr uint8_t kType = 18;
  struct Entry {
    SlotId slot = 0;
    uint64_t clock_hash = 0;
    uint64_t keys = 0;
    bool operator==(const Entry&) const = default;
  };
  uint64_t survey_id = 0;
  uint16_t loop = 0;
  uint16_t loops = 1;
  /// The loop's slots of which its node is a home in service. If a slot has no entry, it has never held
  /// anything.
  std::bitset<kSlotCount> in_service;
  std::vector<Entry> entries;              ///< ascending
  std::vector<SlotId> hinted;              ///< slots for which the loop keeps hints, for any home
  causality::HybridTime oldest_flush = 0;  ///< of the database, among those that the loop runs; 0: none
};

/// One step of pruning old incarnations, for many slots (docs/internals/replication.md). For every loop that
/// owns one of the slots.
struct PruneAskMessage {
  static constexpr uint8_t kType = 19;
  enum class Step : uint8_t {
    kHints = 1,    ///< Do you keep a hint that would be their next event? Homes: would you also agree?
    kAgree = 2,    ///< Homes: do you have exactly these events, on disk? If so, take no more in this round.
    kConfirm = 3,  ///< Is that still so, and do you keep no such hint? If so, take none in this round.
    kPrune = 4,    ///< Homes: all nodes agreed. Prune the incarnations.
    kGiveUp = 5,   ///< A node did not agree: the freeze ends.
  };
  struct Entry {
    SlotId slot = 0;
    uint64_t homes_hash = 0;  ///< of the slot's homes, according to the asker
    OldIncarnations incarnations;
    bool operator==(const Entry&) const = default;
  };
  uint64_t round = 0;  ///< chosen by the asker; the upper 16 bits are its loop
  Step step = Step::kHints;
  uint64_t members_hash = 0;  ///< of all members, according to the asker
  std::vector<Entry> entries;
};

/// The answer to a PruneAskMessage. There is none for kGiveUp.
struct PruneAnswerMessage {
  static constexpr uint8_t kType = 20;
  struct Entry {
    SlotId slot = 0;
    bool agrees = false;
    bool operator==(const Entry&) const = default;
  };
  uint64_t round = 0;
  PruneAskMessage::Step step = PruneAskMessage::Step::kHints;
  std::vector<Entry> entries;
};

/// "These are the latest placement records that I have." For every loop of the receiver.
struct OwnershipMessage {
  static constexpr uint8_t kType = 32;
  std::vector<PlacementRecord> records;
};

/// The hash of all placement records. A receiver with a different hash answers with its digests.
struct OwnershipHashMessage {
  static constexpr uint8_t kType = 33;
  uint64_t hash = 0;
};

/// The hashes of all chunks of the ownership table. The receiver sends the records of the chunks that differ.
struct OwnershipDigestsMessage {
  static constexpr uint8_t kType = 34;
  bool answer = false;  ///< answers another OwnershipDigestsMessage, and is not answered by a third
  OwnershipTable::Digests digests{};
};

/// "Give me this placement. I have what this clock covers." Sent by the target of a transfer to its source.
struct TransferAskMessage {
  static constexpr uint8_t kType = 35;
  SlotId slot = 0;
  uint8_t index = 0;
  uint64_t version = 0;  ///< the one that the target knows, which will be replaced
  causality::SlotClock clock;
};

/// "The placement is yours. You may answer reads once you cover this clock." Sent after the slot's records.
struct TransferGrantMessage {
  static constexpr uint8_t kType = 36;
  SlotId slot = 0;
  uint8_t index = 0;
  uint64_t version = 0;
  causality::SlotClock clock;
};

/// "Do you reach me?", asked by the target of a transfer, and the answer "I do".
struct ReachCheckMessage {
  static constexpr uint8_t kType = 37;
  SlotId slot = 0;
  uint16_t loops = 0;  ///< 0 in the question; in the answer, the number of loops of the answering node
};

/// "One of my loops is at long work, so my answers come late." For every loop of the receiver.
struct WorkingMessage {
  static constexpr uint8_t kType = 40;
};

/// A part of the value of a long message (SlowLane).
struct PieceMessage {
  static constexpr uint8_t kType = 44;
  uint16_t loop = 0;  ///< of the sender
  uint64_t number = 0;
  uint64_t value_bytes = 0;
  uint64_t offset = 0;
  /// Both point into the frame or the value. `rest` comes with the last piece: a frame with the message,
  /// which lacks its value.
  std::string_view bytes;
  std::string_view rest;
};

/// "I have this loop's pieces up to this one."
struct PieceAckMessage {
  static constexpr uint8_t kType = 45;
  uint16_t loop = 0;
  uint64_t number = 0;
};

/// "Send this back when you have read it" (EventPacer).
struct EchoMessage {
  static constexpr uint8_t kType = 46;
  SlotId slot = 0;  ///< of the event before it, so that it takes the same way
  bool answer = false;
  uint64_t number = 0;
};

/// "This is how full I am." For every loop of the receiver.
struct FillMessage {
  static constexpr uint8_t kType = 55;
  uint64_t number = 0;  ///< ascending within an incarnation
  uint64_t bytes = 0;
  uint64_t limit = 0;  ///< 0: none
  uint64_t grown = 0;  ///< all bytes that this incarnation has added
  uint64_t keys = 0;
  uint64_t evictable_keys = 0;
  bool is_stuck = false;  ///< eviction does not help, so clients must not add data

  uint64_t excess() const { return limit != 0 && bytes > limit ? bytes - limit : 0; }
};

using Message =
    std::variant<ForwardMessage, ForwardReplyMessage, EventMessage, AckMessage, ProbeMessage,
                 ProbeReplyMessage, TurnProbeMessage, TurnProbeReplyMessage, CountedReplyMessage,
                 ClockMessage, ClockAskMessage, ClockTellMessage, BehindMessage, CommitAskMessage,
                 CommitTellMessage, MergeRequestMessage, MergePartMessage, HintMessage, HintAckMessage,
                 HintOfferMessage, HintWantMessage, SummaryMessage, FillMessage, GossipMessage, SurveyMessage,
                 SurveyReplyMessage, OwnershipMessage, OwnershipHashMessage, OwnershipDigestsMessage,
                 TransferAskMessage, TransferGrantMessage, ReachCheckMessage, PruneAskMessage,
                 PruneAnswerMessage, MergeAskMessage, MergeTreeMessage, BusMessage, WorkingMessage,
                 ReceiptMessage, ReceiptAskMessage, ReceiptTellMessage, PieceMessage, PieceAckMessage,
                 EchoMessage, ReadAskMessage, ReadGrantMessage>;

/// The size of the values in the message; 0 for types without values. All other parts of a message are small.
size_t ValueBytes(const Message& message);

/// Appends the message to a frame that BeginFrame has started.
void AppendMessage(const Message& message, std::string* frame);

/// Starts a frame with the sender's hybrid time and monotonic clock.
std::string BeginFrame(causality::HybridTime time, uint64_t sent_ms);

/// Reads the messages of a frame. Skips and counts those of unknown types, which newer versions may send.
class FrameReader {
 public:
  explicit FrameReader(std::string_view frame);
  causality::HybridTime time() const { return time_; }
  uint64_t sent_ms() const { return sent_ms_; }
  /// Reads the next message of a known type. False at the end and at malformed bytes; ok() tells which.
  bool Next(Message* message);
  bool ok() const { return in_.ok(); }
  size_t unknown() const { return unknown_; }

 private:
  Decoder in_;
  causality::HybridTime time_ = 0;
  uint64_t sent_ms_ = 0;
  size_t unknown_ = 0;
};

/// The slot that the message is about, and thus the loop that handles it. nullopt if it is not about one
/// slot.
std::optional<SlotId> SlotOfMessage(const Message& message);

}  // namespace orrery::replication
