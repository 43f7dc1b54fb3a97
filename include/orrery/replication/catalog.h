#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/node_id.h"
#include "orrery/causality/hybrid_clock.h"

namespace orrery::replication {

/// Code is stored under these prefixes. It gets less room than other entries.
inline constexpr const char* kScriptPrefix = "script/";
inline constexpr const char* kLibraryPrefix = "library/";

/// One step of a change to the catalog. Names and values are arbitrary bytes.
struct CatalogChange {
  enum class Kind : uint8_t { kPut = 1, kDelete = 2, kDeletePrefix = 3 };

  static CatalogChange Put(std::string key, std::string bytes) {
    return {Kind::kPut, std::move(key), std::move(bytes)};
  }
  static CatalogChange Delete(std::string key) { return {Kind::kDelete, std::move(key), {}}; }
  /// Deletes all older entries whose names begin with the prefix, even those that this node has not seen.
  /// Meant for a few fixed prefixes: every later change is checked against each of them.
  static CatalogChange DeletePrefix(std::string prefix) {
    return {Kind::kDeletePrefix, std::move(prefix), {}};
  }

  Kind kind = Kind::kPut;
  std::string name;
  std::string value;
};

struct CatalogVersion {
  causality::HybridTime time = 0;
  NodeId node;
  uint32_t step = 0;  ///< the position within a change; compared last, so that two changes never interleave

  auto operator<=>(const CatalogVersion&) const = default;
};

/// A change with its version. Deletions are entries, too, but Find and List do not return them.
struct CatalogEntry : CatalogChange {
  CatalogVersion version;
  uint64_t hash = 0;  ///< of all other fields
};
using CatalogEntryPtr = std::shared_ptr<const CatalogEntry>;
using CatalogEntries = std::vector<CatalogEntryPtr>;

class Catalog;
using CatalogPtr = std::shared_ptr<const Catalog>;

/// A snapshot of the small facts that every node needs, such as scripts (docs/internals/features.md). It is
/// immutable, so any thread may read it. Successive snapshots share most of their memory.
class Catalog {
 public:
  /// Null if there is no such entry.
  CatalogEntryPtr Find(std::string_view name) const;
  /// The entries whose names begin with the prefix, sorted by name.
  CatalogEntries List(std::string_view prefix) const;
  /// An entry that was added or dropped.
  struct Edit {
    CatalogEntryPtr entry;
    bool added = false;
  };
  /// What turns the List of another catalog into ours. An entry is dropped before its successor is added. It
  /// is cheap if the two share most of their memory.
  std::vector<Edit> EditsSince(const Catalog& before, std::string_view prefix) const;
  /// Grows with every change. Comparable only within one incarnation of one node.
  uint64_t generation() const { return generation_; }
  /// The size that counts toward the limit: names, values, and a fixed overhead for each entry.
  size_t bytes() const { return bytes_; }

  // The rest is for replication.

  /// All entries, including deletions.
  CatalogEntries AllEntries() const;
  /// Equal for catalogs with the same entries.
  uint64_t digest() const { return digest_; }
  /// Gives the changes ascending versions that are greater than all versions in this catalog.
  CatalogEntries Stamp(std::vector<CatalogChange> changes, NodeId node, uint64_t wall_ms) const;

  /// Returns this catalog merged with the entries. Their order does not matter, nor do repetitions.
  /// edits, if given, receives the steps that lead from this catalog to the result.
  CatalogPtr Merge(const CatalogEntries& entries, std::vector<Edit>* edits = nullptr) const;

 private:
  class Merger;
  static constexpr size_t kBuckets = 256;

  /// Values and single deletions, by the hash of the name. Each bucket is null or sorted by name. A merge
  /// copies only the buckets that it changes.
  std::array<std::shared_ptr<const CatalogEntries>, kBuckets> buckets_;
  CatalogEntries prefix_deletions_;
  causality::HybridTime latest_ = 0;
  uint64_t generation_ = 0;
  uint64_t digest_ = 0;
  size_t bytes_ = 0;
};

}  // namespace orrery::replication
