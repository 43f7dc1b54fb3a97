#pragma once

#include <string>
#include <string_view>

#include "orrery/causality/row.h"

namespace orrery::types {

/// Sorted set scores: their encoding in cells, the total of a row's cells, and their sort order. Pure. Every
/// replica computes the same bits, because the code only adds doubles in a fixed order.
///
///     payload of a Value       score (8 bytes, the double's bits, most significant first)
///     payload of an Increment  sum (8), rounding error of the sum (8)
///
/// A sum keeps its rounding errors (Knuth, "The Art of Computer Programming", vol. 2, section 4.2.2, theorem
/// B), so that a series of ZINCRBYs gives exactly the same result as if each had rewritten the score.

/// The payload of a Value. Converts -0 to 0, as Redis does for small sets.
std::string ScorePayload(double score);

/// Returns old_sum plus the amount that changes the score from `shown` to `wanted`. old_sum is "" if there is
/// none yet. REQUIRES: both scores are finite.
std::string GrownScoreSum(std::string_view old_sum, double shown, double wanted);
/// Returns sum + (now - seen), where `now` and `seen` are two versions of an increment. "" means zero, both
/// in the arguments and in the result.
std::string AddToScoreSum(std::string_view sum, std::string_view now, std::string_view seen);

/// The newest Value plus the Increments, in the order of their cells. Never NaN: increments are finite, and
/// invalid payloads count as 0. REQUIRES: row.HasValue().
double ShowScore(const causality::Row& row);
/// The same for a row that consists of a single value.
double ShowScore(std::string_view sole_value);

/// 8 bytes that sort as scores do.
std::string ScoreOrder(double score);
/// Decodes the score at the start of such bytes.
double ScoreOfOrder(std::string_view bytes);
inline constexpr size_t kScoreOrderBytes = 8;

/// A member's sort key: its score, then its bytes.
std::string MemberOrder(double score, std::string_view member);

}  // namespace orrery::types
