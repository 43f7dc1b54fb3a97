#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "orrery/messaging/bus.h"
#include "server/clients/connection.h"

namespace orrery::server {

/// The clients of one loop, by the topics that they listen to. Keeps the bus informed. Owned by the Worker.
/// The subscriptions of the Sentinel face exist only in their sessions, so nothing that is published reaches
/// them.
class Subscribers {
 public:
  using Clients = std::map<uint64_t, ClientConnection*>;
  using Topics = std::map<std::string, Clients, std::less<>>;

  explicit Subscribers(messaging::Bus* bus) : bus_(*bus) {}

  void Add(ClientConnection& client, TopicKind kind, std::string_view name);
  void Remove(ClientConnection& client, TopicKind kind, std::string_view name);
  /// These remove at most count_max, and return their number. A client must have none left when it is
  /// destroyed.
  size_t RemoveOfKind(ClientConnection& client, TopicKind kind, size_t count_max = SIZE_MAX);
  size_t RemoveSome(ClientConnection& client, size_t count_max);

  const Topics& topics(TopicKind kind) const { return topics_[static_cast<size_t>(kind)]; }
  const Clients& Find(TopicKind kind, std::string_view name) const;

  /// Sends a published message to the clients that listen to its topic or to a matching pattern. Clients of
  /// the cluster face subscribe at every node, so they get only this node's keyspace notifications.
  void Deliver(TopicKind kind, std::string_view name, std::string_view payload,
               messaging::Source source) const;
  /// Sends a message to one client alone, once for each of its subscriptions that matches.
  static void DeliverTo(ClientConnection& client, std::string_view channel, std::string_view payload);

 private:
  messaging::Bus& bus_;
  std::array<Topics, messaging::kTopicKinds> topics_;
};

}  // namespace orrery::server
