#include "server/program/client_ports.h"

#include <sys/socket.h>

#include <filesystem>
#include <optional>
#include <string>
#include <utility>

#include "server/process/file_limit.h"

namespace orrery::server {
namespace {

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

ClientPorts::ClientPorts(std::vector<runtime::UvLoop*> loops, ConfigStore* config, Log* log)
    : loops_(std::move(loops)), config_(config->Get()), log_(*log) {
  config->SetCheck(std::bind_front(MakeRoomForClients, static_cast<uint32_t>(loops_.size())));
}

/// Binds the port on every address of `bind`. If *port is 0, it receives the system's choice.
Status ClientPorts::ListenOnAll(Face face, uint16_t* port) {
  for (const std::string& text : config_->bind) {
    const runtime::ListenAddress address = runtime::ParseListenAddress(text);
    Status bound = ListenOn(address, face, port);
    if (bound.ok()) continue;
    if (!address.optional || bound.code() != StatusCode::kUnavailable) return bound;
    log_.Notice("Not listening on {}: {}", address.host, bound.message());
  }
  return Status::Ok();
}

Status ClientPorts::ListenOn(const runtime::ListenAddress& address, Face face, uint16_t* port) {
  runtime::TcpListener::Options listen;
  listen.host = address.host;
  listen.port = *port;
  listen.backlog = static_cast<int>(config_->tcp_backlog);
  auto listener =
      runtime::TcpListener::Listen(*loops_.front(), listen, [this, face](int fd) { OnAccept(fd, face); });
  if (!listener.ok()) return listener.status();
  *port = (*listener)->port();
  listeners_.push_back(std::move(*listener));
  return Status::Ok();
}

Status ClientPorts::ListenOnPath() {
  const std::string path =
      std::filesystem::absolute(config_->unixsocket);  // ClientConnection::IsLocal() looks for the '/'
  auto listener = runtime::TcpListener::ListenOnPath(
      *loops_.front(), path, config_->unixsocketperm, static_cast<int>(config_->tcp_backlog),
      [this, face = MainFace(*config_)](int fd) { OnAccept(fd, face); });
  if (!listener.ok()) return listener.status();
  log_.Notice("Listening on {}", path);
  listeners_.push_back(std::move(*listener));
  return Status::Ok();
}

Status ClientPorts::Listen(Server* server) {
  server_ = server;
  if (uint16_t port = config_->cluster_client_port; port != 0) {
    if (port == config_->port || port == config_->PeerPort())
      return Status::Invalid("cluster-client-port must differ from port and peer-port");
    if (Status s = ListenOnAll(Face::kCluster, &port); !s.ok()) return s;
    log_.Notice("Listening for cluster clients on port {}", port);
  }
  if (!config_->unixsocket.empty()) {
    if (Status s = ListenOnPath(); !s.ok()) return s;
    if (config_->port == 0) return Status::Ok();  // Unix socket only, as in Redis
  }
  uint16_t port = config_->port;
  if (Status s = ListenOnAll(MainFace(*config_), &port); !s.ok()) return s;
  if (listeners_.empty()) return Status::IoError("Configured to not listen anywhere, exiting.");
  port_ = port;
  server->SetPort(port);
  return Status::Ok();
}

void ClientPorts::OnAccept(int fd, Face face) {
  const auto open = [this, fd](size_t loop, runtime::StreamHandler& handler) {
    return runtime::TcpConnection::Adopt(*loops_[loop], fd, handler);
  };
  if (server_->Accept({open, fd, face}, !IsAmongLastFiles(fd))) return;
  static constexpr std::string_view kError = "-ERR max number of clients reached\r\n";
  [[maybe_unused]] const ssize_t sent = send(fd, kError.data(), kError.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  runtime::CloseSocket(fd);
}

}  // namespace orrery::server
