#pragma once

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "orrery/messaging/invalidator.h"
#include "orrery/runtime/random.h"

namespace orrery::messaging {

/// A loop's link to another node, in one direction. The receiver is not told when it breaks.
struct TestLink {
  enum class State : uint8_t {
    kUp,
    kSilent,    ///< delivers nothing, and nobody notices
    kDown,      ///< all nodes on this side agree that the peer is gone
    kDisputed,  ///< down, but a third node reaches the peer
  };
  State state = State::kUp;
  std::deque<Bus::Packet> packets;
};

/// One loop, with one client that has a cache.
struct TestLoop final : BusListener {
  explicit TestLoop(Bus::Options options) : bus(std::move(options)) { bus.SetListener(this); }

  void OnMessage(TopicKind, std::string_view name, std::string_view payload, Source) override {
    messages.emplace_back(name, payload);
  }
  void OnKeyChanges(std::span<const KeyChange> changes) override {
    for (const KeyChange& change : changes) cache.erase(std::string(change.key));
  }
  void OnDropCaches(DropCause) override {
    cache.clear();
    ++drops;
  }
  void OnReady() override { ++wake_ups; }
  void SetLink(NodeId peer, TestLink::State state);
  NodeId node() const { return bus.self().node; }

  Bus bus;
  Invalidator invalidator{&bus};
  std::map<NodeId, TestLink> links;
  std::deque<std::pair<NodeId, Bus::Packet>> posted;
  std::vector<std::pair<std::string, std::string>> messages;
  std::map<std::string, int> cache;  ///< for each key, the step that made it stale, or 0
  int drops = 0;
  int wake_ups = 0;
};

/// Nodes 1, 2, ... with these numbers of loops, and random delays between them.
class BusNet {
 public:
  static constexpr int kStepsPerTick = 5, kTurnsPerStep = 2;

  BusNet(const std::vector<uint16_t>& loop_counts, uint64_t seed, size_t channels_per_turn = 1);
  void Step();
  void RunTicks(int ticks) {
    for (int i = 0; i < ticks * kStepsPerTick; ++i) Step();
  }

  runtime::SeededRandom random;
  std::deque<TestLoop> loops;
  std::map<NodeId, size_t> bytes_to;
  int steps = 0;

 private:
  void AddLoop(Endpoint self, uint16_t loop_count);
  void Deliver(TestLoop& loop);

  const size_t channels_per_turn_;
  std::map<NodeId, std::vector<TestLoop*>> nodes_;
};

}  // namespace orrery::messaging
