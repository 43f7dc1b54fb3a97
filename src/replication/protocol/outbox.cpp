#include "replication/protocol/outbox.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

namespace {

constexpr size_t kFrameBytesMax = 1 << 20;  // then the next message begins another frame
constexpr size_t kFrameBytesReserved = 1024;
constexpr size_t kLongBytes = size_t{1} << 20;

// Whether the message tells a peer what this replica of the slot has.
bool IsClaim(const Message& message, SlotId slot) {
  // This reply is about all slots at once.
  if (std::holds_alternative<TurnProbeReplyMessage>(message)) return true;
  const bool shows_clock =
      std::holds_alternative<ProbeReplyMessage>(message) ||
      std::holds_alternative<CountedReplyMessage>(message) || std::holds_alternative<ClockMessage>(message) ||
      std::holds_alternative<HintWantMessage>(message) || std::holds_alternative<ClockTellMessage>(message) ||
      std::holds_alternative<AckMessage>(message);
  return shows_clock && SlotOfMessage(message) == slot;
}

// Only its entry node knows whether a request is still awaited.
bool IsOwnRequest(const Message& message) {
  const auto* const forward = std::get_if<ForwardMessage>(&message);
  return forward != nullptr && forward->request.sent_ms == 0;
}

void DropSummary(SlotId slot, Message* message) {
  auto* summary = std::get_if<SummaryMessage>(message);
  if (summary == nullptr) return;
  std::erase_if(summary->entries, [slot](const auto& entry) { return entry.slot == slot; });
}

}  // namespace

void Outbox::DropDurable() {
  durable_.clear();
  for (auto& [peer, lane] : lanes_) lane.DropDurableIf([](const Parcel&) { return true; });
}

void Outbox::DropClaims(SlotId slot) {
  const auto is_claim = [slot](const Parcel& parcel) {
    Message message;
    return FrameReader(parcel.frame).Next(&message) && IsClaim(message, slot);
  };
  for (auto& [peer, lane] : lanes_) lane.DropDurableIf(is_claim);
  for (auto& [peer, frames] : durable_) {
    const std::string empty = BeginFrame(0, 0);
    for (std::string& frame : frames) {
      const std::string before = std::exchange(frame, empty);
      FrameReader reader(before);
      Message message;
      while (reader.Next(&message)) {
        DropSummary(slot, &message);
        if (!IsClaim(message, slot)) AppendMessage(message, &frame);
      }
    }
    std::erase(frames, empty);
  }
}

void Outbox::OpenLane(NodeId peer, const PieceSizes& sizes, uint16_t loop) {
  lanes_.erase(peer);
  lanes_.try_emplace(peer, sizes, loop, transport_, peer);
}

void Outbox::CloseLane(NodeId peer) {
  lanes_.erase(peer);
  pacer_.OnPeerDown(peer);
}

void Outbox::OnPieceAck(NodeId peer, uint64_t number) {
  if (const auto lane = lanes_.find(peer); lane != lanes_.end()) lane->second.OnAck(number);
}

bool Outbox::IsStillInLane(NodeId peer, uint64_t place) const {
  const auto lane = lanes_.find(peer);
  return lane != lanes_.end() && lane->second.gone() < place && !lane->second.empty();
}

void Outbox::LetRequestsAge(NodeId peer, SlotId slot) {
  if (const auto lane = lanes_.find(peer); lane != lanes_.end()) lane->second.LetRequestsAge(slot);
}

std::optional<uint64_t> Outbox::RenewedMs(NodeId peer) const {
  const auto lane = lanes_.find(peer);
  return lane != lanes_.end() ? lane->second.renewed_ms() : std::nullopt;
}

uint64_t Outbox::Tick() {
  pacer_.Tick();
  uint64_t longest = 0;
  for (auto& [peer, lane] : lanes_) longest = std::max(longest, lane.Tick());
  return longest;
}

bool Outbox::is_backed_up() const {
  return has_parcels_ &&
         std::ranges::any_of(lanes_, [](const auto& entry) { return entry.second.is_backed_up(); });
}

SlowLane* Outbox::LaneFor(NodeId peer, std::optional<SlotId> slot, bool is_long) {
  const auto lane = slot ? lanes_.find(peer) : lanes_.end();
  if (lane == lanes_.end()) return nullptr;
  const bool must_wait = lane->second.Has(*slot) && !ORRERY_MUTATION("long-messages-overtaken-in-their-slot");
  return is_long || must_wait ? &lane->second : nullptr;
}

bool Outbox::IsLongStep(size_t value_bytes) const {
  return value_bytes >= kLongBytes && run_step_ != nullptr;
}

void Outbox::Add(NodeId peer, const Message& message, Queue* queue) {
  const size_t bytes = ValueBytes(message);
  const bool is_long = bytes > whole_bytes_max_ && HasSeparableValue(message);
  const std::optional<SlotId> slot = is_long || has_parcels_ ? SlotOfMessage(message) : std::nullopt;
  SlowLane* const lane = LaneFor(peer, slot, is_long);
  if (lane == nullptr) return Append(message, bytes, &(*queue)[peer]);
  Parcel parcel;
  const auto pack = [&] { parcel = is_long ? Parcel::Split(*slot, message) : Parcel::Whole(*slot, message); };
  IsLongStep(bytes) ? run_step_(bytes, pack) : pack();
  parcel.stays_young = IsOwnRequest(message) && !ORRERY_MUTATION("requests-age-in-the-lane");
  lane->Add(std::move(parcel), queue == &durable_);
  has_parcels_ = true;
}

// If a later reply overtook that of a read and the link then broke, the repeated read would see a later
// write.
void Outbox::SendReply(NodeId peer, SlotId slot, ForwardReplyMessage&& reply) {
  const bool is_long = reply.response.reply.size() > whole_bytes_max_;
  SlowLane* const lane = is_long || has_parcels_ ? LaneFor(peer, slot, is_long) : nullptr;
  if (lane == nullptr) return SendDurable(peer, std::move(reply));
  lane->Add(is_long ? Parcel::SplitReply(slot, std::move(reply)) : Parcel::Whole(slot, std::move(reply)),
            /*is_durable=*/true);
  has_parcels_ = true;
}

void Outbox::Append(const Message& message, size_t value_bytes, Frames* frames) {
  if (IsLongStep(value_bytes)) {
    // The message gets its own frame, because others may be sent while it is copied.
    std::string frame = BeginFrame(0, 0);
    run_step_(value_bytes, [&] { AppendMessage(message, &frame); });
    frames->push_back(std::move(frame));
    return;
  }
  if (frames->empty() || frames->back().size() > kFrameBytesMax) {
    std::string& frame = frames->emplace_back();
    frame.reserve(kFrameBytesReserved);
    frame.append(BeginFrame(0, 0));  // Flush sets the times
  }
  AppendMessage(message, &frames->back());
}

void Outbox::Flush(Queue* queue, causality::HybridTime time, uint64_t now_ms) {
  const std::string begin = BeginFrame(time, now_ms);
  for (auto& [peer, frames] : *queue) {
    for (std::string& frame : frames) {
      frame.replace(0, begin.size(), begin);
      transport_->Send(peer, std::move(frame));
    }
    frames.clear();
  }
  if (!std::exchange(has_parcels_, false)) return;
  for (auto& [peer, lane] : lanes_) {
    lane.Release(queue == &durable_, begin);
    has_parcels_ = has_parcels_ || !lane.empty();
  }
}

}  // namespace orrery::replication
