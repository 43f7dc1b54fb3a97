#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/membership/member.h"
#include "orrery/runtime/random.h"

namespace orrery::membership {

/// Spreads the membership map by anti-entropy between random pairs (Dynamo, section 4.8.1). Three steps, so
/// that a quiet cluster pays one hash a second however many members it has:
///
///     hash of my map -> (if it differs) id, version and hash of each of my entries -> the entries that you
///     lack, and the ids of those that I lack -> those entries
///
/// A node that learns something new tells a few others at once, so a change crosses the cluster in a few
/// round trips. The hash message also lists the nodes that the sender finds down, for display only.
///
/// Pure: events in, messages out. One loop. Malformed bytes are counted and ignored.
/// docs/internals/peer-protocol.md has the format.
class Gossip {
 public:
  struct Message {
    NodeId to;
    std::string bytes;
  };

  /// The map must outlive this; its owner may merge into it as well.
  Gossip(MembershipMap* map, NodeId self, runtime::Random* random)
      : map_(*map), self_(self), random_(*random) {}

  /// Call once a second with the peers in reach. Starts an exchange with a random one.
  std::vector<Message> OnTick(const std::vector<NodeId>& peers);
  /// Call when an entry or the list of down nodes has changed here. Tells a few peers at once.
  std::vector<Message> OnLocalChange(const std::vector<NodeId>& peers);
  /// Sets `changed` if the map has changed. If a peer has a newer entry for this node, which we must have
  /// lost, we raise our own version above it. The only such entry that we accept is our removal.
  std::vector<Message> OnMessage(NodeId from, std::string_view bytes, bool* changed);

  /// Sets the nodes that we consider down. Peers get the list with the next messages.
  void SetDown(std::vector<NodeId> down);
  /// For each node that is reported down, the nodes that say so, including this one.
  std::map<NodeId, std::set<NodeId>> FoundDown() const;
  /// Drops the reports of an unreachable or removed observer.
  void ForgetOpinionOf(NodeId observer) { down_.erase(observer); }

  uint64_t malformed() const { return malformed_; }

 private:
  std::string HashMessage() const;
  std::string VersionsMessage() const;
  std::string EntriesMessage(const std::vector<NodeId>& ids, const std::vector<NodeId>& wanted) const;
  std::vector<Message> TellSome(NodeId except) const;
  std::vector<Message> OnHash(NodeId from, Decoder* in);
  std::vector<Message> OnVersions(NodeId from, Decoder* in);
  std::vector<Message> OnEntries(NodeId from, Decoder* in, bool* changed);
  bool Take(const Member& entry);

  MembershipMap& map_;
  NodeId self_;
  runtime::Random& random_;
  std::vector<NodeId> peers_;                   // in reach, as last told
  std::map<NodeId, std::vector<NodeId>> down_;  // by observer, ourselves included
  uint64_t malformed_ = 0;
};

}  // namespace orrery::membership
