#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "orrery/base/status.h"

namespace orrery::runtime {

/// A socket address: IPv4, IPv6, or the path of a Unix socket.
struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t length = 0;

  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  /// The address without the port, and with it.
  std::string Host() const;
  std::string Text() const;
  uint16_t Port() const;
};

/// Returns nullopt if the host is a name rather than an address.
std::optional<SocketAddress> ParseAddress(const std::string& host, uint16_t port);
SocketAddress FromSockaddr(const sockaddr* address, socklen_t length);
/// Resolves a host name. It blocks, so use it only while the node starts.
Result<std::vector<SocketAddress>> ResolveBlocking(const std::string& host, uint16_t port);

/// Opens a non-blocking socket that is closed on exec.
Result<int> OpenSocket(int family);
/// Fails with kUnavailable if the machine does not have the address or does not support its address family.
/// Fails with kIoError for all other reasons.
Result<int> OpenListener(const SocketAddress& address, int backlog);
/// Listens on a Unix socket. Replaces a file that exists at the path. mode: the file's permissions; 0 leaves
/// them to the umask.
Result<int> OpenPathListener(const std::string& path, uint32_t mode, int backlog);
void SetOption(int fd, int level, int name, int value);
SocketAddress LocalAddressOf(int fd);
/// For a Unix socket, this is the path of the listening socket, because clients have no address.
SocketAddress PeerAddressOf(int fd);

}  // namespace orrery::runtime
