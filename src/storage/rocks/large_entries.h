#pragma once

#include <rocksdb/flush_block_policy.h>
#include <rocksdb/table_properties.h>

#include <functional>
#include <memory>
#include <string_view>

namespace orrery::storage {

/// Keeps a large entry of a table file from slowing down the reads of other keys. RocksDB reads and
/// decompresses whole blocks, and a block ends only after an entry, which may have hundreds of megabytes.

/// Gives each large entry a block of its own.
std::shared_ptr<rocksdb::FlushBlockPolicyFactory> NewBlockPerLargeEntry();

/// A file with a large entry notes which slots it has.
std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> NewSlotsOfLargeFiles();

/// For ReadOptions::table_filter: skips such a file if it lacks the prefix's slot. A seek reads the block of
/// the next key, however far off that is. So the walks of thousands of slots could all read the same large
/// entry.
std::function<bool(const rocksdb::TableProperties&)> FilterOfLargeFiles(std::string_view prefix);

}  // namespace orrery::storage
