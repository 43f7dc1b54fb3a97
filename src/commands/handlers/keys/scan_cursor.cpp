#include "commands/handlers/keys/scan_cursor.h"

#include <charconv>
#include <system_error>

namespace orrery::commands {
namespace {

constexpr int kSlotBits = 14;
constexpr int kOrderBits = 48;
constexpr uint64_t kCursorsEnd = (uint64_t{1} << kOrderBits) / kOrderStep << kSlotBits;
static_assert(kSlotCount == uint32_t{1} << kSlotBits);
static_assert(kCursorsEnd <= uint64_t{1} << 53);

}  // namespace

uint64_t CursorOf(const ScanPosition& position) {
  if (position.slot >= kSlotCount) return 0;
  return position.order / kOrderStep << kSlotBits | position.slot;
}

std::optional<uint64_t> ParseCursorNumber(std::string_view text) {
  if (text.empty()) return 0;
  const bool negative = text.front() == '-';
  if (negative || text.front() == '+') text.remove_prefix(1);
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return negative ? -number : number;
}

std::optional<ScanPosition> ParseCursor(std::string_view text) {
  const auto cursor = ParseCursorNumber(text);
  if (!cursor) return std::nullopt;
  const auto slot = static_cast<uint32_t>(*cursor % kSlotCount);
  const uint64_t order = *cursor >> kSlotBits;
  if (*cursor < kCursorsEnd) return ScanPosition{slot, order * kOrderStep};
  return order >> kOrderBits == 0 ? ScanPosition{slot, order} : ScanPosition{kSlotCount, 0};
}

}  // namespace orrery::commands
