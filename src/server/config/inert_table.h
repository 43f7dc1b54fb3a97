#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "server/config/inert_value.h"

namespace orrery::server {

/// A Redis setting that has no effect here.
struct Inert {
  std::string_view name;
  InertValue allowed;
  std::string_view value;  ///< shown by CONFIG GET until set
  std::string_view reason;
  std::string_view alias = {};
  uint32_t flags = 0;  ///< Setting flags, such as kImmutable and kSecret
  /// The value in Redis's stock files, if it differs from `value`. '|' separates the values of different
  /// versions.
  std::string_view stock = {};
};

/// All inert settings. Static data.
std::span<const Inert> InertTable();

}  // namespace orrery::server
