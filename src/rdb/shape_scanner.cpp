#include "rdb/shape_scanner.h"

#include <algorithm>
#include <span>

#include "orrery/types/rdb_codec.h"

namespace orrery::rdb {
namespace {

/// A longer string is taken for damage. Otherwise the reader would buffer the rest of the file to find out.
constexpr uint64_t kStringBytesMax = uint64_t{1} << 31;

/// The shape that follows each tag.
std::span<const std::string_view> TaggedShapes(char field) {
  static constexpr std::string_view kOfArrays[] = {"s", "8", "8", "s"};
  static constexpr std::string_view kOfTemplates[] = {"s", "[s]"};
  static constexpr std::string_view kOfModules[] = {"", "l", "l", "4", "8", "s"};
  if (field == 'a') return kOfArrays;
  if (field == 'f') return kOfTemplates;
  return kOfModules;
}

uint8_t NextByte(Decoder in) {
  return in.GetU8();
}

}  // namespace

void ShapeScanner::Start(std::string_view shape) {
  frames_.assign(1, {shape, 1});
  LeaveFinishedFrames();
}

size_t ShapeScanner::Scan(std::string_view bytes) {
  size_t passed = 0;
  while (!failed_) {
    const size_t available = std::min<uint64_t>(opaque_bytes_, bytes.size() - passed);
    passed += available;
    opaque_bytes_ -= available;
    if (opaque_bytes_ > 0 || frames_.empty()) break;
    Decoder in(bytes.substr(passed));
    PassField(&in);
    if (!in.ok()) break;
    passed = bytes.size() - in.remaining();
    LeaveFinishedFrames();
  }
  return passed;
}

void ShapeScanner::PassField(Decoder* in) {
  Frame& frame = frames_.back();
  const char field = frame.shape[frame.at];
  const bool is_tagged = field == 'a' || field == 'f' || field == 'm';
  const uint64_t number = is_tagged || field == '[' ? Length(in) : OpaqueBytes(field, in);
  if (!in->ok()) return;
  if (is_tagged) return EnterTagged(field, number);
  if (field == '[') return EnterRepetition(number);
  failed_ |= number > kStringBytesMax;
  opaque_bytes_ = number;
  ++frame.at;
}

uint64_t ShapeScanner::OpaqueBytes(char field, Decoder* in) {
  constexpr uint8_t kFirstScoreWithoutText = 253;
  if (field == 's') return StringBytes(in);
  if (field == 'l') return Length(in), 0;
  if (field != 't') return static_cast<uint64_t>(field - '0');
  const uint8_t size = in->GetU8();
  return size < kFirstScoreWithoutText ? size : 0;
}

uint64_t ShapeScanner::StringBytes(Decoder* in) {
  constexpr uint8_t kFirstInteger = 0xc0, kCompressed = 0xc3;
  const uint8_t head = NextByte(*in);
  if (head < kFirstInteger || head > kCompressed) return Length(in);
  in->GetU8();
  if (head != kCompressed) return uint64_t{1} << (head - kFirstInteger);
  const uint64_t compressed_bytes = Length(in);
  Length(in);
  return compressed_bytes;
}

uint64_t ShapeScanner::Length(Decoder* in) {
  constexpr uint8_t kLastValidHead = 0x81;
  failed_ |= NextByte(*in) > kLastValidHead;
  return types::GetRdbLength(in);
}

void ShapeScanner::EnterRepetition(uint64_t rounds) {
  Frame& frame = frames_.back();
  const size_t first = ++frame.at;
  for (int depth = 1; depth > 0; ++frame.at) {
    if (frame.shape[frame.at] == '[') ++depth;
    if (frame.shape[frame.at] == ']') --depth;
  }
  if (rounds > 0) frames_.push_back({frame.shape.substr(first, frame.at - 1 - first), rounds});
}

void ShapeScanner::EnterTagged(char field, uint64_t tag) {
  const auto shapes = TaggedShapes(field);
  failed_ |= tag >= shapes.size();
  if (failed_) return;
  const bool comes_again = field == 'm' && tag != 0;
  if (!comes_again) ++frames_.back().at;
  frames_.push_back({shapes[tag], 1});
}

void ShapeScanner::LeaveFinishedFrames() {
  while (!frames_.empty() && frames_.back().at == frames_.back().shape.size()) {
    frames_.back().at = 0;
    if (--frames_.back().rounds == 0) frames_.pop_back();
  }
}

}  // namespace orrery::rdb
