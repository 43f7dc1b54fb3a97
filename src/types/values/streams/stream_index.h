#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "orrery/storage/row_observer.h"
#include "orrery/types/group_cursor.h"
#include "orrery/types/key_summary.h"
#include "types/keys/type_table.h"

namespace orrery::types {

// The derived data of a stream, in Table::kIndex (docs/internals/storage.md): its length, a coarse map from
// dots to entry IDs, and what pending_index.h describes. The readers include the command's own changes.
// `stream` is the storage::TagPrefix of the key.

/// For the table of types.
[[nodiscard]] Status IndexStreamRow(const ElementChange& change);
storage::Audience AudienceOfStreamRow(std::string_view element);
bool IsAboveAllEntries(std::string_view element, const KeySummary& summary);
/// Knows the entries, and all that follows them.
std::optional<uint64_t> RowsOfStreamPart(std::string_view part, std::string_view from,
                                         const TagSummary& totals);

uint64_t CountEntries(storage::Transaction* transaction, std::string_view stream);
/// A lower bound on the IDs of the entries that the watermark's writer has not seen. nullopt if there are
/// none.
std::optional<StreamId> LeastUnseenId(storage::Transaction* transaction, std::string_view stream,
                                      const Watermark& mark);

}  // namespace orrery::types
