#pragma once

#include <rocksdb/flush_block_policy.h>
#include <rocksdb/table_properties.h>

#include <functional>
#include <memory>
#include <string_view>

namespace orrery::storage {

/// Keeps a large entry of a table file from slowing down the reads of other keys. RocksDB reads and
/// decompresses whole blocks, and a block ends only after an entry, which may have hundreds of megabytes.

/// Gives each large entry a block of its own. But the rows of a key with a long name share their blocks, and
/// so the name. Otherwise each of them would repeat it, also in the file's index and in that of its filter.
std::shared_ptr<rocksdb::FlushBlockPolicyFactory> NewBlockPerLargeEntry();

/// Makes a file note the *gap* before each large entry: the keys between that entry and the one before it.
std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewGapsBeforeLargeEntries();

/// For ReadOptions::table_filter: skips a file if all keys with the prefix are in such a gap. A seek reads
/// the block of the next key, however far off that is. So the walks of thousands of slots could all read the
/// same large entry. RocksDB still applies the range deletions of a skipped file. The prefix must outlive the
/// result.
std::function<bool(const rocksdb::TableProperties&)> FilterByGaps(std::string_view prefix);

}  // namespace orrery::storage
