#include "orrery/messaging/interest_table.h"

#include <algorithm>

#include "orrery/base/glob.h"

namespace orrery::messaging {
namespace {

// Channels come last, because there may be millions.
constexpr std::array<TopicKind, kTopicKinds> kWalkOrder = {TopicKind::kCaches,       TopicKind::kKeyPrefix,
                                                           TopicKind::kMonitor,      TopicKind::kPattern,
                                                           TopicKind::kShardChannel, TopicKind::kChannel};

bool MayMatchKeyspaceChannel(TopicKind kind, std::string_view name) {
  constexpr std::string_view kPrefix = "__key";
  if (kind != TopicKind::kPattern) return kind == TopicKind::kChannel && name.starts_with(kPrefix);
  return kPrefix.starts_with(name.substr(0, std::min(name.find_first_of("*?[\\"), kPrefix.size())));
}

}  // namespace

// Edits the topic's interests, and removes the topic if none is left.
template <typename Edit>
void InterestTable::Change(TopicKind kind, Topics::iterator topic, const Edit& edit) {
  size_t& own_topics = own_topics_[static_cast<size_t>(kind)];
  std::vector<Interest>& interests = topic->second;
  if (CountClients(interests, Scope::kNode) > 0) --own_topics;
  edit(interests);
  if (CountClients(interests, Scope::kNode) > 0) ++own_topics;
  if (!interests.empty()) return;
  if (MayMatchKeyspaceChannel(kind, topic->first)) --keyspace_topics_;
  topics_[static_cast<size_t>(kind)].erase(topic);
}

void InterestTable::Set(TopicKind kind, std::string_view name, Endpoint endpoint, uint64_t clients) {
  const auto [topic, is_new] = topics_[static_cast<size_t>(kind)].try_emplace(std::string(name));
  if (is_new && MayMatchKeyspaceChannel(kind, name)) ++keyspace_topics_;
  Change(kind, topic, [&](std::vector<Interest>& interests) {
    auto at = std::ranges::lower_bound(interests, endpoint, {}, &Interest::endpoint);
    if (at != interests.end() && at->endpoint == endpoint) at = interests.erase(at);
    if (clients > 0) interests.insert(at, {endpoint, clients, epoch_});
  });
}

bool InterestTable::Walk(TopicWalk* walk, size_t channels_max, const Visitor& visit) const {
  for (; walk->kinds_done < kTopicKinds; ++walk->kinds_done, walk->next_name.clear()) {
    const TopicKind kind = kWalkOrder[walk->kinds_done];
    const bool is_channel = kind == TopicKind::kChannel || kind == TopicKind::kShardChannel;
    for (auto next = topics(kind).lower_bound(walk->next_name); next != topics(kind).end();) {
      const auto& [name, interests] = *next++;
      if (is_channel && channels_max-- == 0) {
        walk->next_name = name;
        return false;
      }
      visit(kind, name, interests);
    }
  }
  return true;
}

void InterestTable::Expire(Endpoint endpoint, uint64_t epoch) {
  expired_before_[endpoint] = epoch;
  sweep_ = {};
}

bool InterestTable::IsExpired(const Interest& interest) const {
  return std::ranges::any_of(std::array{interest.endpoint.loop, kAnyLoop}, [&](uint16_t loop) {
    const auto found = expired_before_.find({interest.endpoint.node, loop});
    return found != expired_before_.end() && interest.epoch < found->second;
  });
}

void InterestTable::Sweep(size_t channels_max) {
  const auto is_expired = std::bind_front(&InterestTable::IsExpired, this);
  const auto sweep = [&](TopicKind kind, std::string_view name, std::span<const Interest> interests) {
    if (std::ranges::none_of(interests, is_expired)) return;
    Change(kind, topics_[static_cast<size_t>(kind)].find(name),
           [&](std::vector<Interest>& all) { std::erase_if(all, is_expired); });
  };
  if (has_expired() && Walk(&sweep_, channels_max, sweep)) expired_before_.clear();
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
