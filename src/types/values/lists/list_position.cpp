#include "orrery/types/list_position.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <limits>
#include <numeric>

#include "orrery/base/big_endian.h"
#include "orrery/base/codec.h"

namespace orrery::types {

using causality::Dot;

namespace {

constexpr uint8_t kZero = 128;
constexpr int64_t kGreatest = std::numeric_limits<int64_t>::max();
// The absolute value of the next lower number would overflow.
constexpr int64_t kLeast = -kGreatest;
// Pushes take consecutive numbers. Later steps of a path leave room, so that 32 inserts fit between two.
constexpr int64_t kInnerStride = int64_t{1} << 32;

int64_t StrideAt(size_t offset_in_path) {
  return offset_in_path == 0 ? 1 : kInnerStride;
}

void PutNumber(int64_t number, RawEncoder* out) {
  const auto amount = static_cast<uint64_t>(number < 0 ? -number : number);
  const int bytes = (std::bit_width(amount) + 7) / 8;
  out->PutU8(static_cast<uint8_t>(number < 0 ? kZero - bytes : kZero + bytes));
  if (bytes > 0) *out = RawEncoder(WriteBigEndian(number < 0 ? ~amount : amount, bytes, out->end()));
}

int64_t GetNumber(Decoder* in) {
  const int head = in->GetU8() - kZero;
  const auto bytes = static_cast<size_t>(head < 0 ? -head : head);
  if (bytes > 8) return in->Fail(), 0;
  uint64_t amount = 0;
  for (size_t i = 0; i < bytes; ++i) {
    const uint8_t byte = in->GetU8();
    amount = (amount << 8) | (head < 0 ? static_cast<uint8_t>(~byte) : byte);
  }
  if (amount > static_cast<uint64_t>(kGreatest)) return in->Fail(), 0;
  return head < 0 ? -static_cast<int64_t>(amount) : static_cast<int64_t>(amount);
}

/// A step of a path.
struct Step {
  int64_t number = 0;
  std::string_view bytes;
};

/// The first step of the remaining path, or nullopt at its end. Also returns nullopt and clears *ok if the
/// step is malformed.
std::optional<Step> FirstStep(std::string_view path, bool* ok) {
  if (path.empty()) return std::nullopt;
  Decoder in(path);
  const int64_t number = GetNumber(&in);
  causality::DecodeDot(&in);
  if (!in.ok()) {
    *ok = false;
    return std::nullopt;
  }
  return Step{number, path.substr(0, path.size() - in.remaining())};
}

std::string PathOf(std::string_view prefix, int64_t number, const Dot& dot) {
  std::string path(prefix);
  Encoder(&path).PutAtMost(1 + sizeof(number) + causality::kDotBytesMax, [&](RawEncoder* out) {
    PutNumber(number, out);
    causality::Encode(dot, out);
  });
  return path;
}

/// Returns a position after `left` that keeps its first `shared` bytes.
std::optional<std::string> AfterWithin(std::string_view left, size_t shared, const Dot& dot) {
  bool ok = true;
  while (const auto step = FirstStep(left.substr(shared), &ok)) {
    const int64_t stride = StrideAt(shared);
    if (step->number <= kGreatest - stride) return PathOf(left.substr(0, shared), step->number + stride, dot);
    shared += step->bytes.size();
  }
  if (!ok) return std::nullopt;
  return PathOf(left, 0, dot);
}

/// The same for a position before `right`.
std::optional<std::string> BeforeWithin(std::string_view right, size_t shared, const Dot& dot) {
  bool ok = true;
  while (const auto step = FirstStep(right.substr(shared), &ok)) {
    const int64_t stride = step->number >= kLeast + StrideAt(shared) ? StrideAt(shared) : 1;
    if (step->number > kLeast) return PathOf(right.substr(0, shared), step->number - stride, dot);
    shared += step->bytes.size();
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> PositionBetween(std::optional<std::string_view> before,
                                           std::optional<std::string_view> after, const Dot& dot) {
  if (!before) return after ? BeforeWithin(*after, 0, dot) : PathOf({}, 0, dot);
  if (!after) return AfterWithin(*before, 0, dot);
  size_t shared = 0;
  bool ok = true;
  while (true) {
    const auto left = FirstStep(before->substr(shared), &ok);
    const auto right = FirstStep(after->substr(shared), &ok);
    if (!ok || !right) return std::nullopt;
    if (left && left->bytes == right->bytes) {
      shared += left->bytes.size();
      continue;
    }
    if (!left) return BeforeWithin(*after, shared, dot);
    if (right->number - 1 > left->number)
      return PathOf(before->substr(0, shared), std::midpoint(left->number, right->number), dot);
    return AfterWithin(*before, shared + left->bytes.size(), dot);
  }
}

}  // namespace orrery::types
