#include "orrery/base/codec.h"

namespace orrery {
namespace {

// Like varint::Read, for input that is shorter than the longest varint.
size_t ReadNearEnd(std::string_view in, uint64_t* v) {
  for (size_t i = 0; i < in.size(); ++i) {
    const auto byte = static_cast<uint8_t>(in[i]);
    *v |= uint64_t{byte & 0x7fU} << (7 * i);
    if (byte < 0x80) return i > 0 && byte == 0 ? 0 : i + 1;
  }
  return 0;
}

}  // namespace

std::pair<uint64_t, size_t> Decoder::ReadLongVarint(std::string_view in) {
  uint64_t v = 0;
  const size_t bytes = in.size() >= kVarintBytesMax ? varint::Read(in.data(), &v) : ReadNearEnd(in, &v);
  return {v, bytes};
}

}  // namespace orrery
