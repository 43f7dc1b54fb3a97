#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "orrery/runtime/uv/host_lookup.h"
#include "server/node/node_loop.h"

namespace orrery::server {

/// Looks up the names of the seeds again and again, and makes all loops dial the addresses that the
/// ClusterControl asks for. Used on the first loop only.
class SeedDialer {
 public:
  /// Begins at once. The loops and the control must outlive this object.
  SeedDialer(NodeShared* shared, runtime::UvLoop* first_loop);
  ~SeedDialer();
  SeedDialer(const SeedDialer&) = delete;
  SeedDialer& operator=(const SeedDialer&) = delete;

 private:
  struct Name {
    std::unique_ptr<runtime::HostLookup> lookup;
    bool fails = false;  ///< its last lookup has failed, and the log says so
  };

  void Tick();
  bool IsAtRest() const;
  void OnResolved(const std::string& name, Result<std::set<std::string>> hosts);
  void Dial();

  NodeShared& shared_;
  runtime::UvLoop& loop_;
  std::map<std::string, Name> names_;
  std::set<replication::PeerEndpoint> dialled_;
  uint64_t ticks_ = 0;
  runtime::TimerId timer_ = runtime::kNoTimer;
};

}  // namespace orrery::server
