#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "server/clients/client_list.h"
#include "server/context/gather.h"
#include "server/context/loop_context.h"
#include "server/faces/endpoint.h"
#include "server/faces/redirector.h"
#include "server/faces/slot_map_replies.h"
#include "server/follow/following.h"
#include "server/pushes/subscribers.h"
#include "server/pushes/tracking_table.h"
#include "server/scripts/script_registry.h"
#include "server/sentinel/sentinel_watch.h"
#include "server/worker/catalog_catch_up.h"
#include "server/worker/server_state.h"
#include "server/worker/user_editor.h"

namespace orrery::server {

/// The part of the server that lives on one loop. It owns the loop's clients and features, and connects them.
/// Only the handlers of commands see it whole. Made by Server; used on its loop's thread only, once the loops
/// run.
class Worker final : public LoopContext, private ClientHost, private messaging::BusListener {
 public:
  Worker(ServerState* state, size_t index, LoopParts parts);
  ~Worker() override;

  ServerState& state() { return state_; }
  ClientList& clients() { return clients_; }
  const Redirector& redirector() const { return redirector_; }
  ClusterSlotsCache& slots_cache() { return slots_cache_; }
  ScriptRegistry& scripts() { return scripts_; }
  Subscribers& subscribers() { return subscribers_; }
  TrackingTable& tracking() { return tracking_; }
  Following& following() { return following_; }
  const SentinelMap& sentinel_map() const { return sentinel_.map(); }
  UserEditor& user_editor() { return user_editor_; }
  CatalogCatchUp& catalog_catch_up() { return catalog_catch_up_; }
  /// True until the node has compared its catalog with the cluster's. Postponed commands resume then.
  bool is_starting() const { return is_starting_; }

  /// REQUIRES: the count of all clients includes this one already.
  void Adopt(uint64_t id, const NewClient& client);
  void SetConfig(ConfigPtr next);
  /// Puts the current settings in force on this loop, in the server and in the node.
  void LoadConfig();
  /// Lets every client finish, and calls done() when none is left.
  void Drain(std::function<void()> done);

 private:
  // ClientHost
  CheckResult Check(const ClientCommand& command, std::string* error) override;
  std::optional<std::string> RunHandler(const ClientCommand& command, bool* silent) override;
  void OnRejected(ClientConnection& client, const CommandEntry* entry) override {
    TrackingTable::AfterRejection(&client.session(), entry);
  }
  void AfterCommands(ClientConnection& client) override {
    if (client.session().tracking.is_on) tracking_.Trim();
  }
  size_t StopListening(ClientConnection& client, size_t subscriptions_max) override;

  // messaging::BusListener
  void OnMessage(TopicKind kind, std::string_view name, std::string_view payload,
                 messaging::Source source) override {
    subscribers_.Deliver(kind, name, payload, source);
  }
  void OnKeyChanges(std::span<const messaging::KeyChange> changes) override {
    tracking_.OnKeyChanges(changes);
  }
  void OnDropCaches(messaging::DropCause cause) override;
  void OnReady() override { clients_.ResumePostponed(); }

  Following::Hooks FollowingHooks();
  void OnNodeChanged();
  void ReviewClients(bool are_logins_in_doubt);
  void WarnOfOverriddenUsers();
  void Tick();
  void ScheduleTick();
  void UpdateRates(uint64_t now_us);
  void MeasureThread();
  void UpdateGauges();
  void UpdateTrackingGauges();

  ServerState& state_;
  Redirector redirector_{&node()};
  ClusterSlotsCache slots_cache_;
  EndpointAnnouncer announcer_;  ///< used on the first loop only
  ScriptRegistry scripts_{&node(), runner().script_host().engine, &state_.script_cache};
  Session source_session_;  ///< for the commands of a followed server
  Following following_{this, FollowingHooks()};
  ClientList clients_{this, &state_.clients, this};
  Subscribers subscribers_{&bus()};
  TrackingTable tracking_{this, &clients_, &subscribers_, &state_.tracking};
  SentinelWatch sentinel_{this, &clients_};
  UserEditor user_editor_{this};  ///< used on the first loop only
  CatalogCatchUp catalog_catch_up_{&node(), &clients_};
  bool is_starting_ = true;

  runtime::TimerId tick_timer_ = runtime::kNoTimer;
  runtime::TurnEndId turn_end_ = 0;
  uint64_t tick_due_us_ = 0;
  uint64_t last_tick_us_ = 0;
  uint64_t last_commands_ = 0;
  uint64_t last_turns_ = 0;
  uint64_t last_busy_us_ = 0;
  uint64_t last_input_ = 0;
  uint64_t last_output_ = 0;
  uint64_t last_peer_input_ = 0;
  uint64_t last_peer_output_ = 0;
};

template <typename T>
void ServerState::Gather(Worker& asking, std::function<T(Worker&)> ask,
                         std::function<void(std::vector<T>)> done) {
  GatherFrom<T>(workers, asking.loop(), std::move(ask), std::move(done));
}

template <typename T>
void ServerState::ReadAside(Worker& asking, std::function<T()> read, std::function<void(T)> done) {
  reader.Post([this, home = asking.index(), read = std::move(read), done = std::move(done)] {
    auto value = std::make_shared<T>(read());
    Post(home, [value, done](Worker&) { done(std::move(*value)); });
  });
}

}  // namespace orrery::server
