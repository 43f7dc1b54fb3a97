#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <map>
#include <string>

#include "storage/rocks/rocks_instance.h"

namespace orrery::storage {

/// Adds the numbers of an instance: sizes, compactions and stalls.
void AddInstanceNumbers(RocksInstance* instance, std::map<std::string, uint64_t>* out);

}  // namespace orrery::storage
