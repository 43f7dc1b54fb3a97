#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "replication/control_net.h"

namespace orrery::replication {

/// Machines that find each other as real ones do: they look up their seeds, and dial them and their members.
/// Machine i has the address 10.0.0.i. All are switched off at first, with empty disks.
class SeedNet : public ControlNet {
 public:
  static std::string HostOf(size_t number) { return "10.0.0." + std::to_string(number); }
  static std::vector<Seed> SeedsOf(const std::vector<size_t>& numbers) {
    std::vector<Seed> seeds;
    for (size_t number : numbers) seeds.push_back({HostOf(number), 7000, 17000});
    return seeds;
  }

  SeedNet(size_t machines, const std::vector<Seed>& seeds, uint32_t expected_founders = 0)
      : ControlNet(machines, [&](size_t number, ClusterOptions* options) {
          options->host = HostOf(number);
          options->seeds = seeds;
          options->expected_founders = expected_founders;
          options->transfer = true;
        }) {
    for (size_t number = 1; number <= machines; ++number) Stop({number});
  }

  /// What a lookup of each name gives.
  std::map<std::string, std::set<std::string>> names;

  void Start(const std::vector<size_t>& numbers) {
    for (size_t number : numbers) {
      Restart(number);
      node(number).stopped = false;
    }
  }
  void Stop(const std::vector<size_t>& numbers) {
    for (size_t number : numbers) {
      Isolate(number);
      node(number).stopped = true;
    }
  }
  /// The machine stops and loses its disk.
  void Empty(const std::vector<size_t>& numbers) {
    for (size_t number : numbers) Wipe(number);
    Stop(numbers);
  }
  /// Cuts these machines off from the others. An empty set heals the network.
  void Partition(const std::set<size_t>& side) {
    side_ = side;
    for (size_t a : side) {
      for (size_t b = 1; b <= size(); ++b) {
        if (!side.contains(b) && node(a).links.contains(node(b).id)) Unlink(a, b);
      }
    }
  }
  void Run(uint64_t us) {
    for (uint64_t passed = 0; passed < us; passed += kHeartbeatUs) {
      for (size_t number = 1; number <= size(); ++number) Dial(number);
      Settle();
      Pass(kHeartbeatUs);
    }
  }

  const ClusterView& view(size_t number) { return *control(number).view(); }
  bool Serves(size_t number) {
    return !node(number).stopped && view(number).is_compared && view(number).WhyNothingIsServed() == nullptr;
  }
  /// The error that a client gets. Empty if there is none.
  std::string Refusal(size_t number) {
    const char* why = view(number).WhyNothingIsServed();
    return why == nullptr ? "" : why;
  }
  /// Whether these machines serve, and all of them have each other as members.
  bool AreOneCluster(const std::vector<size_t>& numbers) {
    for (size_t a : numbers) {
      for (size_t b : numbers) {
        if (!Serves(a) || view(a).Find(node(b).id) == nullptr) return false;
      }
    }
    return true;
  }
  /// Starts the machines as a new cluster, and gives them data.
  void Found(const std::vector<size_t>& numbers) {
    Start(numbers);
    Run(5'000'000);
    ASSERT_TRUE(AreOneCluster(numbers));
    for (size_t number : numbers) node(number).has_data = true;
    Run(2'000'000);
  }

 private:
  bool Reaches(size_t a, size_t b) { return !node(b).stopped && side_.contains(a) == side_.contains(b); }

  void Dial(size_t from) {
    if (node(from).stopped) return;
    for (const std::string& name : control(from).SeedNames()) {
      if (names.contains(name)) control(from).OnResolved(name, names[name]);
    }
    const std::set<PeerEndpoint> seeds = control(from).SeedsToDial();
    for (size_t to = 1; to <= size(); ++to) {
      if (!Reaches(from, to)) continue;
      const bool is_seed = seeds.contains({HostOf(to), 17000});
      if (is_seed) control(from).OnDialled(node(to).id, HostOf(to), 17000);
      if (to != from && (is_seed || view(from).Find(node(to).id) != nullptr)) Link(from, to);
    }
  }

  std::set<size_t> side_;
};

inline bool Says(const std::string& text, const std::string& part) {
  return text.contains(part);
}

}  // namespace orrery::replication
