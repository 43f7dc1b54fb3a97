#include "server/worker/server.h"

#include <unistd.h>

#include <atomic>
#include <climits>
#include <optional>
#include <string>

#include "orrery/base/marks.h"
#include "orrery/runtime/random.h"
#include "server/process/memory_budget.h"
#include "server/process/process.h"
#include "server/worker/worker.h"

namespace orrery::server {
namespace {

std::string MakeRunId(uint64_t seed) {
  std::string id;
  runtime::SeededRandom random(seed);
  while (id.size() < 40) id += NodeId{random.Next64()}.ToHex();
  return id.substr(0, 40);
}

std::string ExecutablePath() {
  char path[PATH_MAX];
  const ssize_t n = readlink("/proc/self/exe", path, sizeof(path));
  return n <= 0 ? std::string() : std::string(path, static_cast<size_t>(n));
}

}  // namespace

ServerState::ServerState(size_t loops, uint64_t unread_max) : ServerContext(loops), clients(unread_max) {}

void ServerState::Post(size_t index, std::function<void(Worker&)> task) {
  Worker& worker = *workers[index];
  worker.loop().Post([&worker, task = std::move(task)] { task(worker); });
}

void ServerState::PostAll(const std::function<void(Worker&)>& task) {
  for (size_t i = 0; i < workers.size(); ++i) Post(i, task);
}

struct Server::Impl {
  explicit Impl(ServerOptions o);

  Worker& first() { return *state.workers.front(); }
  void ScheduleSample();
  void SampleTraffic(uint64_t commands);
  void BeginShutdown(ServerState::Shutdown how);
  void BeginDraining(ServerState::Shutdown how);
  void StartDraining(ServerState::Shutdown how);
  void OnWorkerDrained();
  void OnHandedOver();
  void StopIfDone();

