#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/runtime/stream.h"
#include "server/context/loop_context.h"

namespace orrery::server {

/// The connection of one MIGRATE to its target. It sends commands whose replies are single lines, and never
/// makes its loop wait. Used on that loop. A pending exchange keeps it alive.
class MigrateTarget final : public std::enable_shared_from_this<MigrateTarget>,
                            private runtime::StreamHandler {
 public:
  /// lines: the replies that have arrived, without their line ends. If some are missing, `error` is the error
  /// for the client, and the connection is closed.
  using Done = std::function<void(std::vector<std::string> lines, std::string_view error)>;

  /// timeout_ms: how long an exchange may go without sending or receiving a byte.
  MigrateTarget(const LoopParts& parts, const std::string& host, uint16_t port, uint64_t timeout_ms);

  /// Sends `count` encoded commands, and calls done once, later. REQUIRES: count > 0; no exchange is pending.
  void Exchange(std::string commands, size_t count, Done done);

 private:
  std::span<char> PrepareRead(size_t /*hint*/) override { return buffer_; }
  void OnRead(size_t n) override;
  void OnConnected() override { is_connected_ = true; }
  void OnClosed(const Status& /*reason*/) override { Break(); }

  uint64_t Progress() const { return stream_->sent_bytes() + received_bytes_; }
  void WatchProgress();
  void Break();
  void EndExchange();

  runtime::EventLoop& loop_;
  const uint64_t timeout_us_;
  runtime::TimerId timer_ = runtime::kNoTimer;
  Done done_;
  size_t expected_ = 0;
  std::vector<std::string> lines_;
  std::string line_;  ///< not complete yet
  uint64_t received_bytes_ = 0;
  bool is_connected_ = false;
  std::string_view error_;  ///< set once the connection is closed
  std::array<char, 4096> buffer_{};
  std::unique_ptr<runtime::Stream> stream_;
};

}  // namespace orrery::server
