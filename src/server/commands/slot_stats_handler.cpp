#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "server/commands/handler_tools.h"
#include "server/faces/cluster_map.h"

namespace orrery::server {
namespace {

struct SlotStatsQuery {
  enum class Order : uint8_t { kBySlot, kAscending, kDescending };
  size_t first = 0;
  size_t last = kSlotCount - 1;
  size_t limit = kSlotCount;
  Order order = Order::kBySlot;
};

// SLOTSRANGE first last
Result<SlotStatsQuery> ParseSlotsRange(const ServerCall& call) {
  const int64_t first = resp::ParseInteger(call.arg(3)).value_or(-1);
  const int64_t last = resp::ParseInteger(call.arg(4)).value_or(-1);
  if (std::min(first, last) < 0 || std::max(first, last) >= kSlotCount)
    return Status::Invalid("ERR Invalid or out of range slot");
  if (first > last) {
    return Status::Invalid(
        fmt::format("ERR Start slot number {} is greater than end slot number {}", first, last));
  }
  return SlotStatsQuery{static_cast<size_t>(first), static_cast<size_t>(last)};
}

// ORDERBY KEY-COUNT [LIMIT count] [ASC|DESC]
Result<SlotStatsQuery> ParseOrderBy(const ServerCall& call) {
  if (!call.ArgIs(3, "key-count")) return Status::Invalid("ERR Unrecognized sort metric for ORDERBY.");
  SlotStatsQuery query{.order = SlotStatsQuery::Order::kDescending};
  int limits = 0;
  int orders = 0;
  for (size_t i = 4; i < call.argc(); ++i) {
    if (call.ArgIs(i, "limit") && i + 1 < call.argc()) {
      const int64_t limit = resp::ParseInteger(call.arg(++i)).value_or(0);
      if (limit < 1 || limit > kSlotCount)
        return Status::Invalid("ERR Limit has to lie in between 1 and 16384 (maximum number of slots).");
      query.limit = static_cast<size_t>(limit);
      ++limits;
    } else if (call.ArgIs(i, "asc") || call.ArgIs(i, "desc")) {
      if (call.ArgIs(i, "asc")) query.order = SlotStatsQuery::Order::kAscending;
      ++orders;
    } else {
      return Status::Invalid("ERR syntax error");
    }
    if (limits > 1 || orders > 1)
      return Status::Invalid("ERR Multiple filters of the same type are disallowed.");
  }
  return query;
}

void WriteSlotStats(const NodeAccess& node, const std::bitset<kSlotCount>& own, const SlotStatsQuery& query,
                    resp::ReplyWriter& reply) {
  std::vector<uint64_t> keys(kSlotCount);
  node.VisitKeyCounts(
      [&](SlotId slot, uint8_t, const types::KeyCounts& counts) { keys[slot] += counts.keys; });
  std::vector<SlotId> slots;
  for (size_t slot = query.first; slot <= query.last; ++slot) {
    if (own[slot]) slots.push_back(static_cast<SlotId>(slot));
  }
  if (query.order != SlotStatsQuery::Order::kBySlot) {
    std::sort(slots.begin(), slots.end(), [&](SlotId a, SlotId b) {
      if (keys[a] == keys[b]) return a < b;
      return query.order == SlotStatsQuery::Order::kAscending ? keys[a] < keys[b] : keys[a] > keys[b];
    });
  }
  slots.resize(std::min(slots.size(), query.limit));
  reply.Array(slots.size());
  for (const SlotId slot : slots) {
    reply.Array(2);
    reply.Integer(slot);
    reply.Map(1);
    reply.BulkString("key-count");
    reply.Integer(static_cast<int64_t>(keys[slot]));
  }
}

}  // namespace

void SlotStats(ServerCall& call) {
  const bool is_range = call.argc() == 5 && call.ArgIs(2, "slotsrange");
  if (!is_range && !call.ArgIs(2, "orderby")) return SubcommandSyntaxError(call);
  const auto parsed = is_range ? ParseSlotsRange(call) : ParseOrderBy(call);
  if (!parsed.ok()) return call.reply.Error(parsed.status().message());
  const NodeAccess& node = call.worker.node();
  const auto read = [&node, own = OwnSlots(node), query = *parsed, protocol = call.session().protocol] {
    return MakeReply(protocol, [&](resp::ReplyWriter& reply) { WriteSlotStats(node, own, query, reply); });
  };
  call.worker.state().ReadAside<std::string>(call.worker, read, call.Defer().deliver);
}

}  // namespace orrery::server
