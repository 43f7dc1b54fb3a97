#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "importer/batch_client.h"
#include "orrery/resp/input_buffer.h"
#include "orrery/resp/reply_scanner.h"
#include "orrery/runtime/tls_session.h"

namespace orrery::importer {

/// A BatchClient on a blocking TCP socket. It is useless after a failure. Error messages are for the user.
class SocketClient final : public BatchClient {
 public:
  /// tls: null for plain TCP.
  explicit SocketClient(runtime::TlsContextPtr tls) : tls_context_(std::move(tls)) {}
  SocketClient(const SocketClient&) = delete;
  SocketClient& operator=(const SocketClient&) = delete;
  ~SocketClient() override;

  Status Connect(const std::string& host, const std::string& port);
  Result<std::vector<std::string>> Run(const std::vector<rdb::Item>& commands) override;
  void Pause(const std::string& error) override;

 private:
  Status Send(std::string_view bytes);
  Result<std::string> Receive();
  Result<size_t> ReceiveSome(std::span<char> room);
  Status Shake(const std::string& host);
  Status SendRecords();
  Status ReceiveRecords();
  Status WriteSocket(std::string_view bytes);
  Result<size_t> ReadSocket(std::span<char> room);
  Status ConnectionError() const;

  const runtime::TlsContextPtr tls_context_;
  std::optional<runtime::TlsSession> tls_;
  int fd_ = -1;
  std::string address_;
  uint32_t database_ = 0;
  resp::InputBuffer input_;
  resp::ReplyScanner scanner_;
};

}  // namespace orrery::importer
