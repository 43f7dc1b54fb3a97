#pragma once

#include <vector>

#include "orrery/replication/request.h"
#include "replication/context/shard_options.h"

namespace orrery::replication {

// The rows that go into a command and come out of it, with or without a hold.

/// Adds the request's rows of other slots to the transaction. Returns false if they are malformed.
bool AttachRows(const Request& request, storage::Transaction* transaction);
/// Refuses an event that is too large for other nodes. The message is the RESP error.
Status CheckEventSize(const ShardOptions& options, size_t event_bytes,
                      const std::vector<storage::RowUpdate>& rows);

}  // namespace orrery::replication
