#pragma once

#include "replication/context/shard_context.h"

namespace orrery::replication {

/// A purge, and an eviction under a volatile policy, remove a key because of its expiry. So they must have
/// seen every acknowledged EXPIRE and PERSIST (docs/internals/data-model.md).

/// Whether a read from all participants shows them. Otherwise the removal must wait.
bool MayRemoveByExpiry(const ShardContext& context, SlotId slot);
/// Makes the request read from all participants first.
void ReadFromAll(const ShardContext& context, Request* request);

}  // namespace orrery::replication
