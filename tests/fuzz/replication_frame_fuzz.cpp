// Invariants of the frames between nodes. Reading may only fail by returning ok() == false, and a reader that
// has ended stays ended. A message that was read can be written and read back unchanged, because every
// message has a single encoding.

#include "fuzz/fuzz_target.h"
#include "orrery/base/check.h"
#include "orrery/causality/event.h"
#include "replication/protocol/messages.h"
#include "replication/protocol/slow_lane.h"
#include "replication/sample_messages.h"

namespace orrery::replication {
namespace {

std::string Written(const Message& message) {
  std::string bytes;
  AppendMessage(message, &bytes);
  return bytes;
}

void CheckRoundTrip(const Message& message) {
  const std::string bytes = Written(message);
  const std::string frame = BeginFrame(1, 2) + bytes;
  FrameReader reader(frame);
  Message again;
  ORRERY_CHECK(reader.Next(&again));
  ORRERY_CHECK(again.index() == message.index() && Written(again) == bytes);
  Message none;
  ORRERY_CHECK(!reader.Next(&none) && reader.ok());
}

// Replicas decode an event completely before they apply it.
void CheckEvent(const causality::EventPtr& encoded) {
  causality::Event event;
  if (!causality::DecodeEvent(encoded->bytes, &event)) return;
  ORRERY_CHECK(event.slot == encoded->slot && event.dot == encoded->dot);
  causality::Event again;
  ORRERY_CHECK(causality::DecodeEvent(causality::EncodeEvent(event), &again) && again == event);
}

void CheckMessage(const Message& message) {
  if (const auto slot = SlotOfMessage(message)) ORRERY_CHECK(*slot < kSlotCount);
  if (const auto* event = std::get_if<EventMessage>(&message)) CheckEvent(event->event);
  if (const auto* hint = std::get_if<HintMessage>(&message)) CheckEvent(hint->event);
}

void CheckAsOnlyPiece(const PieceMessage& piece) {
  Message joined;
  if (JoinParcel(piece.rest, std::string(piece.bytes), &joined)) CheckMessage(joined);
}

void CheckFrame(std::string_view frame) {
  FrameReader reader(frame);
  Message message;
  while (reader.Next(&message)) {
    CheckMessage(message);
    if (const auto* piece = std::get_if<PieceMessage>(&message)) CheckAsOnlyPiece(*piece);
    CheckRoundTrip(message);
    message = Message();
  }
  ORRERY_CHECK(!reader.Next(&message));
}

std::string AsOnlyPiece(const Message& message) {
  Parcel parcel = Parcel::Split(*SlotOfMessage(message), message);
  std::string buffer;
  return BeginFrame(77, 78) + Written(PieceMessage{0, 1, parcel.value.size(), 0,
                                                   parcel.value.Take(SIZE_MAX, &buffer), parcel.frame});
}

/// Its flags announce a strict instant, but the time is 0, which means that there is none.
std::string ForwardWithEmptyInstant() {
  ForwardMessage forward;
  const std::string_view words[] = {"PING"};
  forward.request.args = Arguments(std::span(words));
  forward.request.instant = {1, true, 0};
  std::string bytes = Written(forward);
  const std::string_view end("\1\0\0", 3);  // the time, the entry node's clock, no attachments
  ORRERY_CHECK(bytes.ends_with(end));
  bytes[bytes.size() - end.size()] = 0;
  return bytes;
}

}  // namespace
}  // namespace orrery::replication

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  orrery::replication::CheckFrame({reinterpret_cast<const char*>(data), size});
  return 0;
}

namespace orrery::fuzz {

Seeds MakeSeeds() {
  Seeds seeds;
  std::string all = replication::BeginFrame(77, 78);
  for (const auto& message : replication::SampleMessages()) {
    std::string bytes;
    replication::AppendMessage(message, &bytes);
    seeds.inputs.push_back(replication::BeginFrame(77, 78) + bytes);
    seeds.tokens.push_back(bytes);
    all += bytes;
    if (replication::HasSeparableValue(message)) seeds.inputs.push_back(replication::AsOnlyPiece(message));
  }
  seeds.inputs.push_back(all);
  seeds.inputs.push_back(replication::BeginFrame(77, 78) + replication::ForwardWithEmptyInstant());
  return seeds;
}

}  // namespace orrery::fuzz
