// GEOSEARCH, GEORADIUS and their variants (https://redis.io/commands/geosearch/). A search scans a few score
// ranges that cover the shape, and keeps the members that are inside it.

#include <algorithm>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "commands/handlers/row_order.h"
#include "commands/handlers/rows_reply.h"
#include "commands/handlers/sorted_sets/geo_search.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

using types::ZsetKey;

struct Found {
  std::string member;
  double score = 0;
  types::GeoPoint point;
  double distance = 0;  ///< metres
};

// A vector would grow in steps that take no breaks.
using FoundMembers = std::deque<Found>;

FoundMembers Search(const ZsetKey& key, const GeoQuery& query) {
  FoundMembers found;
  const bool stops_early = query.any && query.count > 0;
  types::ZsetOrder order(key);
  for (const auto& [begin, end] : query.shape.ScoresInside()) {
    order.Visit(order.ByScore({begin, false}, {end, true}), false,
                [&](std::string_view member, double score) {
                  const types::GeoPoint point = types::PointOfScore(score);
                  if (const auto distance = query.shape.DistanceInside(point)) {
                    found.push_back({std::string(member), score, point, *distance});
                  }
                  return !stops_early || found.size() < query.count;
                });
    if (stops_early && found.size() >= query.count) break;
  }
  return found;
}

void SortAndCut(const storage::Transaction& transaction, const GeoQuery& query, FoundMembers* found) {
  const bool down = query.sort == GeoQuery::Sort::kFarthestFirst;
  const auto is_before = [down](const Found& a, const Found& b) {
    if (a.distance != b.distance) return down ? a.distance > b.distance : a.distance < b.distance;
    return a.member < b.member;
  };
  const size_t wanted = query.count == 0 ? found->size() : std::min<size_t>(found->size(), query.count);
  if (query.sort != GeoQuery::Sort::kNone) {
    size_t calls = 0;
    std::partial_sort(found->begin(), found->begin() + static_cast<ptrdiff_t>(wanted), found->end(),
                      WithBreaks(transaction, &calls, is_before));
  }
  found->resize(wanted);
}

void Store(CommandContext& context, const GeoForm& form, const GeoQuery& query, const FoundMembers& found) {
  std::vector<types::ScoredMember> members;
  members.reserve(found.size());
  for (const Found& each : found) {
    members.push_back({each.member, query.stores_distance ? each.distance / query.unit : each.score});
    context.transaction.MayTakeBreak();
  }
  StoreMembers(context, form.stores ? "geosearchstore" : "georadiusstore", *query.store_key, members);
}

void Reply(CommandContext& context, const GeoQuery& query, const FoundMembers& found) {
  const size_t shown = size_t{query.with_distance} + size_t{query.with_score} + size_t{query.with_point};
  context.reply.Array(found.size());
  for (const Found& each : found) {
    if (shown > 0) context.reply.Array(1 + shown);
    context.reply.BulkString(each.member);
    if (query.with_distance) ReplyDistance(context, each.distance / query.unit);
    if (query.with_score) context.reply.Integer(static_cast<int64_t>(each.score));
    if (query.with_point) ReplyPoint(context, each.point);
    context.transaction.MayTakeBreak();
  }
}

// A search among these rows finds the same members.
void ReplySources(CommandContext& context, std::string_view source, const GeoQuery& query,
                  const FoundMembers& found) {
  constexpr storage::RowTag kTag = storage::RowTag::kZset;
  std::set<std::string_view> centers(query.centers.begin(), query.centers.end());
  RowsReply rows(context);
  for (const Found& each : found) {
    centers.erase(each.member);
    rows.Pick(source, kTag, types::ElementBytes(kTag, each.member));
  }
  for (const std::string_view center : centers) rows.Pick(source, kTag, types::ElementBytes(kTag, center));
  rows.FillUp(storage::TagPrefix(context.db(), source, kTag), 1);  // shows that the source exists
  rows.End();
}

void RunGeoSearch(CommandContext& context, const GeoForm& form) {
  const size_t source_arg = form.stores ? 2 : 1;
  const ZsetKey key = ZsetAt(context, source_arg);
  if (!IsZset(context, key)) return;
  const auto query = ParseGeoQuery(context, form, key);
  if (!query) return;
  FoundMembers found = key.exists() ? Search(key, *query) : FoundMembers();
  SortAndCut(context.transaction, *query, &found);
  if (context.gives_sources)
    return key.exists() ? ReplySources(context, context.arg(source_arg), *query, found)
                        : context.reply.Array(0);
  query->store_key ? Store(context, form, *query, found) : Reply(context, *query, found);
}

