#include "messaging/bus_net.h"

namespace orrery::messaging {

void TestLoop::SetLink(NodeId peer, TestLink::State state) {
  links[peer].state = state;
  Peers peers;
  for (auto& [other, link] : links) {
    if (link.state <= TestLink::State::kSilent) {
      peers.in_reach.insert(other);
      continue;
    }
    link.packets.clear();
    peers.are_all = false;
    peers.are_disputed = peers.are_disputed || link.state == TestLink::State::kDisputed;
  }
  bus.SetPeers(peers);
}

BusNet::BusNet(const std::vector<uint16_t>& loop_counts, uint64_t seed, size_t channels_per_turn)
    : random(seed), channels_per_turn_(channels_per_turn) {
  for (size_t i = 0; i < loop_counts.size(); ++i) {
    for (uint16_t loop = 0; loop < loop_counts[i]; ++loop) AddLoop({NodeId{i + 1}, loop}, loop_counts[i]);
  }
  for (TestLoop& loop : loops) {
    for (const auto& [node, its_loops] : nodes_) {
      if (node != loop.node()) loop.SetLink(node, TestLink::State::kUp);
    }
  }
}

void BusNet::AddLoop(Endpoint self, uint16_t loop_count) {
  Bus::Options options{.self = self, .loops = loop_count, .channels_per_turn = channels_per_turn_};
  options.send = [this, self](NodeId to, const Bus::Packet& packet) {
    bytes_to[to] += packet->size();
    nodes_[self.node][self.loop]->links[to].packets.push_back(packet);
  };
  options.post = [this, self](uint16_t loop, NodeId from, const Bus::Packet& packet) {
    nodes_[self.node][loop]->posted.emplace_back(from, packet);
  };
  nodes_[self.node].push_back(&loops.emplace_back(options));
}

void BusNet::Step() {
  ++steps;
  for (TestLoop& loop : loops) {
    Deliver(loop);
    if (steps % kStepsPerTick == 0) {
      loop.bus.Tick();
      loop.invalidator.Tick();
    }
    // Long work thus takes several steps.
    for (int turns = 0; turns < kTurnsPerStep && loop.bus.has_output(); ++turns) loop.bus.Flush();
  }
}

// No hop takes more than three steps.
void BusNet::Deliver(TestLoop& loop) {
  const auto is_due = [this] { return steps % 3 == 0 || random.Below(2) == 0; };
  for (; !loop.posted.empty() && is_due(); loop.posted.pop_front())
    loop.bus.OnPosted(loop.posted.front().first, *loop.posted.front().second);
  for (auto& [peer, link] : loop.links) {
    TestLoop* receiver = nodes_[peer][loop.bus.self().loop % nodes_[peer].size()];
    for (; link.state == TestLink::State::kUp && !link.packets.empty() && is_due(); link.packets.pop_front())
      receiver->bus.OnPacket(loop.node(), link.packets.front());
  }
}

}  // namespace orrery::messaging
