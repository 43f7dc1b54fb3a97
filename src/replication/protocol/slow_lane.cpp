#include "replication/protocol/slow_lane.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/protocol/record_format.h"
#include "replication/protocol/step.h"

namespace orrery::replication {
namespace {

// Null unless the message is an event or a hint.
causality::EventPtr* EventIn(Message* message) {
  if (auto* const hint = std::get_if<HintMessage>(message)) return &hint->event;
  auto* const event = std::get_if<EventMessage>(message);
  return event != nullptr ? &event->event : nullptr;
}

Parcel SplitRequest(const ForwardMessage& forward) {
  const Request& request = forward.request;
  Request stub({}, request.slot);
  stub.args.Append("");
  stub.instant = request.instant;  // for Renew
  Parcel parcel =
      Parcel::Whole(request.slot, ForwardMessage{forward.request_id, forward.hops, forward.age_ms,
                                                 forward.count, std::move(stub), forward.resumes_after});
  parcel.value = LongValue(EncodeLongRequest(request));
  return parcel;
}

size_t BytesOf(const Parcel& parcel) {
  return sizeof(parcel) + parcel.frame.size() + parcel.value.size();
}

}  // namespace

// ---- messages and their values ----

LongValue::LongValue(std::vector<SharedBytes> parts) : parts_(std::move(parts)) {
  for (const SharedBytes& part : parts_) size_ += part.view.size();
}

std::string_view LongValue::Take(size_t bytes_max, std::string* buffer) {
  const size_t wanted = std::min(bytes_max, size_ - taken_);
  taken_ += wanted;
  if (parts_[next_].view.size() >= wanted) return TakeFromOnePart(wanted);
  for (buffer->clear(); buffer->size() < wanted;) buffer->append(TakeFromOnePart(wanted - buffer->size()));
  return *buffer;
}

std::string_view LongValue::TakeFromOnePart(size_t bytes_max) {
  std::string_view& part = parts_[next_].view;
  const std::string_view bytes = part.substr(0, bytes_max);
  part.remove_prefix(bytes.size());
  if (part.empty()) ++next_;
  return bytes;
}

bool HasSeparableValue(const Message& message) {
  return std::holds_alternative<ForwardMessage>(message) || std::holds_alternative<EventMessage>(message) ||
         std::holds_alternative<HintMessage>(message);
}

Parcel Parcel::Whole(SlotId slot, const Message& message) {
  Parcel parcel{slot, BeginFrame(0, 0)};
  AppendMessage(message, &parcel.frame);
  return parcel;
}

Parcel Parcel::Split(SlotId slot, const Message& message) {
  if (const auto* const forward = std::get_if<ForwardMessage>(&message)) return SplitRequest(*forward);
  Message rest = message;
  causality::EventPtr& event = *EventIn(&rest);
  LongValue value({SharedBytes{event->bytes, event}});
  event = causality::MakeEventPtr({slot, event->dot, 0, {}, {}});
  return {slot, Whole(slot, rest).frame, std::move(value)};
}

Parcel Parcel::SplitReply(SlotId slot, ForwardReplyMessage&& reply) {
  LongValue value({SharedBytes::Of(std::exchange(reply.response.reply, {}))});
  const size_t bytes = value.size();
  return {slot, Whole(slot, std::move(reply)).frame, std::move(value), bytes};
}

bool JoinParcel(std::string_view frame, std::string value, Message* message) {
  if (!FrameReader(frame).Next(message)) return false;
  if (auto* const forward = std::get_if<ForwardMessage>(message)) {
    const auto input = std::make_shared<std::string>(std::move(value));
    Decoder in(*input);
    const Instant renewed = forward->request.instant;
    forward->request = DecodeRequest(&in, input);
    if (renewed.ms != 0) forward->request.instant = renewed;
    return in.done();
  }
  if (auto* const reply = std::get_if<ForwardReplyMessage>(message)) {
    reply->response.reply = std::move(value);
    return true;
  }
  causality::EventPtr* const event = EventIn(message);
  if (event == nullptr || IdOfPart(value) != std::pair((*event)->slot, (*event)->dot)) return false;
  *event = std::make_shared<const causality::EncodedEvent>(
      causality::EncodedEvent{(*event)->slot, (*event)->dot, std::move(value)});
  return true;
}

// ---- sending ----

void SlowLane::Add(Parcel parcel, bool is_durable) {
  ++added_;
  ++counts_[parcel.slot];
  bytes_ += BytesOf(parcel);
  reply_bytes_ += parcel.reply_bytes;
  (is_durable ? durable_ : now_).push_back(std::move(parcel));
}

bool SlowLane::is_backed_up() const {
  return !line_.empty() && reply_bytes_ - line_.front().reply_bytes > sizes_.backed_up_bytes;
}

void SlowLane::Uncount(const Parcel& parcel) {
  if (--counts_[parcel.slot] == 0) counts_.erase(parcel.slot);
  bytes_ -= BytesOf(parcel);
  reply_bytes_ -= parcel.reply_bytes;
}

void SlowLane::DropDurableIf(const std::function<bool(const Parcel&)>& condition) {
  for (Parcel& parcel : std::exchange(durable_, {}))
    condition(parcel) ? Uncount(parcel) : durable_.push_back(std::move(parcel));
}

// A parcel has the time at which it got in line, so that the receiver knows the true age of a request.
void SlowLane::Release(bool durable_ones, const std::string& frame_start) {
  for (Parcel& parcel : std::exchange(durable_ones ? durable_ : now_, {})) {
    parcel.frame.replace(0, frame_start.size(), frame_start);
    parcel.lined_up_tick = ticks_;
    line_.push_back(std::move(parcel));
  }
  if (!line_.empty() && acknowledged() > sent_before_fit_) FitPiecesToLink();
  while (!line_.empty()) {
    Parcel& first = line_.front();
    if (first.value.empty()) {
      Uncount(first);
      if (first.stays_young) Renew(frame_start, &first.frame);
      transport_.Send(peer_, std::move(first.frame));
    } else {
      const size_t room = RoomForPiece();
      if (room == 0) return;
      if (!SendPiece(frame_start, room)) continue;
      Uncount(first);
    }
    line_.pop_front();
  }
}

// Runs once in each round trip. All other messages wait behind the pieces that the link has not yet carried.
// A long round trip is no reason for small pieces: the link may be long, or the peer busy. Nor is a queue of
// other messages, because they would starve the lane.
void SlowLane::FitPiecesToLink() {
  sent_before_fit_ = sent_;
  const size_t unsent = transport_.UnsentBytes(peer_);
  const bool is_flooded = unsent > 2 * WindowOf(piece_bytes_) && !ORRERY_MUTATION("pieces-yield-to-a-flood");
  if (unsent == 0 || is_flooded || ORRERY_MUTATION("pieces-never-shrink")) {
    piece_bytes_ += has_shrunk_ ? piece_bytes_ / 4 : piece_bytes_;
  } else if (IsLongQueue(unsent)) {
    piece_bytes_ /= 2;
    has_shrunk_ = true;
  }
  piece_bytes_ = std::clamp(piece_bytes_, smallest_piece(), sizes_.piece_bytes);
}

size_t SlowLane::RoomForPiece() const {
  // What waits here does not count for the link's own limit. Only the longest messages need that much room.
  constexpr size_t kLikeTheFirstMax = 512;
  const LongValue& first = line_.front().value;
  const size_t waiting_max = std::min(sizes_.waiting_bytes_max, kLikeTheFirstMax * BytesOf(line_.front()));
  if (bytes_ - first.taken() > waiting_max || ORRERY_MUTATION("pieces-sent-at-once"))
    return sizes_.piece_bytes;
  return unacknowledged_bytes_ < WindowOf(piece_bytes_) ? piece_bytes_ : 0;
}

bool SlowLane::SendPiece(const std::string& frame_start, size_t bytes_max) {
  ORRERY_MARK("piece of a long message sent");
  LongValue& value = line_.front().value;
  std::string buffer;
  PieceMessage piece{loop_, ++sent_, value.size(), value.taken(), {}, {}};
  piece.bytes = value.Take(bytes_max, &buffer);
  unacknowledged_bytes_ += unacknowledged_.emplace_back(piece.bytes.size());
  const bool is_last = value.taken() == value.size();
  std::string rest = is_last ? line_.front().frame : "";
  if (is_last && line_.front().stays_young) Renew(frame_start, &rest);
  piece.rest = rest;
  std::string frame = frame_start;
  AppendMessage(piece, &frame);
  transport_.Send(peer_, std::move(frame));
  return is_last;
}

// Makes a request look as if it were sent only now. The receiver would take an old entry clock for a wrong
// one.
void SlowLane::Renew(const std::string& frame_start, std::string* frame) {
  FrameReader old(*frame);
  renewed_ms_ = FrameReader(frame_start).sent_ms();
  const uint64_t waited_ms = *renewed_ms_ - old.sent_ms();
  Message message;
  if (waited_ms == 0 || !old.Next(&message)) return;
  std::get<ForwardMessage>(message).request.instant.entry_clock_ms += waited_ms;
  std::string renewed = frame_start;
  AppendMessage(message, &renewed);
  *frame = std::move(renewed);
}

void SlowLane::LetRequestsAge(SlotId slot) {
  const auto let_age = [slot](Parcel& parcel) { parcel.stays_young &= parcel.slot != slot; };
  std::ranges::for_each(now_, let_age);
  std::ranges::for_each(line_, let_age);
}

void SlowLane::OnAck(uint64_t number) {
  Acknowledge(number);
  silent_ticks_ = 0;
}

// The number may be one of an earlier link.
void SlowLane::Acknowledge(uint64_t number) {
  for (; !unacknowledged_.empty() && acknowledged() < number; unacknowledged_.pop_front())
    unacknowledged_bytes_ -= unacknowledged_.front();
}

// Acknowledgements may take another link, and get lost there. So after a long silence, the lane goes on
// without them. But if the link is merely slow, more pieces would pile up before all other messages.
uint64_t SlowLane::Tick() {
  constexpr uint64_t kSilentTicksMax = 10;
  ++ticks_;
  if (unacknowledged_.empty()) return 0;
  const bool has_moved = silent_ticks_++ == 0;
  const bool is_silent = silent_ticks_ > kSilentTicksMax || ORRERY_MUTATION("pieces-outrun-a-slow-link");
  if (is_silent &&
      (!IsLongQueue(transport_.UnsentBytes(peer_)) || ORRERY_MUTATION("full-links-taken-for-silent")))
    Acknowledge(sent_);
  if (!has_moved || line_.empty() || ORRERY_MUTATION("moving-lanes-not-reported")) return 0;
  return ticks_ - line_.front().lined_up_tick;
}

// ---- receiving ----

std::optional<std::string> PieceCollector::Add(const PieceMessage& piece) {
  if (piece.offset == 0) {
    std::string().swap(value_);
    value_.reserve(piece.value_bytes);
  }
  if (piece.offset != value_.size()) return std::nullopt;
  value_.append(piece.bytes);
  return value_.size() == piece.value_bytes ? std::optional(std::exchange(value_, {})) : std::nullopt;
}

}  // namespace orrery::replication
