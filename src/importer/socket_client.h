#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "importer/batch_client.h"
#include "orrery/resp/input_buffer.h"
#include "orrery/resp/reply_scanner.h"

namespace orrery::importer {

/// A BatchClient on a blocking TCP socket. It is useless after a failure. Error messages are for the user.
class SocketClient final : public BatchClient {
 public:
  SocketClient() = default;
  SocketClient(const SocketClient&) = delete;
  SocketClient& operator=(const SocketClient&) = delete;
  ~SocketClient() override;

  Status Connect(const std::string& host, const std::string& port);
  Result<std::vector<std::string>> Run(const std::vector<rdb::Item>& commands) override;
  void Pause(const std::string& error) override;

 private:
  Status Send(std::string_view bytes);
  Result<std::string> Receive();
  Status ConnectionError() const;

  int fd_ = -1;
  std::string address_;
  uint32_t database_ = 0;
  resp::InputBuffer input_;
  resp::ReplyScanner scanner_;
};

}  // namespace orrery::importer
