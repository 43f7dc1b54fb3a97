#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

#include "orrery/replication/catalog.h"

namespace orrery::server {

using ScriptSource = std::shared_ptr<const std::string>;

/// The sources of the scripts that this node's clients have run, by SHA1. When it is full, it drops the least
/// recently used ones, but never the newest. Shared by all loops; thread-safe.
class ScriptCache {
 public:
  struct Usage {
    int64_t scripts = 0;
    int64_t bytes = 0;
  };

  explicit ScriptCache(size_t count_max = 10'000, size_t bytes_max = size_t{64} << 20)
      : count_max_(count_max), bytes_max_(bytes_max) {}

  /// Returns the cached copy of the source.
  ScriptSource Add(std::string_view sha, std::string_view source);
  /// Returns nullptr for an unknown script.
  ScriptSource Find(std::string_view sha);
  /// Empties the cache, unless another loop has already reported this flush or a later one.
  void Flush(const replication::CatalogVersion& version);
  /// Counts the scripts that are cached here, stored in the catalog, or both. O(1) for the same catalog as in
  /// the last call.
  Usage Count(const replication::CatalogPtr& catalog);

 private:
  struct Entry {
    std::string sha;
    ScriptSource source;
  };

  /// Adds the script to usage_ (+1) or takes it away (-1), unless it is in catalog_.
  void Tally(const Entry& entry, int sign);
  ScriptSource Touch(std::string_view sha);

  const size_t count_max_;
  const size_t bytes_max_;
  mutable std::mutex mutex_;
  std::list<Entry> entries_;  ///< the most recently used first
  std::unordered_map<std::string_view, std::list<Entry>::iterator> by_sha_;
  size_t bytes_ = 0;
  replication::CatalogVersion last_flush_;
  replication::CatalogPtr catalog_;  ///< of the last Count
  Usage usage_;                      ///< the result of Count(catalog_); meaningless without a catalog
};

}  // namespace orrery::server
