// HOTKEYS, with the options, replies and error texts of Redis 8.

#include <fmt/format.h>

#include "server/commands/handler_tools.h"

namespace orrery::server {
namespace {

/// Reads the arguments of HOTKEYS START. Its steps return false once they have replied with an error.
class HotKeyArguments {
 public:
  explicit HotKeyArguments(ServerCall& call) : call_(call) {}

  std::optional<HotKeyOptions> Read() {
    if (!ReadMetrics()) return std::nullopt;
    while (left() > 0) {
      if (!ReadOption()) return std::nullopt;
    }
    return options_;
  }

 private:
  size_t left() const { return call_.argc() - next_; }
  bool Refuse(std::string_view why) {
    call_.reply.Error(fmt::format("ERR {}", why));
    return false;
  }

  /// Skips the word if it comes next, and a value follows.
  bool Takes(std::string_view word) {
    if (left() < 2 || !call_.ArgIs(next_, word)) return false;
    ++next_;
    return true;
  }

  bool ReadNumber(int64_t min, int64_t max, std::string_view why, uint64_t* number) {
    const auto given = resp::ParseInteger(call_.arg(next_++));
    if (!given || *given < min || *given > max) return Refuse(why);
    *number = static_cast<uint64_t>(*given);
    return true;
  }

  bool ReadMetrics() {
    uint64_t count = 0;
    if (!Takes("metrics")) return Refuse("METRICS parameter is required");
    if (!ReadNumber(1, 2, "METRICS count must be > 0 and <= 2", &count)) return false;
    if (left() < count) return Refuse("METRICS count does not match number of metric types provided");
    for (; count > 0; --count, ++next_) {
      if (call_.ArgIs(next_, "cpu") && std::exchange(options_.by_time, true))
        return Refuse("METRICS CPU defined more than once!");
      if (call_.ArgIs(next_, "net") && std::exchange(options_.by_bytes, true))
        return Refuse("METRICS NET defined more than once!");
    }
    return options_.by_time || options_.by_bytes ||
           Refuse("METRICS no valid metrics passed. Supported: CPU|NET");
  }

  bool ReadOption() {
    if (Takes("count")) return ReadNumber(1, 64, "COUNT must be between 1 and 64", &options_.count);
    if (Takes("duration"))
      return ReadNumber(1, 1'000'000, "DURATION must be between 1 and 1000000", &options_.duration_s);
    if (Takes("sample"))
      return ReadNumber(1, INT32_MAX, "SAMPLE ratio must be positive", &options_.sample_ratio);
    return Takes("slots") ? ReadSlots() : Refuse("syntax error");
  }

  bool ReadSlots() {
    uint64_t count = 0;
    if (IsStandalone(call_.session().face))
      return Refuse("SLOTS parameter cannot be used in non-cluster mode");
    if (options_.slots) return Refuse("SLOTS parameter already specified");
    if (!ReadNumber(1, kSlotCount, "SLOTS count must be between 1 and 16384", &count)) return false;
    if (left() < count) return Refuse("not enough slot numbers provided");
    std::bitset<kSlotCount>& slots = options_.slots.emplace();
    for (uint64_t slot = 0; count > 0; --count) {
      if (!ReadNumber(0, kSlotCount - 1, "Invalid or out of range slot", &slot)) return false;
      if (slots.test(slot)) return Refuse("duplicate slot number");
      slots.set(slot);
    }
    return true;
  }

