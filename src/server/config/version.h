#pragma once

#include <string_view>

namespace orrery::server {

/// This release. The build and the packages read it from this line.
inline constexpr std::string_view kReleaseVersion = "0.3.0";
/// The Redis version whose commands, replies and file syntax we follow. INFO and HELLO report it, unless
/// `reported-redis-version` names another. scripting/sandbox.lua repeats it.
inline constexpr std::string_view kRedisVersion = "7.2.11";

}  // namespace orrery::server
