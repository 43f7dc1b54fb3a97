#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/messaging/endpoint.h"

namespace orrery::messaging {

/// What a client can listen to. A topic is a kind and a name. Nodes send these numbers to each other.
enum class TopicKind : uint8_t {
  kChannel = 0,
  kPattern = 1,  ///< all channels that match the name
  kShardChannel = 2,
  kKeyPrefix = 3,  ///< changes to the keys that begin with the name
  kCaches = 4,     ///< orders to drop all cached keys; the name is empty
  kMonitor = 5,    ///< the commands of the named node
};
inline constexpr size_t kTopicKinds = 6;

/// The number of an endpoint's clients that listen to a topic. Never 0.
struct Interest {
  Endpoint endpoint;
  uint64_t clients = 0;
  uint64_t epoch = 0;  ///< of the table, when the number was set
};

/// Whose clients a question is about.
enum class Scope : uint8_t {
  kCluster,
  kNode,  ///< the node that keeps the table
};

/// A walk over all topics that takes several steps.
struct TopicWalk {
  size_t kinds_done = 0;
  std::string next_name;
};

/// Who listens to what, in the whole cluster. A change costs O(log topics) plus the topic's endpoints.
class InterestTable {
 public:
  /// Each topic's interests are sorted by endpoint.
  using Topics = std::map<std::string, std::vector<Interest>, std::less<>>;

  explicit InterestTable(NodeId self) : self_(self) {}

  /// 0 clients removes the interest.
  void Set(TopicKind kind, std::string_view name, Endpoint endpoint, uint64_t clients);

  /// For Expire: all loops of a node.
  static constexpr uint16_t kAnyLoop = UINT16_MAX;
  /// Later calls of Set belong to the returned epoch, or to a later one.
  uint64_t BeginEpoch() { return ++epoch_; }
  /// Lets Sweep remove the interests that the endpoint has not set since this epoch began.
  void Expire(Endpoint endpoint, uint64_t epoch);
  bool has_expired() const { return !expired_before_.empty(); }
  /// Takes a step of Walk. Expired interests count like others until it has reached them.
  void Sweep(size_t channels_max);

  /// Visits the next topics, and returns whether these were the last. The first step has all topics that are
  /// not channels. The visitor may remove its topic.
  using Visitor = std::function<void(TopicKind kind, std::string_view name, std::span<const Interest>)>;
  bool Walk(TopicWalk* walk, size_t channels_max, const Visitor& visit) const;

  const Topics& topics(TopicKind kind) const { return topics_[static_cast<size_t>(kind)]; }
  std::span<const Interest> Find(TopicKind kind, std::string_view name) const;
  uint64_t CountClients(std::span<const Interest> interests, Scope scope) const;
  /// The number of topics that have a listener. O(1).
  size_t CountTopics(TopicKind kind, Scope scope) const;
  /// Appends all endpoints that listen to the topic or to a matching pattern. Returns the sum of their
  /// clients within the scope.
  uint64_t Match(TopicKind kind, std::string_view name, Scope scope, std::vector<Endpoint>* endpoints) const;
  /// False if no channel or pattern can match a keyspace notification.
  bool has_keyspace_listeners() const { return keyspace_topics_ > 0; }

 private:
  bool IsExpired(const Interest& interest) const;
  template <typename Edit>
  void Change(TopicKind kind, Topics::iterator topic, const Edit& edit);

  const NodeId self_;
  std::array<Topics, kTopicKinds> topics_;
  std::array<size_t, kTopicKinds> own_topics_{};  ///< those with a listener at this node
  size_t keyspace_topics_ = 0;
  uint64_t epoch_ = 0;
  std::map<Endpoint, uint64_t> expired_before_;  ///< epochs; empty once the sweep has ended
  TopicWalk sweep_;
};

}  // namespace orrery::messaging
