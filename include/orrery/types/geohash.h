#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace orrery::types {

/// Encodes coordinates as scores of a sorted set (https://en.wikipedia.org/wiki/Geohash): 26 bits of latitude
/// and 26 of longitude, interleaved (Morton, "A Computer Oriented Geodetic Data Base", 1966), so that similar
/// scores mean nearby points. The scores match Redis's, so sets can move in either direction. Pure.
struct GeoPoint {
  double longitude = 0;  ///< both in degrees
  double latitude = 0;
};

/// The area that scores can represent: the square map of the Mercator projection.
inline constexpr double kLongitudeMax = 180;
inline constexpr double kLatitudeMax = 85.05112878;
bool IsOnMap(const GeoPoint& point);

/// REQUIRES: IsOnMap(point).
double ScoreOfPoint(const GeoPoint& point);
/// The center of the score's grid cell, less than a meter from the original point. Accepts any score, even
/// one that no point produces.
GeoPoint PointOfScore(double score);
/// Eleven characters as on geohash.org; the last one is always 0.
std::string GeohashText(const GeoPoint& point);

/// The great-circle distance in meters, using the haversine formula.
double GeoDistance(const GeoPoint& a, const GeoPoint& b);

/// A search area, in meters: a circle or a box. The box's height runs north to south, and its width is
/// measured at the latitude of the point being tested.
struct GeoShape {
  GeoPoint center;
  bool is_box = false;
  double radius = 0;
  double width = 0;
  double height = 0;

  /// The distance from the center; nullopt if the point is outside.
  std::optional<double> DistanceInside(const GeoPoint& point) const;

  /// At most twenty half-open score ranges that contain all points in the shape and usually few others. The
  /// center's range comes first, then the rest in ascending order.
  struct Scores {
    double begin = 0;
    double end = 0;
  };
  std::vector<Scores> ScoresInside() const;
};

}  // namespace orrery::types
