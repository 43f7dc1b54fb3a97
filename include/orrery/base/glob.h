#pragma once

#include <string_view>

namespace orrery {

/// Matches a Redis pattern (https://redis.io/commands/keys/). '*' matches any bytes and '?' one byte. [ae],
/// [a-e] and [^e] are classes, and a backslash escapes the next byte. The worst case takes O(pattern * text)
/// time.
bool GlobMatches(std::string_view pattern, std::string_view text);
/// ASCII letters match either case.
bool GlobMatchesIgnoringCase(std::string_view pattern, std::string_view text);

}  // namespace orrery
