#pragma once

#include <cstddef>

namespace orrery::membership {

/// The shortest encoding of a member: its id, two ports, and eleven fields of one byte.
inline constexpr size_t kMemberBytesMin = 23;

}  // namespace orrery::membership
