#include "server/server.h"

#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <climits>
#include <filesystem>
#include <optional>
#include <string>

#include "orrery/runtime/random.h"
#include "orrery/runtime/uv/listen_address.h"
#include "orrery/runtime/uv/tcp.h"
#include "server/process/file_limit.h"
#include "server/process/process.h"
#include "server/worker.h"

namespace orrery::server {
namespace {

std::string MakeRunId() {
  std::string id;
  runtime::SeededRandom random(runtime::SystemSeed());
  while (id.size() < 40) id += NodeId{random.Next64()}.ToHex();
  return id.substr(0, 40);
}

std::string ExecutablePath() {
  char path[PATH_MAX];
  const ssize_t n = readlink("/proc/self/exe", path, sizeof(path));
  return n <= 0 ? std::string() : std::string(path, static_cast<size_t>(n));
}

std::optional<ConfigStore::Refusal> MakeRoomForClients(uint32_t loops, const Config& now,
                                                       const Config& next) {
  if (next.maxclients <= now.maxclients) return std::nullopt;
  if (const uint64_t room = ClientsThatFit(loops); next.maxclients > room) {
    return ConfigStore::Refusal{"maxclients",
                                "The operating system is not able to handle the specified number of clients, "
                                "try with " +
                                    std::to_string(room)};
  }
  const Status raised = RaiseFileLimit(next.maxclients, loops);
  if (raised.ok()) return std::nullopt;
  return ConfigStore::Refusal{"maxclients", raised.message()};
}

}  // namespace

void ServerState::Post(size_t index, std::function<void(Worker&)> task) {
  Worker& worker = *workers[index];
  worker.loop().Post([&worker, task = std::move(task)] { task(worker); });
}

void ServerState::PostAll(const std::function<void(Worker&)>& task) {
  for (size_t i = 0; i < workers.size(); ++i) Post(i, task);
}

struct Server::Impl {
  explicit Impl(ServerOptions o);

  Status ListenOnAll(Face face, uint16_t* port);
  Status ListenOn(const runtime::ListenAddress& address, Face face, uint16_t* port);
  Status ListenOnPath(const Config& config);
  void OnAccept(int fd, Face face);
  void RefuseTooMany(int fd);
  void BeginShutdown(ServerState::Shutdown how);
  void BeginDraining(ServerState::Shutdown how);
  void StartDraining(ServerState::Shutdown how);
  void OnWorkerDrained();

