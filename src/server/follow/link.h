#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "server/follow/applier.h"
#include "server/follow/psync_parser.h"
#include "server/follow/translator.h"

namespace orrery::server::follow {

/// Follows one master, as a replica of Redis does (docs/internals/features.md). Deterministic: bytes, ticks
/// and the results of jobs come in; commands and jobs go out. Errors show in status() and in the log.
class Link final : private Wire::Listener {
 public:
  /// Resumes where `start` says, if it has a replication id. Connects only after SetSource. Stops reading
  /// while window_bytes of commands wait.
  Link(Environment* environment, uint64_t order_id, LinkStatus start, size_t window_bytes);

  /// Disconnects until the next SetSource. A halted link will try again, with a full sync.
  void Restart();
  /// Keeps the link from connecting for a few seconds.
  void Defer();
  /// The link keeps its place in the stream, which a promoted replica can continue. No host: disconnects.
  void SetSource(const Address& source);
  /// Call it about ten times a second.
  void Tick();
  /// A member has come, gone or restarted.
  void OnMembersChanged();

  LinkStatus status() const;
  bool is_halted() const { return phase_ == Phase::kHalted; }

 private:
  enum class Phase : uint8_t { kDisconnected, kHandshake, kAwaitingSnapshot, kSnapshot, kStream, kHalted };

  void OnBytes(std::string_view bytes) override;
  void OnBroken(const std::string& why) override;

  void Connect();
  void SendHandshakeStep();
  void Advance();
  bool HasRoom() const;
  Status Handle(const PsyncParser::Event& event);
  void OnContinue(const std::string& replication_id);
  Status BeginSnapshot();
  void BeginStream(const StreamPoint& start);
  void MakeApplier();
  void Acknowledge(bool is_due);
  void SendAck();
  void OnFailure(const commands::ReplayResult& failure);
  void OnError(const Status& error);
  void StartOver(const std::string& why, uint64_t delay_us);
  void Disconnect();
  void ForgetSync();
  void Halt(const std::string& why);

  Environment& environment_;
  const uint64_t order_id_;
  const size_t window_bytes_;
  LinkStatus status_;
  Phase phase_ = Phase::kDisconnected;
  uint64_t connect_at_us_ = 0;
  uint64_t resharding_wait_us_ = 0;  ///< the last one

  // The sync, which outlives connections.
  std::unique_ptr<Applier> applier_;
  std::optional<StreamPoint> received_;  ///< set once the applier has the whole snapshot
  bool is_inherited_ = false;            ///< an earlier link may have applied commands beyond received_

  // The connection.
  std::unique_ptr<Wire> wire_;
  std::optional<PsyncParser> parser_;
  std::optional<Translator> translator_;
  std::deque<std::vector<std::string>> handshake_;
  std::string offered_id_;
  bool source_is_valkey_ = false;
  uint64_t heard_us_ = 0;
  uint64_t acknowledged_us_ = 0;
  uint64_t acknowledged_ = 0;
  uint64_t awaited_ = 0;  ///< the offset of the last GETACK
};

}  // namespace orrery::server::follow
