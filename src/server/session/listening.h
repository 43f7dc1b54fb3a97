#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>

#include "orrery/messaging/interest_table.h"

namespace orrery::server {

using messaging::TopicKind;

/// The topics that one client listens to. Only Subscribers changes them.
struct Subscriptions {
  using Names = std::set<std::string, std::less<>>;

  std::array<Names, messaging::kTopicKinds> names;
  size_t memory_bytes = 0;

  Names& of(TopicKind kind) { return names[static_cast<size_t>(kind)]; }
  const Names& of(TopicKind kind) const { return names[static_cast<size_t>(kind)]; }
  bool empty() const { return memory_bytes == 0; }
  bool Has(TopicKind kind) const { return !empty() && !of(kind).empty(); }
  bool is_subscriber() const {
    return Has(TopicKind::kChannel) || Has(TopicKind::kPattern) || Has(TopicKind::kShardChannel);
  }
};

/// The options of CLIENT TRACKING, and what the client has done since.
struct TrackingState {
  bool is_on = false;
  bool broadcast = false;
  bool opt_in = false;
  bool opt_out = false;
  bool no_loop = false;
  bool is_redirect_broken = false;
  bool has_opted = false;       ///< CLIENT CACHING applies to the next command
  bool caches_command = false;  ///< the client may cache what its current command reads
  bool may_have_cache = true;   ///< false after an order to drop the cache, until the next read
  uint64_t redirect = 0;        ///< the client that gets the invalidations; 0: this one

  /// As CLIENT GETREDIR shows it.
  int64_t shown_redirect() const { return is_on ? static_cast<int64_t>(redirect) : -1; }
};

}  // namespace orrery::server
