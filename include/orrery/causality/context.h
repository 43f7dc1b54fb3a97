#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "orrery/causality/version_vector.h"

namespace orrery::causality {

/// The causal context that DGET returns and DPUT accepts, as printable text:
///
///     node.incarnation:counter[,node.incarnation:counter...]~check
///
/// Nodes, incarnations and the check are hexadecimal, counters decimal. Entries are sorted, so equal clocks
/// have equal text. The check is a hash of the key and the clock. It reveals a damaged context, and one that
/// belongs to another key (docs/internals/data-model.md).
std::string FormatContext(std::string_view key, const VersionVector& clock);

/// Returns the clock, or nullopt if the client must get "ERR invalid context". An empty text is
/// an empty clock.
std::optional<VersionVector> ParseContext(std::string_view key, std::string_view text);

/// Like ParseContext, but without a key, so it cannot verify the check. For DCOMPARE, which has no key.
std::optional<VersionVector> ParseContextShape(std::string_view text);

}  // namespace orrery::causality
