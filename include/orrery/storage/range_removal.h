#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "orrery/base/slot.h"
#include "orrery/causality/event.h"
#include "orrery/storage/row_store.h"
#include "orrery/storage/stored_row.h"

namespace orrery::storage {

/// Is told of a row's removal before the store has it. Must not change Table::kRows.
using OnRowRemoval = std::function<Status(std::string_view row_key, const StoredRow& before)>;

/// Applies a scope that has an end, in the store's pending batch. Reads each row once and deletes them all as
/// one range. After an error, the rows are unchanged, but on_removal may have been called. REQUIRES: the
/// scope covers all stored cells.
[[nodiscard]] Status RemoveRange(SlotId slot, const causality::ScopeRemoval& scope, RowStore* store,
                                 const OnRowRemoval& on_removal);

/// The part of such a scope that ends this many rows after `from`. It ends sooner once they have this many
/// bytes, or after many deleted rows. Nothing if no more rows are left. An empty `from` is the start of the
/// scope.
std::optional<causality::ScopeRemoval> FrontOfRange(SlotId slot, const causality::ScopeRemoval& scope,
                                                    const std::string& from, size_t rows, size_t bytes,
                                                    const RowStore& store);

/// Applies a scope that spares some rows, without reading the others. Calls remove_all() for the scope's
/// prefix, and then restore(row_key, row) for each spared row. REQUIRES: the scope covers all stored cells.
[[nodiscard]] Status RemoveAllButSpared(
    SlotId slot, const causality::ScopeRemoval& scope, const RowStore& store,
    const std::function<Status()>& remove_all,
    const std::function<Status(std::string_view, const causality::Row&)>& restore);

}  // namespace orrery::storage
