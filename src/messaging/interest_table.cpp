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

void InterestTable::Set(TopicKind kind, std::string_view name, Endpoint endpoint, uint64_t clients) {
  Topics& of_kind = topics_[static_cast<size_t>(kind)];
  const auto [topic, is_new] = of_kind.try_emplace(std::string(name));
  if (is_new && MayMatchKeyspaceChannel(kind, name)) ++keyspace_topics_;
  std::vector<Interest>& interests = topic->second;
  auto at = std::ranges::lower_bound(interests, endpoint, {}, &Interest::endpoint);
  if (at != interests.end() && at->endpoint == endpoint) at = interests.erase(at);
  if (clients > 0) interests.insert(at, {endpoint, clients});
  if (interests.empty()) Erase(kind, topic);
}

void InterestTable::EraseIf(const std::function<bool(Endpoint)>& is_gone) {
  for (size_t kind = 0; kind < kTopicKinds; ++kind) {
    for (auto topic = topics_[kind].begin(); topic != topics_[kind].end();) {
      std::erase_if(topic->second, [&](const Interest& interest) { return is_gone(interest.endpoint); });
      topic = topic->second.empty() ? Erase(static_cast<TopicKind>(kind), topic) : std::next(topic);
    }
  }
}

InterestTable::Topics::iterator InterestTable::Erase(TopicKind kind, Topics::iterator topic) {
  if (MayMatchKeyspaceChannel(kind, topic->first)) --keyspace_topics_;
  return topics_[static_cast<size_t>(kind)].erase(topic);
}

std::span<const Interest> InterestTable::Find(TopicKind kind, std::string_view name) const {
  const auto topic = topics(kind).find(name);
  return topic == topics(kind).end() ? std::span<const Interest>() : topic->second;
}

uint64_t InterestTable::CountClients(TopicKind kind, std::string_view name) const {
  uint64_t clients = 0;
  for (const Interest& interest : Find(kind, name)) clients += interest.clients;
  return clients;
}

uint64_t InterestTable::Match(TopicKind kind, std::string_view name, std::vector<Endpoint>* endpoints) const {
  uint64_t clients = 0;
  const auto add = [&](std::span<const Interest> interests) {
    for (const Interest& interest : interests) {
      endpoints->push_back(interest.endpoint);
      clients += interest.clients;
    }
  };
  add(Find(kind, name));
  if (kind != TopicKind::kChannel) return clients;
  for (const auto& [pattern, interests] : topics(TopicKind::kPattern)) {
    if (GlobMatches(pattern, name)) add(interests);
  }
  return clients;
}

}  // namespace orrery::messaging
