#pragma once

#include <vector>

#include "orrery/replication/request.h"
#include "replication/context/shard_context.h"

namespace orrery::replication {

// The rows that go into a command and come out of it, with or without a hold.

/// What every transaction must know of its slot. Its event would be the actor's next one.
storage::Transaction::Context NextEventIn(const ShardContext& context, const SlotReplica& replica,
                                          SlotId slot, const causality::Actor& actor, uint64_t now_ms);
/// Runs the request as the next command of an open transaction. instant_ms: 0 keeps its time. Returns false
/// if the request's rows of other slots are malformed.
bool RunNextCommand(const ShardContext& context, const Request& request, uint64_t instant_ms,
                    storage::Transaction* transaction, std::string* reply);
/// The seed for a command of a transaction over several slots. A guess and the coordinator thus draw the same
/// elements. commands_before: those of the attempt in this slot; both must count them alike.
uint64_t SeedOfCommand(const Request& request, uint64_t commands_before);
/// Whether an attached row is that of a string in chunks.
bool BringsChunkedValue(const Request& request);
/// The bytes of the keys and values that the event writes. Its encoding is a little larger.
size_t ContentBytesOf(const causality::Event& event);
size_t ContentBytesOf(const causality::RowChange& change);
bool NeedsSlices(const SliceSizes& sizes, const causality::Event& event);
/// These refuse what is too large for other nodes. The message is the RESP error.
Status CheckEventSize(const ShardOptions& options, size_t event_bytes);
Status CheckRowSize(const ShardOptions& options, const causality::Row& row);
Status CheckSizes(const ShardOptions& options, size_t event_bytes, std::span<const storage::RowUpdate> rows);

}  // namespace orrery::replication
