#include "replication/protocol/messages.h"

#include "replication/protocol/message_bodies.h"

namespace orrery::replication {
namespace {

// Room for everything in a message except its values.
constexpr size_t kRestBytes = 256;
// Room for the two lengths that precede a row's key and value.
constexpr size_t kRowBytes = 2 * Encoder::kVarintBytesMax;

// Writes the length of the body, which starts at `begin` and ends the frame, into the `width` bytes before
// it. If the length needs more or fewer bytes, the body moves.
void SetLength(size_t begin, size_t width, std::string* frame) {
  PieceEncoder<Encoder::kVarintBytesMax> length;
  length.PutVarint(frame->size() - begin);
  if (length.bytes().size() == width) {
    length.bytes().copy(&(*frame)[begin - width], width);
  } else {
    frame->replace(begin - width, width, length.bytes());
  }
}

template <typename M>
size_t ValueBytesOf(const M& message) {
  if constexpr (requires { message.event->bytes; }) {
    return message.event->bytes.size();
  } else if constexpr (requires { message.request; }) {
    return RequestBytes(message.request);
  } else if constexpr (requires { message.rest; }) {
    return message.bytes.size();
  } else if constexpr (requires { message.packet; }) {
    return message.packet->size();
  } else if constexpr (requires { message.response; }) {
    return message.response.reply.size();
  } else if constexpr (requires { message.rows.front().second; }) {
    size_t bytes = 0;
    for (const auto& [row_key, row] : message.rows) bytes += row_key.size() + row.size() + kRowBytes;
    return bytes;
  } else {
    return 0;
  }
}

// Puts a length in front that is likely as wide as the final one, so that the body need not move. Returns
// that width in bytes. A large body gets all of its memory at once.
size_t BeginBody(size_t value_bytes, Encoder* out, std::string* frame) {
  const size_t begin = frame->size();
  const bool is_large = value_bytes >= Encoder::kLargeBytes;
  if (is_large) frame->reserve(begin + value_bytes + kRestBytes);
  out->PutVarint(value_bytes + (is_large ? kRestBytes / 4 : 0));
  return frame->size() - begin;
}

// Decodes the body as the alternative whose kType is `type`. Returns false if there is none.
template <size_t I = 0>
bool ReadAs(uint8_t type, Decoder* in, Message* message) {
  if constexpr (I < std::variant_size_v<Message>) {
    using M = std::variant_alternative_t<I, Message>;
    if (type != M::kType) return ReadAs<I + 1>(type, in, message);
    bodies::Read(in, &message->emplace<M>());
    return true;
  } else {
    return false;
  }
}

}  // namespace

size_t ValueBytes(const Message& message) {
  return std::visit([](const auto& m) { return ValueBytesOf(m); }, message);
}

void AppendMessage(const Message& message, std::string* frame) {
  std::visit(
      [frame](const auto& m) {
        Encoder out(frame);
        out.PutU8(m.kType);
        const size_t width = BeginBody(ValueBytesOf(m), &out, frame);
        const size_t begin = frame->size();
        bodies::Body(m, &out);
        SetLength(begin, width, frame);
      },
      message);
}

std::string BeginFrame(causality::HybridTime time, uint64_t sent_ms) {
  std::string frame;
  Encoder encoder(&frame);
  encoder.PutU64(time);
  encoder.PutU64(sent_ms);
  return frame;
}

FrameReader::FrameReader(std::string_view frame) : in_(frame) {
  time_ = in_.GetU64();
  sent_ms_ = in_.GetU64();
}

bool FrameReader::Next(Message* message) {
  while (in_.ok() && in_.remaining() > 0) {
    const uint8_t type = in_.GetU8();
    Decoder body(in_.GetBytes());
    if (!in_.ok()) return false;
    if (!ReadAs(type, &body, message)) {
      ++unknown_;
      continue;
    }
    if (body.done()) return true;
    in_.Fail();
  }
  return false;
}

std::optional<SlotId> SlotOfMessage(const Message& message) {
  return std::visit(
      [](const auto& m) -> std::optional<SlotId> {
        if constexpr (requires { m.slot; }) {
          return m.slot;
        } else if constexpr (requires { m.event; }) {
          return m.event->slot;
        } else if constexpr (requires { m.request; }) {
          return m.request.slot;
        } else {
          return std::nullopt;
        }
      },
      message);
}

}  // namespace orrery::replication
