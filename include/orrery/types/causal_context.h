#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "orrery/causality/version_vector.h"

namespace orrery::types {

/// What a client has seen of a key, as returned by DGET and DPUT: all events that a clock covers, and
/// optionally one later event whose predecessors the client has not seen (Preguiça et al., "Dotted Version
/// Vectors"). Two clients that write with the same context through one coordinator create siblings with the
/// same actor. The second writer has seen its own sibling but not the first, which a plain clock cannot
/// express. Value type.
struct CausalContext {
  causality::VersionVector clock;
  std::optional<causality::Dot> beyond;

  bool Covers(const causality::Dot& dot) const { return clock.Covers(dot) || beyond == dot; }
  bool operator==(const CausalContext&) const = default;
};

/// kBefore and kAfter are always correct. The result may be kConcurrent if one context replaced the other
/// while there were unread siblings.
causality::Causality Compare(const CausalContext& a, const CausalContext& b);

/// Formats the clock with causality::FormatContext. If `beyond` is set, appends '+' and that dot in the same
/// format.
std::string FormatContext(std::string_view key, const CausalContext& context);
/// Returns nullopt for "ERR invalid context". An empty string is the empty context.
std::optional<CausalContext> ParseContext(std::string_view key, std::string_view text);
/// Like ParseContext, but without a key, so it can check only the syntax.
std::optional<CausalContext> ParseContextShape(std::string_view text);

}  // namespace orrery::types