using From = GeoForm::From;
void GeoSearch(CommandContext& context) {
  RunGeoSearch(context, {});
}
void GeoSearchStore(CommandContext& context) {
  RunGeoSearch(context, {From::kOptions, false, true});
}
void GeoRadius(CommandContext& context) {
  RunGeoSearch(context, {From::kPoint, true, false});
}
void GeoRadiusRo(CommandContext& context) {
  RunGeoSearch(context, {From::kPoint, false, false});
}
void GeoRadiusByMember(CommandContext& context) {
  RunGeoSearch(context, {From::kMember, true, false});
}
void GeoRadiusByMemberRo(CommandContext& context) {
  RunGeoSearch(context, {From::kMember, false, false});
}

constexpr std::string_view kCost = "O(log(N)+M) with N members, M of which are in a box around the area";

}  // namespace

std::span<const CommandSpec> GeoSearchCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("georadius", -6, kWrite | kDenyOom, GeoRadius)
          .Keys(kFirstKey, "RO access/OW update")
          .Combines(Combination::kArea)
          .CountsLookups()
          .StoreOptionFrom(6)
          .RunsAtSecondKey()
          .Syntax("key longitude:d latitude:d radius:d (unit=M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] "
                  "[count=COUNT count:i [ANY]] [order=ASC|DESC] [STORE key:k1] [STOREDIST key:k2]")
          .Deprecated("6.2.0", "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` argument")
          .Docs("geo", "3.2.0", kCost, "Members within a distance of a point"),
      Command("georadius_ro", -6, kReadonly, GeoRadiusRo)
          .Keys(kFirstKey, "RO access")
          .Routing(RoutingPolicy::kGather)
          .Syntax("key longitude:d latitude:d radius:d (unit=M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] "
                  "[count=COUNT count:i [ANY]] [order=ASC|DESC]")
          .Deprecated("6.2.0", "`GEOSEARCH` with the `BYRADIUS` argument")
          .Docs("geo", "3.2.10", kCost, "Members within a distance of a point"),
      Command("georadiusbymember", -5, kWrite | kDenyOom, GeoRadiusByMember)
          .Keys(kFirstKey, "RO access/OW update")
          .Combines(Combination::kArea)
          .CountsLookups()
          .StoreOptionFrom(5)
          .RunsAtSecondKey()
          .Syntax("key member radius:d (unit=M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] [count=COUNT "
                  "count:i [ANY]] [order=ASC|DESC] [STORE key:k1] [STOREDIST key:k2]")
          .Deprecated("6.2.0",
                      "`GEOSEARCH` and `GEOSEARCHSTORE` with the `BYRADIUS` and `FROMMEMBER` arguments")
          .Docs("geo", "3.2.0", kCost, "Members within a distance of a member"),
      Command("georadiusbymember_ro", -5, kReadonly, GeoRadiusByMemberRo)
          .Keys(kFirstKey, "RO access")
          .Routing(RoutingPolicy::kGather)
          .Syntax("key member radius:d (unit=M|KM|FT|MI) [WITHCOORD] [WITHDIST] [WITHHASH] [count=COUNT "
                  "count:i [ANY]] [order=ASC|DESC]")
          .Deprecated("6.2.0", "`GEOSEARCH` with the `BYRADIUS` and `FROMMEMBER` arguments")
          .Docs("geo", "3.2.10", kCost, "Members within a distance of a member"),
      Command("geosearch", -7, kReadonly, GeoSearch)
          .Keys(kFirstKey, "RO access")
          .Routing(RoutingPolicy::kGather)
          .Syntax("key (from=FROMMEMBER member|FROMLONLAT (longitude_latitude=longitude:d latitude:d)) "
                  "(by=(circle=BYRADIUS radius:d (unit=M|KM|FT|MI))|(box=BYBOX width:d height:d "
                  "(unit=M|KM|FT|MI))) [order=ASC|DESC] [count=COUNT count:i [ANY]] [WITHCOORD] [WITHDIST] "
                  "[WITHHASH]")
          .Docs("geo", "6.2.0", kCost, "Members in a circle or a box"),
      Command("geosearchstore", -8, kWrite | kDenyOom, GeoSearchStore)
          .Keys(kTwoKeys, "OW update/RO access")
          .Combines(Combination::kArea)
          .CountsLookups()
          .Syntax(
              "destination:k source:k1 (from=FROMMEMBER member|FROMLONLAT (longitude_latitude=longitude:d "
              "latitude:d)) (by=(circle=BYRADIUS radius:d (unit=M|KM|FT|MI))|(box=BYBOX width:d height:d "
              "(unit=M|KM|FT|MI))) [order=ASC|DESC] [count=COUNT count:i [ANY]] [STOREDIST]")
          .Docs("geo", "6.2.0", kCost, "Stores the members in a circle or a box"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
