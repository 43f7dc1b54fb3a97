#pragma once

// Catalog entries on the wire and on disk (docs/internals/peer-protocol.md).

#include <vector>

#include "orrery/base/codec.h"
#include "orrery/replication/catalog.h"
#include "orrery/storage/row_store.h"

namespace orrery::replication {

CatalogEntryPtr MakeCatalogEntry(CatalogChange change, CatalogVersion version);

void EncodeCatalogEntries(const CatalogEntries& entries, Encoder* out);
/// Fails the decoder on malformed input.
CatalogEntries DecodeCatalogEntries(Decoder* in);

/// Returns kCorruption if a stored entry cannot be read.
Result<CatalogPtr> LoadCatalog(const storage::RowStore& store);
/// Adds the edits to the store's pending batch.
void SaveCatalogEdits(const std::vector<Catalog::Edit>& edits, storage::RowStore* store);

}  // namespace orrery::replication
