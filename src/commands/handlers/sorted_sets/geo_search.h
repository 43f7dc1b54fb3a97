#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "commands/handlers/sorted_sets/geo_support.h"
#include "orrery/commands/command.h"
#include "orrery/types/geohash.h"

namespace orrery::commands {

/// Distinguishes the search commands (https://redis.io/commands/geosearch/).
struct GeoForm {
  enum class From : uint8_t { kPoint, kMember, kOptions };
  From from = From::kOptions;
  bool may_store = false;  ///< GEORADIUS: accepts STORE and STOREDIST
  bool stores = false;     ///< GEOSEARCHSTORE: the first key is the target
};

/// The parsed arguments of a search.
struct GeoQuery {
  types::GeoShape shape;
  std::vector<std::string_view> centers;  ///< the members that the call names; the last one counts
  double unit = 1;
  bool with_distance = false;
  bool with_score = false;
  bool with_point = false;
  enum class Sort : uint8_t { kNone, kNearestFirst, kFarthestFirst };
  Sort sort = Sort::kNone;
  uint64_t count = 0;  ///< 0: all
  bool any = false;    ///< stop after the first `count` matches
  std::optional<std::string_view> store_key;
  bool stores_distance = false;
};

/// Parses the arguments and looks up the center member, if any. `key` must be a sorted set or missing. On
/// failure, replies with an error and returns nullopt.
std::optional<GeoQuery> ParseGeoQuery(CommandContext& context, const GeoForm& form,
                                      const types::ZsetKey& key);

}  // namespace orrery::commands
