#pragma once

#include <functional>
#include <set>
#include <string>

#include "orrery/base/status.h"
#include "orrery/runtime/uv/loop.h"

namespace orrery::runtime {

/// Finds all addresses of a host name, without blocking the loop. Used on the loop's thread only.
class HostLookup {
 public:
  /// Gets the addresses in numeric form, or kIoError with the resolver's reason.
  using Done = std::function<void(Result<std::set<std::string>>)>;

  HostLookup(UvLoop& loop, std::string host, Done done);
  /// Abandons the lookup that is under way.
  ~HostLookup();
  HostLookup(const HostLookup&) = delete;
  HostLookup& operator=(const HostLookup&) = delete;

  /// Starts a lookup, unless one is under way.
  void Start();

 private:
  struct Request;

  void Finish(Result<std::set<std::string>> hosts);

  UvLoop& loop_;
  const std::string host_;
  const Done done_;
  Request* request_ = nullptr;  ///< owned by libuv until it calls back
};

}  // namespace orrery::runtime
