#include "replication/protocol/hold_stamp.h"

#include "orrery/base/codec.h"

namespace orrery::replication {

HoldStamp HoldStamp::Of(const storage::Transaction::Context& hold) {
  return {hold.dot, hold.hlc, hold.birth_floor, hold.may_have_rival, hold.is_only_copy};
}

void HoldStamp::ApplyTo(storage::Transaction::Context* guess) const {
  guess->dot = dot;
  guess->hlc = hlc;
  guess->birth_floor = birth_floor;
  guess->may_have_rival = may_have_rival;
  guess->is_only_copy = is_only_copy;
  guess->has_made_up_dot = false;
}

std::string EncodeHoldStamp(const HoldStamp& stamp) {
  std::string bytes;
  Encoder out(&bytes);
  causality::Encode(stamp.dot, &out);
  out.PutU64(stamp.hlc);
  out.PutVarint(stamp.birth_floor);
  out.PutU8(stamp.may_have_rival ? 1 : 0);
  out.PutU8(stamp.is_only_copy ? 1 : 0);
  return bytes;
}

std::optional<HoldStamp> DecodeHoldStamp(std::string_view bytes) {
  Decoder in(bytes);
  const HoldStamp stamp{causality::DecodeDot(&in), in.GetU64(), in.GetVarint(), in.GetU8() != 0,
                        in.GetU8() != 0};
  return in.done() ? std::optional(stamp) : std::nullopt;
}

}  // namespace orrery::replication
