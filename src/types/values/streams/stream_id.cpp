#include "orrery/types/stream_id.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include "orrery/base/varint.h"

namespace orrery::types {
namespace {

// Like Redis, allows leading blanks, a plus sign and leading zeros.
std::optional<uint64_t> ParseIdPart(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\n\v\f\r")));
  if (text.starts_with('+')) text.remove_prefix(1);
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

}  // namespace

std::optional<StreamId> StreamId::Next() const {
  if (*this == Max()) return std::nullopt;
  return StreamId{ms + (sequence == UINT64_MAX ? 1 : 0), sequence + 1};
}

std::optional<StreamId> StreamId::Previous() const {
  if (*this == StreamId()) return std::nullopt;
  return StreamId{ms - (sequence == 0 ? 1 : 0), sequence - 1};
}

std::optional<StreamId> StreamId::Parse(std::string_view text, uint64_t default_sequence) {
  const size_t dash = text.find('-');
  const auto time = ParseIdPart(text.substr(0, dash));
  const auto number = dash == std::string_view::npos ? default_sequence : ParseIdPart(text.substr(dash + 1));
  if (!time || !number) return std::nullopt;
  return StreamId{*time, *number};
}

std::string StreamId::ToText() const {
  constexpr size_t kDigitsMax = 20;
  char text[2 * kDigitsMax + 1];
  char* end = std::to_chars(text, text + kDigitsMax, ms).ptr;
  *end++ = '-';
  return {text, std::to_chars(end, end + kDigitsMax, sequence).ptr};
}

std::array<char, StreamId::kBytes> StreamId::ToBytes() const {
  std::array<char, kBytes> bytes{};
  StoreLittle(std::byteswap(ms), bytes.data());
  StoreLittle(std::byteswap(sequence), bytes.data() + sizeof(ms));
  return bytes;
}

StreamId StreamId::FromBytes(std::string_view bytes) {
  if (bytes.size() != kBytes) return {};
  return {std::byteswap(LoadLittle<uint64_t>(bytes.data())),
          std::byteswap(LoadLittle<uint64_t>(bytes.data() + sizeof(ms)))};
}

StreamRange StreamRange::After(StreamId id) {
  const auto next = id.Next();
  return next ? StreamRange{*next} : StreamRange{id, StreamId()};
}

StreamId StreamRange::Middle() const {
  if (first.ms < last.ms) return {first.ms + (last.ms - first.ms) / 2, UINT64_MAX};
  // Sequence numbers are usually small, so doubling finds the greatest sooner than halving.
  return {first.ms, first.sequence + std::min(first.sequence, (last.sequence - first.sequence) / 2)};
}

}  // namespace orrery::types
