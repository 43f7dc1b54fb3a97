#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "orrery/resp/request_parser.h"
#include "server/clients/connection.h"
#include "server/faces/endpoint.h"
#include "server/faces/redirector.h"
#include "server/faces/slot_map_replies.h"
#include "server/messages/subscribers.h"
#include "server/messages/tracking_table.h"
#include "server/metrics/metrics.h"
#include "server/scripts/script_registry.h"
#include "server/server.h"
#include "server/server_state.h"

namespace orrery::server {

class Following;

/// CLIENT PAUSE on one loop.
struct PauseState {
  uint64_t until_us = 0;  ///< 0: no pause
  bool writes_only = false;

  bool active() const { return until_us != 0; }
  bool holds_back(uint64_t now_us, bool is_write = true) const {
    return now_us < until_us && (is_write || !writes_only);
  }
};

/// The part of the server that lives on one loop: its clients, counters and copy of the settings. Made by
/// Server; used on its loop's thread only, once the loops run.
class Worker final : private messaging::BusListener {
 public:
  Worker(ServerState& state, size_t index, const LoopParts& parts);
  ~Worker() override;
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  size_t index() const { return index_; }
  ServerState& state() { return state_; }
  runtime::UvLoop& loop() { return *parts_.loop; }
  CommandRunner& runner() { return *parts_.runner; }
  NodeAccess& node() { return *parts_.node; }
  Log& log() { return *state_.log; }
  const Config& config() const { return *config_; }
  const ConfigPtr& config_ptr() const { return config_; }
  const resp::RequestLimits& request_limits() const { return request_limits_; }
  const Redirector& redirector() const { return redirector_; }
  ClusterSlotsCache& slots_cache() { return slots_cache_; }
  LoopMetrics& metrics() { return metrics_; }
  ScriptRegistry& scripts() { return scripts_; }
  messaging::Bus& bus() { return *parts_.bus; }
  Subscribers& subscribers() { return subscribers_; }
  TrackingTable& tracking() { return tracking_; }
  Following& following() { return *following_; }
  const PauseState& pause() const { return pause_; }

  /// Takes ownership of an accepted socket that state().client_count already includes.
  void Adopt(int fd, uint64_t id, Face face);
  void SetConfig(ConfigPtr config);
  void Pause(uint64_t until_us, bool writes_only);
  void Unpause();
  /// True while a starting node's catalog may be out of date. Postponed commands resume when that ends.
  bool AwaitsCatalog();

  /// The connected clients, by id.
  const std::map<uint64_t, std::unique_ptr<ClientConnection>>& clients() const { return clients_; }
  ClientConnection* FindClient(uint64_t id);

  /// Updates the sizes of the clients' buffers in metrics(). Visits every client.
  void MeasureBuffers();

  /// Lets every client finish, and calls done() when none is left.
  void Drain(std::function<void()> done);
  void CloseAll();

  /// maxmemory-clients; 0: none.
  uint64_t client_memory_limit() const { return client_memory_limit_; }
  /// Closes a client that takes too much memory.
  void Evict(uint64_t id);

  // Called by connections.
  /// Calls the function after the delay, always in a later turn, if the client is still connected.
  void CallLater(ClientConnection& client, uint64_t delay_us, void (ClientConnection::*call)());
  void OnClientClosed(ClientConnection& client);
  void OnAnswerForClosed(ClientConnection& client);

 private:
  void OnMessage(TopicKind kind, std::string_view name, std::string_view payload,
                 messaging::Source source) override {
    subscribers_.Deliver(kind, name, payload, source);
  }
  void OnKeyChanges(std::span<const messaging::KeyChange> changes) override {
    tracking_.OnKeyChanges(changes);
  }
  void OnDropCaches(messaging::DropCause cause) override { tracking_.DropCaches(cause); }
  void OnReady() override { ResumePostponed(); }

  void Tick();
  void ScheduleTick();
  void TickClients(uint64_t now_us);
  void UpdateRates(uint64_t now_us);
  void MeasureThread();
  void UpdateGauges();
  void TickSampler();
  void ScheduleBurial();
  void Bury();
  bool Admit(ClientConnection& client);
  void ArmUnpause();
  void ResumePostponed();

  ServerState& state_;
  const size_t index_;
  const LoopParts parts_;
  ConfigPtr config_;
  Redirector redirector_{parts_.node};
  ClusterSlotsCache slots_cache_;
  EndpointAnnouncer announcer_;  ///< used on the first loop only
  resp::RequestLimits request_limits_;
  uint64_t client_memory_limit_ = 0;
  LoopMetrics metrics_{CommandIndex::Get().entries().size()};
  ScriptRegistry scripts_;
  Subscribers subscribers_{parts_.bus};
  TrackingTable tracking_{this};
  std::unique_ptr<Following> following_;
  enum class CatalogWait : uint8_t { kNotAsked, kAsked, kOver };
  CatalogWait catalog_wait_ = CatalogWait::kNotAsked;
  PauseState pause_;
  runtime::TimerId unpause_timer_ = runtime::kNoTimer;

  std::map<uint64_t, std::unique_ptr<ClientConnection>> clients_;
  /// Closed connections that still have commands in flight.
  std::map<uint64_t, std::unique_ptr<ClientConnection>> dead_;
  bool burial_scheduled_ = false;
  bool draining_ = false;
  std::function<void()> on_drained_;
  /// Cleared when the worker is destroyed, so that tasks already posted do nothing.
  std::shared_ptr<Worker*> self_;

  runtime::TimerId tick_timer_ = runtime::kNoTimer;
  runtime::TimerId sampler_timer_ = runtime::kNoTimer;
  runtime::TurnEndId turn_end_ = 0;
  uint64_t tick_due_us_ = 0;
  uint64_t last_tick_us_ = 0;
  uint64_t last_commands_ = 0;
  uint64_t last_input_ = 0;
  uint64_t last_output_ = 0;
  uint64_t last_peer_input_ = 0;
  uint64_t last_peer_output_ = 0;
};

template <typename T>
void ServerState::Gather(Worker& asking, std::function<T(Worker&)> ask,
                         std::function<void(std::vector<T>)> done) {
  struct Answers {
    std::vector<T> values;
    size_t missing;
    std::function<void(std::vector<T>)> done;
  };
  auto answers = std::make_shared<Answers>(std::vector<T>(workers.size()), workers.size(), std::move(done));
  for (size_t i = 0; i < workers.size(); ++i) {
    Post(i, [answers, ask, i, home = asking.index(), this](Worker& worker) {
      auto value = std::make_shared<T>(ask(worker));
      Post(home, [answers, value, i](Worker&) {
        answers->values[i] = std::move(*value);
        if (--answers->missing == 0) answers->done(std::move(answers->values));
      });
    });
  }
}

template <typename T>
void ServerState::ReadAside(Worker& asking, std::function<T()> read, std::function<void(T)> done) {
  reader.Post([this, home = asking.index(), read = std::move(read), done = std::move(done)] {
    auto value = std::make_shared<T>(read());
    Post(home, [value, done](Worker&) { done(std::move(*value)); });
  });
}

}  // namespace orrery::server
