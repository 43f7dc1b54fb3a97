// Random runs of publishers, subscribers and caches, with one fault each. ORRERY_SEEDS sets their number.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "messaging/bus_net.h"
#include "orrery/base/marks.h"

namespace orrery::messaging {
namespace {

using State = TestLink::State;

// The pause between two checks, the patience of Sync, and one tick for delivery.
constexpr int kStaleStepsMax = 10 * BusNet::kStepsPerTick;

class BusRun {
 public:
  explicit BusRun(uint64_t seed) : net_({1, static_cast<uint16_t>(1 + seed % 3), 2}, seed) {
    for (TestLoop& loop : net_.loops) {
      loop.bus.SetInterest(TopicKind::kCaches, {}, 1);
      if (UsesPrefix(loop)) loop.bus.SetInterest(TopicKind::kKeyPrefix, {}, 1);
    }
  }

  /// Returns the first broken promise, or an empty string.
  std::string Run() {
    RunHealthy();
    Work(static_cast<int>(net_.random.Below(10)));
    InjectFault();
    Work(net_.random.Below(2) == 0 ? 3 : 80);
    for (TestLoop& loop : net_.loops) {
      for (const auto& [peer, link] : loop.links) loop.SetLink(peer, State::kUp);
    }
    RunHealthy();
    return failure_;
  }

 private:
  struct Client {
    std::set<std::string> channels;   // confirmed
    std::set<int> owed;               // numbers of messages
    std::map<TestLoop*, int> latest;  // by publisher
    bool is_subscribing = false;
  };

  static bool UsesPrefix(const TestLoop& loop) { return loop.bus.self().loop == 1; }
  TestLoop& AnyLoop() { return net_.loops[net_.random.Below(net_.loops.size())]; }
  void Expect(bool holds, const char* otherwise) {
    if (!holds && failure_.empty()) failure_ = otherwise;
  }

  void RunHealthy() {
    Work(70);
    for (TestLoop& loop : net_.loops) loop.drops = 0;
    is_healthy_ = true;
    Work(30);
    is_healthy_ = false;
    Work(10);
    for (TestLoop& loop : net_.loops) {
      Expect(clients_[&loop].owed.empty(), "a message was lost");
      Expect(loop.drops == 0, "a cache was dropped without a reason");
    }
    net_.RunTicks(2);
    for (TestLoop& loop : net_.loops) CheckInterests(loop);
  }

  void CheckInterests(const TestLoop& loop) {
    for (const auto& [channel, interests] : loop.bus.interests().topics(TopicKind::kChannel)) {
      const auto subscribers = std::ranges::count_if(
          clients_, [&](const auto& entry) { return entry.second.channels.contains(channel); });
      Expect(std::cmp_equal(subscribers, interests.size()), "a loop has wrong interests");
    }
  }

  // Cuts a node off, or only one link to it.
  void InjectFault() {
    const auto state = static_cast<State>(1 + net_.random.Below(3));
    const NodeId victim = AnyLoop().node();
    const TestLoop* only = net_.random.Below(2) == 0 ? &AnyLoop() : nullptr;
    for (TestLoop& loop : net_.loops) {
      for (const auto& [peer, link] : loop.links) {
        if ((only == nullptr || only == &loop) && (peer == victim || loop.node() == victim))
          loop.SetLink(peer, state);
      }
    }
  }

  void Work(int steps) {
    for (int i = 0; i < steps; ++i) {
      const std::string channel = std::to_string(net_.random.Below(3));
      if (net_.random.Below(8) == 0) ToggleSubscription(AnyLoop(), channel);
      Publish(AnyLoop(), channel);
      Read(AnyLoop(), net_.random.Below(32));
      Write(net_.random.Below(32));
      net_.Step();
      for (TestLoop& loop : net_.loops) Check(loop);
    }
  }

  void ToggleSubscription(TestLoop& loop, const std::string& channel) {
    Client& client = clients_[&loop];
    if (client.is_subscribing) return;
    client.is_subscribing = client.channels.erase(channel) == 0;
    loop.bus.SetInterest(TopicKind::kChannel, channel, client.is_subscribing ? 1 : 0);
    if (!client.is_subscribing) return;
    loop.bus.Sync([&client, channel](bool) {
      client.channels.insert(channel);
      client.is_subscribing = false;
    });
  }

  void Publish(TestLoop& publisher, const std::string& channel) {
    publishers_[net_.steps + 1] = &publisher;
    for (TestLoop& loop : net_.loops) {
      if (is_healthy_ && clients_[&loop].channels.contains(channel))
        clients_[&loop].owed.insert(net_.steps + 1);
    }
    publisher.bus.Publish(TopicKind::kChannel, channel, std::to_string(net_.steps + 1));
  }

  TestLoop& OwnerOf(uint64_t key) { return net_.loops[key % net_.loops.size()]; }

  void Read(TestLoop& reader, uint64_t key) {
    TestLoop& owner = OwnerOf(key);
    if (owner.node() != reader.node() && reader.links[owner.node()].state == State::kDown) return;
    if (!reader.cache.try_emplace(std::to_string(key), 0).second || UsesPrefix(reader)) return;
    owner.invalidator.AddReader(0, std::to_string(key), reader.bus.self());
  }

  void Write(uint64_t key) {
    OwnerOf(key).invalidator.InvalidateReaders(0, std::to_string(key), {});
    OwnerOf(key).invalidator.InvalidatePrefixes(std::to_string(key), {});
    for (TestLoop& loop : net_.loops) {
      const auto cached = loop.cache.find(std::to_string(key));
      if (cached != loop.cache.end() && cached->second == 0) cached->second = net_.steps;
    }
  }

  void Check(TestLoop& loop) {
    for (const auto& [key, stale_since] : loop.cache)
      Expect(stale_since == 0 || net_.steps - stale_since <= kStaleStepsMax, "a stale key stayed in a cache");
    for (const auto& [channel, payload] : std::exchange(loop.messages, {})) {
      const int number = std::stoi(payload);
      Client& client = clients_[&loop];
      Expect(std::exchange(client.latest[publishers_[number]], number) < number,
             "a message came twice or out of order");
      client.owed.erase(number);
    }
  }

  BusNet net_;
  std::map<TestLoop*, Client> clients_;
  std::map<int, TestLoop*> publishers_;  // by the number of the message
  bool is_healthy_ = false;
  std::string failure_;
};

std::string FirstFailure(uint64_t seeds) {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    if (const std::string failure = BusRun(seed).Run(); !failure.empty())
      return "seed " + std::to_string(seed) + ": " + failure;
  }
  return {};
}

TEST(BusSeedsTest, KeepsItsPromises) {
  const char* seeds = std::getenv("ORRERY_SEEDS");
  EXPECT_EQ(FirstFailure(seeds != nullptr ? std::stoull(seeds) : 50), "");
}

#ifdef ORRERY_MUTATIONS
TEST(BusSeedsDeathTest, CatchesEveryMutation) {
  for (const char* name :
       {"hello-gets-no-snapshot", "caches-outlive-a-hello", "caches-outlive-a-lost-peer",
        "caches-outlive-a-silent-peer", "caches-outlive-a-dispute", "snapshots-keep-old-interests"}) {
    const auto run = [name] {
      EnableMutation(name);
      std::_Exit(FirstFailure(300).empty() ? 1 : 0);
    };
    EXPECT_EXIT(run(), testing::ExitedWithCode(0), "") << name;
  }
}
#endif

}  // namespace
}  // namespace orrery::messaging