  ServerOptions options;
  ServerState state;
  std::vector<std::unique_ptr<runtime::TcpListener>> listeners;
  uint64_t next_client_id = 1;
  std::atomic<bool> shutting_down{false};
  std::atomic<bool> draining{false};
  runtime::TimerId shutdown_timer = runtime::kNoTimer;
  size_t undrained = 0;
};

Server::Impl::Impl(ServerOptions o) : options(std::move(o)), state(options.unread_bytes_max) {
  runtime::UvLoop& first = *options.loops.front().loop;
  state.config = options.config;
  state.config->SetCheck(
      [loops = static_cast<uint32_t>(options.loops.size())](const Config& now, const Config& next) {
        return MakeRoomForClients(loops, now, next);
      });
  state.log = options.log;
  state.started_us = first.MonotonicUs();
  state.started_wall_ms = first.WallMs();
  state.executable = ExecutablePath();
  state.run_id = MakeRunId();
  state.startup_memory_bytes = state.sampler.Read(*options.loops.front().node).memory.allocated;
  state.checkpoint.last_save_s = state.started_wall_ms / 1000;
  state.begin_shutdown = [this](ServerState::Shutdown how) { BeginShutdown(how); };
  for (size_t i = 0; i < options.loops.size(); ++i) {
    state.workers.push_back(std::make_unique<Worker>(state, i, options.loops[i]));
  }
}

/// Binds the port on every address of `bind`. If *port is 0, it receives the system's choice.
Status Server::Impl::ListenOnAll(Face face, uint16_t* port) {
  for (const std::string& text : state.workers.front()->config().bind) {
    const runtime::ListenAddress address = runtime::ParseListenAddress(text);
    Status bound = ListenOn(address, face, port);
    if (bound.ok()) continue;
    if (!address.optional || bound.code() != StatusCode::kUnavailable) return bound;
    state.log->Notice("Not listening on {}: {}", address.host, bound.message());
  }
  return Status::Ok();
}

Status Server::Impl::ListenOn(const runtime::ListenAddress& address, Face face, uint16_t* port) {
  const Config& config = state.workers.front()->config();
  runtime::TcpListener::Options listen;
  listen.host = address.host;
  listen.port = *port;
  listen.backlog = static_cast<int>(config.tcp_backlog);
  auto listener = runtime::TcpListener::Listen(*options.loops.front().loop, listen,
                                               [this, face](int fd) { OnAccept(fd, face); });
  if (!listener.ok()) return listener.status();
  *port = (*listener)->port();
  listeners.push_back(std::move(*listener));
  return Status::Ok();
}

Status Server::Impl::ListenOnPath(const Config& config) {
  const std::string path =
      std::filesystem::absolute(config.unixsocket);  // ClientConnection::IsLocal() looks for the '/'
  auto listener = runtime::TcpListener::ListenOnPath(
      *options.loops.front().loop, path, config.unixsocketperm, static_cast<int>(config.tcp_backlog),
      [this, face = MainFace(config)](int fd) { OnAccept(fd, face); });
  if (!listener.ok()) return listener.status();
  state.log->Notice("Listening on {}", path);
  listeners.push_back(std::move(*listener));
  return Status::Ok();
}

void Server::Impl::OnAccept(int fd, Face face) {
  const Config& config = state.workers.front()->config();
  if (state.client_count.fetch_add(1) >= config.maxclients || IsAmongLastFiles(fd)) {
    state.client_count.fetch_sub(1);
    return RefuseTooMany(fd);
  }
  ++state.workers.front()->metrics().connections_received;
  const uint64_t id = next_client_id++;
  const size_t index = state.WorkerOf(id);
  if (index == 0) return state.workers[0]->Adopt(fd, id, face);
  state.Post(index, [fd, id, face](Worker& worker) { worker.Adopt(fd, id, face); });
}

void Server::Impl::RefuseTooMany(int fd) {
  static constexpr std::string_view kError = "-ERR max number of clients reached\r\n";
  [[maybe_unused]] const ssize_t sent = send(fd, kError.data(), kError.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  ++state.workers.front()->metrics().connections_rejected;
  runtime::CloseSocket(fd);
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
  Worker& first = *state.workers.front();
  listeners.clear();
  undrained = state.workers.size();
  state.PostAll([this, how](Worker& worker) {
    worker.Drain([this] { state.Post(0, [this](Worker&) { OnWorkerDrained(); }); });
    if (how == ServerState::Shutdown::kNow) worker.CloseAll();
  });
  const uint64_t patience_us = uint64_t{first.config().shutdown_timeout_s} * 1'000'000;
  shutdown_timer = first.loop().After(patience_us, [this] {
    state.log->Warning("Clients were still waiting for replies after shutdown-timeout: closing them");
    state.PostAll([](Worker& worker) { worker.CloseAll(); });
  });
}

void Server::Impl::OnWorkerDrained() {
  if (--undrained > 0) return;
  state.workers.front()->loop().Cancel(shutdown_timer);
  state.log->Notice("All client connections are closed");
  if (options.on_stopped) options.on_stopped();
}

Server::Server(ServerOptions options) : impl_(std::make_unique<Impl>(std::move(options))) {}

Server::~Server() {
  impl_->state.reader.Stop();
  impl_->listeners.clear();
  impl_->state.workers.clear();
}

Status Server::Listen() {
  const Config& config = impl_->state.workers.front()->config();
  if (uint16_t port = config.cluster_client_port; port != 0) {
    if (port == config.port || port == config.PeerPort())
      return Status::Invalid("cluster-client-port must differ from port and peer-port");
    if (Status s = impl_->ListenOnAll(Face::kCluster, &port); !s.ok()) return s;
    impl_->state.log->Notice("Listening for cluster clients on port {}", port);
  }
  if (!config.unixsocket.empty()) {
    if (Status s = impl_->ListenOnPath(config); !s.ok()) return s;
    if (config.port == 0) return Status::Ok();  // Unix socket only, as in Redis
  }
  uint16_t port = config.port;
  if (Status s = impl_->ListenOnAll(MainFace(config), &port); !s.ok()) return s;
  if (impl_->listeners.empty()) return Status::IoError("Configured to not listen anywhere, exiting.");
  impl_->state.port = port;
  return Status::Ok();
}

uint16_t Server::port() const {
  return impl_->state.port;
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
