#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "server/ports/node_access.h"
#include "server/scripts/confined_scripts.h"
#include "server/scripts/library_set.h"
#include "server/scripts/script_cache.h"

namespace orrery::server {

/// One loop's access to all code. Loaded scripts and libraries are in the cluster's catalog. Scripts that
/// arrived with EVAL are only in the node's cache. Used on its loop's thread.
class ScriptRegistry {
 public:
  /// Gets the result of NodeAccess::ChangeCatalog.
  using Done = std::function<void(Status)>;
  struct Totals {
    uint64_t scripts = 0;
    uint64_t script_bytes = 0;
    uint64_t libraries = 0;
    uint64_t library_bytes = 0;
    uint64_t functions = 0;
  };

  ScriptRegistry(NodeAccess* node, scripting::Engine* engine, ScriptCache* cache)
      : node_(*node), engine_(*engine), cache_(*cache) {}

  scripting::Engine& engine() { return engine_; }
  ConfinedScripts& confined() { return confined_; }
  /// Frees what any node has flushed since the last call. Cheap if the catalog has not changed.
  void Refresh();
  /// Makes Libraries() try again to load the libraries that have failed on this loop.
  void RetryLibraries() { libraries_are_stale_ = true; }
  Totals Count();
  /// Whether the catalog has a library that was stored after this version.
  static bool HasLibraryAfter(const replication::Catalog& catalog,
                              const replication::CatalogVersion& version);

  /// The SHA1 of a script. Clients that use EVAL send the same few scripts again and again.
  std::string DigestOf(std::string_view source);
  /// sha: in lowercase. Returns nullptr for an unknown script.
  ScriptSource FindScript(std::string_view sha);
  ScriptSource CacheScript(std::string_view sha, std::string_view source);
  void StoreScript(std::string_view sha, std::string_view source, Done done);
  void FlushScripts(Done done);

  /// The result is valid until the end of the current task.
  const LibrarySet& Libraries();
  /// The message of a failure is the client's error line.
  Result<LibraryPtr> CompileLibrary(std::string_view source);
  /// Writes the differences from Libraries() to the catalog. A library that was compiled again counts as
  /// changed.
  void StoreLibraries(const LibrarySet& next, uint64_t now_ms, Done done);
  /// Also removes the libraries that this node has not heard of.
  void ReplaceLibraries(const LibrarySet& next, Done done);
  bool is_of_newcomer() const { return node_.View()->awaits_meeting; }
  /// Whether another node has just given the library this source, or has just deleted it (nullopt). Cluster
  /// clients send each change to every node, and expect all of them to accept it.
  bool RepeatsPeerChange(std::string_view name, std::optional<std::string_view> source,
                         uint64_t now_ms) const;

 private:
  struct Digest {
    std::string source;
    std::string sha;
  };

  void ForgetLostLibraries();
  LibraryPtr LibraryOf(const replication::CatalogEntryPtr& entry);

  NodeAccess& node_;
  scripting::Engine& engine_;
  ScriptCache& cache_;
  replication::CatalogPtr catalog_;  ///< the snapshot of the last Refresh
  replication::CatalogVersion last_flush_;
  ConfinedScripts confined_;
  LibrarySet libraries_;
  bool libraries_are_stale_ = false;
  std::array<Digest, 61> recent_digests_;  ///< by the length of the source
};

}  // namespace orrery::server
