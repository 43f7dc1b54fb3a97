#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/storage/row_observer.h"
#include "orrery/types/group_cursor.h"
#include "orrery/types/key_summary.h"

namespace orrery::types {

// The derived data of a stream, in Table::kIndex (docs/internals/storage.md): its length, the number of
// pending entries of each consumer, and a coarse map from dots to entry IDs. The readers include the
// command's own changes. `stream` is the storage::TagPrefix of the key.

/// For DerivedIndex. `element` is the end of the changed row's key.
[[nodiscard]] Status IndexStreamRow(const storage::ObservedChange& change, std::string_view element,
                                    KeySummary* summary, storage::RowStore* store);

uint64_t CountEntries(storage::Transaction* transaction, std::string_view stream);
/// By consumer. `pending_prefix` is the prefix of one group's pending entries.
std::map<std::string, uint64_t> CountPending(storage::Transaction* transaction,
                                             std::string_view pending_prefix);
/// A lower bound on the IDs of the entries that the watermark's writer has not seen. nullopt if there are
/// none.
std::optional<StreamId> LeastUnseenId(storage::Transaction* transaction, std::string_view stream,
                                      const Watermark& mark);

}  // namespace orrery::types
