#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <deque>
#include "orrery/runtime/uv/loop_thread.h"
#include "server/commands/server_commands.h"
#include "server/fake_node.h"
#include "server/program/client_ports.h"
#include "server/test_client.h"

namespace orrery::server {

/// A Server with `loops` threads on a port of its own.
class TestServer {
 public:
  /// settings come after "port 0" and "bind 127.0.0.1"; unread_bytes_max: as in ServerOptions.
  explicit TestServer(const std::string& settings = {}, size_t loops = 2,
                      std::set<NodeId> alive = {NodeId{1}, NodeId{2}, NodeId{3}},
                      uint64_t unread_bytes_max = 0)
      : log(Log::To([](std::string_view) {}, LogLevel::kWarning)) {
    auto parsed = ParseConfig("port 0\nbind 127.0.0.1\n" + settings);
    EXPECT_TRUE(parsed.ok()) << parsed.status().message();
    if (!parsed->logfile.empty()) log = std::move(*Log::Open(parsed->logfile, parsed->loglevel));
    config = std::make_unique<ConfigStore>(*parsed);
    ServerOptions options;
    options.config = config.get();
    options.log = log.get();
    options.commands = &ServerCommands();
    options.on_draining = [this] { ports->Close(); };
    options.unread_bytes_max = unread_bytes_max;
    options.on_stopped = [this] { stopped = true; };
    std::vector<runtime::UvLoop*> uv_loops;
    for (size_t i = 0; i < loops; ++i) {
      threads.push_back(std::make_unique<runtime::LoopThread>());
      runtime::UvLoop* loop = uv_loops.emplace_back(&threads.back()->loop());
      runners.push_back(std::make_unique<FakeRunner>(loop, &keys));
      nodes.push_back(std::make_unique<FakeNode>(loop, alive));
      options.loops.push_back({loop, runners.back().get(), nodes.back().get(), AddBus(i, loops)});
    }
    server = std::make_unique<Server>(std::move(options));
    server->StartSampling();
    ports.emplace(uv_loops, config.get(), log.get());
    const Status listening = ports->Listen(server.get());
    EXPECT_TRUE(listening.ok()) << listening.message();
    for (auto& thread : threads) thread->Start();
  }
  ~TestServer() {
    for (auto& thread : threads) thread->Stop();
    ports.reset();
    server.reset();
  }

  /// Connects the loop to the others of this node. There are no peers.
  messaging::Bus* AddBus(size_t index, size_t loops) {
    const auto post = [this](uint16_t to, NodeId from, const messaging::Bus::Packet& packet) {
      threads[to]->loop().Post([this, to, from, packet] { buses[to].OnPosted(from, *packet); });
    };
    messaging::Bus& bus =
        buses.emplace_back(messaging::Bus::Options{.self = {NodeId{1}, static_cast<uint16_t>(index)},
                                                   .loops = static_cast<uint16_t>(loops),
                                                   .post = post});
    threads[index]->loop().Post([&bus] {
      bus.SetPeers({});
      bus.Tick();
    });
    threads[index]->loop().OnTurnEnd([&bus] {
      while (bus.has_output()) bus.Flush();
    });
    return &bus;
  }

  uint16_t port() const { return ports->port(); }

  /// Runs the function on every loop, one after the other.
  void OnEveryLoop(const std::function<void(size_t)>& function) {
    for (size_t i = 0; i < threads.size(); ++i) threads[i]->Call([&] { function(i); });
  }
  void Hold(const std::string& command) {
    OnEveryLoop([&](size_t i) { runners[i]->held.insert(command); });
  }
  void Release(bool backwards = false) {
    OnEveryLoop([&](size_t i) { runners[i]->Release(backwards); });
  }
  size_t Started() const {
    size_t sum = 0;
    for (const auto& runner : runners) sum += runner->started;
    return sum;
  }

  /// Waits until the condition holds; false if that takes so long that something is broken.
  static bool Until(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (!condition()) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      poll(nullptr, 0, 1);
    }
    return true;
  }

  FakeKeys keys;
  std::unique_ptr<Log> log;
  std::unique_ptr<ConfigStore> config;
  std::vector<std::unique_ptr<runtime::LoopThread>> threads;
  std::vector<std::unique_ptr<FakeRunner>> runners;
  std::vector<std::unique_ptr<FakeNode>> nodes;
  std::deque<messaging::Bus> buses;
  std::unique_ptr<Server> server;
  std::optional<ClientPorts> ports;
  std::atomic<bool> stopped{false};
};

inline bool Has(const std::string& text, const std::string& part) {
  return text.contains(part);
}

/// Waits until INFO clients has this line.
inline bool InfoComesToShow(TestClient* client, const std::string& line) {
  return TestServer::Until([&] { return Has(client->Ask("info clients"), line + "\r\n"); });
}

}  // namespace orrery::server
