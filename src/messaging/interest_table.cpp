#include "orrery/messaging/interest_table.h"

#include <algorithm>

#include "orrery/base/glob.h"

namespace orrery::messaging {
namespace {

bool MayMatchKeyspaceChannel(TopicKind kind, std::string_view name) {
  constexpr std::string_view kPrefix = "__key";
  if (kind != TopicKind::kPattern) return kind == TopicKind::kChannel && name.starts_with(kPrefix);
  return kPrefix.starts_with(name.substr(0, std::min(name.find_first_of("*?[\\"), kPrefix.size())));
}

}  // namespace

// Edits the topic's interests, and removes the topic if none is left. Returns the next topic.
template <typename Edit>
InterestTable::Topics::iterator InterestTable::Change(TopicKind kind, Topics::iterator topic,
                                                      const Edit& edit) {
  size_t& own_topics = own_topics_[static_cast<size_t>(kind)];
  std::vector<Interest>& interests = topic->second;
  if (CountClients(interests, Scope::kNode) > 0) --own_topics;
  edit(interests);
  if (CountClients(interests, Scope::kNode) > 0) ++own_topics;
  if (!interests.empty()) return std::next(topic);
  if (MayMatchKeyspaceChannel(kind, topic->first)) --keyspace_topics_;
  return topics_[static_cast<size_t>(kind)].erase(topic);
}

void InterestTable::Set(TopicKind kind, std::string_view name, Endpoint endpoint, uint64_t clients) {
  const auto [topic, is_new] = topics_[static_cast<size_t>(kind)].try_emplace(std::string(name));
  if (is_new && MayMatchKeyspaceChannel(kind, name)) ++keyspace_topics_;
  Change(kind, topic, [&](std::vector<Interest>& interests) {
    auto at = std::ranges::lower_bound(interests, endpoint, {}, &Interest::endpoint);
    if (at != interests.end() && at->endpoint == endpoint) at = interests.erase(at);
    if (clients > 0) interests.insert(at, {endpoint, clients});
  });
}

void InterestTable::EraseIf(const std::function<bool(Endpoint)>& is_gone) {
  const auto erase = [&](std::vector<Interest>& interests) {
    std::erase_if(interests, [&](const Interest& interest) { return is_gone(interest.endpoint); });
  };
  for (size_t kind = 0; kind < kTopicKinds; ++kind) {
    for (auto topic = topics_[kind].begin(); topic != topics_[kind].end();)
      topic = Change(static_cast<TopicKind>(kind), topic, erase);
  }
}

std::span<const Interest> InterestTable::Find(TopicKind kind, std::string_view name) const {
  const auto topic = topics(kind).find(name);
  return topic == topics(kind).end() ? std::span<const Interest>() : topic->second;
}

uint64_t InterestTable::CountClients(std::span<const Interest> interests, Scope scope) const {
  uint64_t clients = 0;
  for (const Interest& interest : interests) {
    if (scope == Scope::kCluster || interest.endpoint.node == self_) clients += interest.clients;
  }
  return clients;
}

size_t InterestTable::CountTopics(TopicKind kind, Scope scope) const {
  return scope == Scope::kCluster ? topics(kind).size() : own_topics_[static_cast<size_t>(kind)];
}

uint64_t InterestTable::Match(TopicKind kind, std::string_view name, Scope scope,
                              std::vector<Endpoint>* endpoints) const {
  uint64_t clients = 0;
  const auto add = [&](std::span<const Interest> interests) {
    for (const Interest& interest : interests) endpoints->push_back(interest.endpoint);
    clients += CountClients(interests, scope);
  };
  add(Find(kind, name));
  if (kind != TopicKind::kChannel) return clients;
  for (const auto& [pattern, interests] : topics(TopicKind::kPattern)) {
    if (GlobMatches(pattern, name)) add(interests);
  }
  return clients;
}

}  // namespace orrery::messaging
