#include "server/pushes/subscribers.h"

#include <algorithm>
#include <initializer_list>

#include "orrery/base/glob.h"

namespace orrery::server {
namespace {

/// Roughly what a subscription takes in the client, in Subscribers and in the bus.
size_t SubscriptionBytes(std::string_view name) {
  return 3 * (name.size() + 96);
}

void PushToAll(const Subscribers::Clients& clients, messaging::Source source,
               std::initializer_list<std::string_view> words) {
  if (clients.empty()) return;
  constexpr size_t kFramingBytes = 128;
  std::string bytes;
  bytes.reserve(std::rbegin(words)->size() + kFramingBytes);
  resp::ReplyWriter writer(&bytes);
  writer.Push(words.size());
  for (const std::string_view word : words) writer.BulkString(word);
  for (const auto& [id, client] : clients) {
    if (source == messaging::Source::kPeerKey && client->session().face == Face::kCluster) continue;
    // The two protocols differ only in the first byte.
    bytes[0] = client->session().protocol == resp::Protocol::kResp3 ? '>' : '*';
    client->Push(bytes);
  }
}

}  // namespace

void Subscribers::Add(ClientConnection& client, TopicKind kind, std::string_view name) {
  Subscriptions& own = client.session().subscriptions;
  if (!own.of(kind).emplace(name).second) return;
  own.memory_bytes += SubscriptionBytes(name);
  if (!TraitsOf(client.session().face).uses_bus) return;
  Clients& clients = topics_[static_cast<size_t>(kind)][std::string(name)];
  clients.emplace(client.id(), &client);
  bus_.SetInterest(kind, name, clients.size());
}

void Subscribers::Remove(ClientConnection& client, TopicKind kind, std::string_view name) {
  Subscriptions& own = client.session().subscriptions;
  const auto subscription = own.of(kind).find(name);
  if (subscription == own.of(kind).end()) return;
  if (TraitsOf(client.session().face).uses_bus) {
    Topics& of_kind = topics_[static_cast<size_t>(kind)];
    const auto topic = of_kind.find(name);
    topic->second.erase(client.id());
    bus_.SetInterest(kind, name, topic->second.size());
    if (topic->second.empty()) of_kind.erase(topic);
  }
  own.memory_bytes -= SubscriptionBytes(name);
  own.of(kind).erase(subscription);  // last, because `name` may point into it
}

size_t Subscribers::RemoveOfKind(ClientConnection& client, TopicKind kind, size_t count_max) {
  const Subscriptions::Names& names = client.session().subscriptions.of(kind);
  const size_t count = std::min(names.size(), count_max);
  for (size_t i = 0; i < count; ++i) Remove(client, kind, *names.begin());
  return count;
}

size_t Subscribers::RemoveSome(ClientConnection& client, size_t count_max) {
  size_t count = 0;
  for (size_t kind = 0; kind < messaging::kTopicKinds; ++kind)
    count += RemoveOfKind(client, static_cast<TopicKind>(kind), count_max - count);
  return count;
}

const Subscribers::Clients& Subscribers::Find(TopicKind kind, std::string_view name) const {
  static const Clients nobody;
  const auto topic = topics(kind).find(name);
  return topic == topics(kind).end() ? nobody : topic->second;
}

void Subscribers::Deliver(TopicKind kind, std::string_view name, std::string_view payload,
                          messaging::Source source) const {
  if (kind == TopicKind::kShardChannel)
    return PushToAll(Find(kind, name), source, {"smessage", name, payload});
  if (kind == TopicKind::kMonitor) {
    for (const auto& [id, client] : Find(kind, name)) client->Push(payload);
    return;
  }
  PushToAll(Find(kind, name), source, {"message", name, payload});
  for (const auto& [pattern, clients] : topics(TopicKind::kPattern)) {
    if (GlobMatches(pattern, name)) PushToAll(clients, source, {"pmessage", pattern, name, payload});
  }
}

void Subscribers::DeliverTo(ClientConnection& client, std::string_view channel, std::string_view payload) {
  const Subscriptions& own = client.session().subscriptions;
  const Clients alone = {{client.id(), &client}};
  if (own.of(TopicKind::kChannel).contains(channel)) PushToAll(alone, {}, {"message", channel, payload});
  for (const std::string& pattern : own.of(TopicKind::kPattern)) {
    if (GlobMatches(pattern, channel)) PushToAll(alone, {}, {"pmessage", pattern, channel, payload});
  }
}

}  // namespace orrery::server
