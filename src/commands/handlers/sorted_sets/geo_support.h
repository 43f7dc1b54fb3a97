#pragma once

#include <optional>
#include <string>

#include "commands/handlers/sorted_sets/zset_support.h"
#include "orrery/commands/command.h"
#include "orrery/types/geohash.h"

namespace orrery::commands {

/// Helpers for GEOADD and the searches.

/// Parses a longitude and a latitude, or replies with an error.
std::optional<types::GeoPoint> PointArgs(CommandContext& context, size_t arg);
/// Parses M, KM, FT or MI into meters per unit, or replies with an error.
std::optional<double> UnitArg(CommandContext& context, size_t arg);
/// The member's location, or nullopt if it is missing.
std::optional<types::GeoPoint> PointOf(const types::ZsetKey& key, std::string_view member);
/// Prints four decimal places, like Redis.
void ReplyDistance(CommandContext& context, double distance);
void ReplyPoint(CommandContext& context, const types::GeoPoint& point);

}  // namespace orrery::commands
