#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "orrery/causality/dot.h"

namespace orrery::types {

/// List positions: unique byte strings that sort in list order. A new one fits between any two neighbors.
/// Pure.
///
/// A position is a path of steps. Each step is an integer and the dot of the event that created it. Steps
/// sort by number, then by dot, and a path sorts before its extensions. There is always room at both ends of
/// a list, because numbers can grow in both directions, and between two neighbors, by appending a step to the
/// left one. This is the Logoot identifier (Weiss, Urso, Molli, "Logoot: a scalable optimistic replication
/// algorithm for collaborative editing on P2P networks", ICDCS 2009) with numbers that do not run out.
/// Pushing at one end never lengthens a path. Repeatedly inserting before or after the same element adds one
/// step at most. Always inserting between the last two new elements adds a step for every 32 of them.
///
/// The dot makes a position unique. If both sides of a partition push at the same end, elements with equal
/// numbers sort by dot, so they interleave the same way on every replica.
///
///     step    number, dot (causality::Encode); both encodings are prefix-free
///     number  128 + n (1 byte), then n bytes, big-endian. If negative: 128 - n, then the complement of the
///             absolute value

inline constexpr size_t kListPositionBytesMin = 11;

/// Returns a position between two others. A missing neighbor means that end of the list. dot: the event that
/// inserts the element. Returns nullopt if a neighbor is not a valid position. REQUIRES: before < after if
/// both are given.
std::optional<std::string> PositionBetween(std::optional<std::string_view> before,
                                           std::optional<std::string_view> after, const causality::Dot& dot);

}  // namespace orrery::types