  ServerCall& call_;
  size_t next_ = 2;
  HotKeyOptions options_;
};

void HotKeysStart(ServerCall& call) {
  constexpr std::string_view kInProgress = "ERR hotkey tracking session already in progress";
  HotKeys& hot_keys = call.worker.state().hot_keys;
  if (hot_keys.is_on()) return call.reply.Error(kInProgress);
  const std::optional<HotKeyOptions> options = HotKeyArguments(call).Read();
  if (!options) return;
  hot_keys.Start(*options, call.worker.loop()) ? call.reply.Ok() : call.reply.Error(kInProgress);
}

void HotKeysStop(ServerCall& call) {
  call.worker.state().hot_keys.Stop(call.worker.loop()) ? call.reply.Ok() : call.reply.Null();
}

void HotKeysReset(ServerCall& call) {
  if (call.worker.state().hot_keys.Reset()) return call.reply.Ok();
  call.reply.Error("ERR hotkey tracking session in progress, stop tracking first");
}

/// Each run of slots is its first and its last slot, or a single one.
void WriteSlotRuns(const std::bitset<kSlotCount>& slots, resp::ReplyWriter& reply) {
  const size_t start = reply.Position();
  size_t runs = 0;
  for (size_t slot = 0; slot < kSlotCount; ++slot) {
    if (!slots[slot]) continue;
    const size_t first = slot;
    while (slot + 1 < kSlotCount && slots[slot + 1]) ++slot;
    reply.Array(first == slot ? 1 : 2);
    reply.Integer(static_cast<int64_t>(first));
    if (first != slot) reply.Integer(static_cast<int64_t>(slot));
    ++runs;
  }
  reply.InsertArray(start, runs);
}

void WriteHotKeyReport(const HotKeyReport& report, resp::ReplyWriter& reply) {
  const HotKeyOptions& options = report.options;
  const bool selects = options.slots.has_value(), samples = selects && options.sample_ratio > 1;
  const size_t start = reply.Position();
  size_t fields = 0;
  const auto begin = [&](std::string_view name) {
    reply.BulkString(name);
    ++fields;
  };
  const auto number = [&](std::string_view name, uint64_t value) {
    begin(name);
    reply.Integer(static_cast<int64_t>(value));
  };
  const auto ranking = [&](std::string_view name, const HotKeyReport::Ranking& keys) {
    begin(name);
    reply.Array(2 * keys.size());
    for (const auto& [key, weight] : keys) {
      reply.BulkString(key);
      reply.Integer(static_cast<int64_t>(weight));
    }
  };
  number("tracking-active", report.is_active ? 1 : 0);
  number("sample-ratio", options.sample_ratio);
  begin("selected-slots");
  WriteSlotRuns(options.slots.value_or(~std::bitset<kSlotCount>()), reply);
  if (samples) number("sampled-commands-selected-slots-us", report.sampled.usec);
  if (selects) number("all-commands-selected-slots-us", report.selected.usec);
  number("all-commands-all-slots-us", report.all.usec);
  if (samples) number("net-bytes-sampled-commands-selected-slots", report.sampled.bytes);
  if (selects) number("net-bytes-all-commands-selected-slots", report.selected.bytes);
  number("net-bytes-all-commands-all-slots", report.all.bytes);
  number("collection-start-time-unix-ms", report.started_unix_ms);
  number("collection-duration-ms", report.duration_ms);
  if (options.by_time) number("total-cpu-time-user-ms", report.user_ms);
  if (options.by_time) number("total-cpu-time-sys-ms", report.system_ms);
  if (options.by_bytes) number("total-net-bytes", report.sampled.bytes);
  if (options.by_time) ranking("by-cpu-time-us", report.by_time);
  if (options.by_bytes) ranking("by-net-bytes", report.by_bytes);
  reply.InsertMap(start, fields);
}

void HotKeysGet(ServerCall& call) {
  const std::optional<HotKeyReport> report = call.worker.state().hot_keys.Report(call.worker.loop());
  if (!report) return call.reply.Null();
  call.reply.Array(1);
  WriteHotKeyReport(*report, call.reply);
}

constexpr ServerCommand kHotKeyHandlers[] = {
    {"hotkeys|start", HotKeysStart, true},
    {"hotkeys|stop", HotKeysStop, true},
    {"hotkeys|reset", HotKeysReset, true},
    {"hotkeys|get", HotKeysGet, true},
    {"hotkeys|help", Help},
};

}  // namespace

std::span<const ServerCommand> HotKeyHandlers() {
  return kHotKeyHandlers;
}

}  // namespace orrery::server