  ServerOptions options;
  ServerState state;
  uint64_t next_client_id = 1;
  std::atomic<bool> shutting_down{false};
  std::atomic<bool> draining{false};
  runtime::TimerId shutdown_timer = runtime::kNoTimer;
  runtime::TimerId sample_timer = runtime::kNoTimer;
  size_t undrained = 0;
  bool is_handing_over = false;
};

Server::Impl::Impl(ServerOptions o)
    : options(std::move(o)), state(options.loops.size(), options.unread_bytes_max) {
  const runtime::Clock& clock = *options.loops.front().loop;
  state.config = options.config;
  state.log = options.log;
  state.commands = options.commands;
  state.sentinel_commands = options.sentinel_commands;
  state.started_us = clock.MonotonicUs();
  state.started_wall_ms = clock.WallMs();
  state.executable = ExecutablePath();
  state.run_id = MakeRunId(options.random_seed);
  state.save.last_save_s = state.started_wall_ms / 1000;
  state.stop_ends_process = options.stop_ends_process;
  state.begin_shutdown = [this](ServerState::Shutdown how) { BeginShutdown(how); };
  for (size_t i = 0; i < options.loops.size(); ++i) {
    state.workers.push_back(std::make_unique<Worker>(&state, i, options.loops[i]));
  }
}

void Server::Impl::ScheduleSample() {
  sample_timer = first().loop().After(Sampler::kTickUs, [this] {
    uint64_t commands = 0;
    for (const auto& worker : state.workers) commands += worker->metrics().commands;
    state.sampler.Tick(&first().node(), commands, MemoryBudgetOf(first().config()), &state.reader);
    state.hot_keys.Tick(first().loop());
    SampleTraffic(commands);
    ScheduleSample();
  });
}

void Server::Impl::SampleTraffic(uint64_t commands) {
  const uint64_t unix_s = first().loop().WallMs() / 1000;
  if (!state.traffic.IsDue(unix_s)) return;
  Histogram latency;
  for (const auto& worker : state.workers) {
    for (const CommandStats& stats : worker->metrics().commands_by_id) latency.Merge(stats.latency);
  }
  state.traffic.Add(unix_s, commands, latency);
}

void Server::Impl::BeginShutdown(ServerState::Shutdown how) {
  if (!shutting_down.exchange(true)) {
    state.log->Warning("User requested shutdown...");
    NotifyStopping(state.config->Get()->supervised);
  }
  BeginDraining(how);
}

void Server::Impl::BeginDraining(ServerState::Shutdown how) {
  if (draining.exchange(true)) return;
  state.Post(0, [this, how](Worker&) { StartDraining(how); });
}

void Server::Impl::StartDraining(ServerState::Shutdown how) {
  if (options.on_draining) options.on_draining();
  undrained = state.workers.size();
  state.PostAll([this, how](Worker& worker) {
    worker.Drain([this] { state.Post(0, [this](Worker&) { OnWorkerDrained(); }); });
    if (how == ServerState::Shutdown::kNow || ORRERY_MUTATION("clients-closed-before-their-replies"))
      worker.clients().ForEach(&ClientConnection::Close);
  });
  const uint64_t patience_us = uint64_t{first().config().shutdown_timeout_s} * 1'000'000;
  shutdown_timer = first().loop().After(patience_us, [this] {
    if (is_handing_over) {
      state.log->Warning("The other nodes had not taken over after shutdown-timeout: stopping anyway");
      OnHandedOver();
    }
    if (undrained == 0) return;
    state.log->Warning("Clients were still waiting for replies after shutdown-timeout: closing them");
    state.PostAll([](Worker& worker) { worker.clients().ForEach(&ClientConnection::Close); });
  });
  is_handing_over = options.hand_over && shutting_down && how == ServerState::Shutdown::kGraceful &&
                    patience_us > 0 && !ORRERY_MUTATION("stopped-without-handing-over");
  if (is_handing_over) options.hand_over([this] { OnHandedOver(); });
}

void Server::Impl::OnWorkerDrained() {
  if (--undrained > 0) return;
  state.log->Notice("All client connections are closed");
  StopIfDone();
}

void Server::Impl::OnHandedOver() {
  if (std::exchange(is_handing_over, false)) StopIfDone();
}

void Server::Impl::StopIfDone() {
  if (undrained > 0 || is_handing_over) return;
  first().loop().Cancel(shutdown_timer);
  if (options.on_stopped) options.on_stopped();
}

Server::Server(ServerOptions options) : impl_(std::make_unique<Impl>(std::move(options))) {}

Server::~Server() {
  impl_->state.reader.Stop();
  impl_->first().loop().Cancel(impl_->sample_timer);
  impl_->state.workers.clear();
}

void Server::SetPort(uint16_t port) {
  impl_->state.port = port;
}

ServerState& Server::state() {
  return impl_->state;
}

bool Server::AsksForPassword() const {
  return impl_->first().users().asks_for_password();
}

void Server::StartSampling() {
  ServerState& state = impl_->state;
  state.startup_memory_bytes = state.sampler.Read(impl_->first().node()).memory.allocated;
  impl_->SampleTraffic(0);  // commands count from the first sample on
  impl_->ScheduleSample();
}

void Server::LoadConfig(size_t loop) {
  impl_->state.workers[loop]->LoadConfig();
}

std::optional<uint64_t> Server::Accept(const NewClient& client, bool has_room) {
  ServerState& state = impl_->state;
  Worker& first = impl_->first();
  if (!has_room || state.clients.count >= first.config().maxclients) {
    ++first.metrics().connections_rejected;
    return std::nullopt;
  }
  ++state.clients.count;
  ++first.metrics().connections_received;
  const uint64_t id = impl_->next_client_id++;
  const size_t index = state.clients.LoopOf(id);
  index == 0 ? first.Adopt(id, client)
             : state.Post(index, [id, client](Worker& worker) { worker.Adopt(id, client); });
  return id;
}

void Server::BeginShutdown() {
  impl_->BeginShutdown(ServerState::Shutdown::kGraceful);
}

void Server::CloseClients() {
  impl_->BeginDraining(ServerState::Shutdown::kGraceful);
}

bool Server::is_shutting_down() const {
  return impl_->shutting_down;
}

}  // namespace orrery::server
