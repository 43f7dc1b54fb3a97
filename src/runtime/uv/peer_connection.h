#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "orrery/runtime/peer_links.h"
#include "orrery/runtime/uv/tcp.h"
#include "runtime/frame_codec.h"
#include "runtime/greeting.h"

namespace orrery::runtime {

class PeerConnection;

/// Why a connection between nodes has ended, if the owner did not call Close().
struct PeerConnectionEnd {
  std::string text;
  std::string host = {};                          ///< address of the other side
  std::optional<Refusal> refused = std::nullopt;  ///< the other side refused our greeting
  uint64_t detail = 0;                            ///< of the refusal
  bool suspicious = false;                        ///< the other side did something that no peer does
  bool corrupt = false;                           ///< a frame was damaged
};

/// A connection on its way from the listener to a transport. It closes the socket unless that is taken.
struct PeerArrival {
  PeerArrival() = default;
  PeerArrival(const PeerArrival&) = delete;
  PeerArrival& operator=(const PeerArrival&) = delete;
  ~PeerArrival() { CloseSocket(fd); }

  int fd = -1;
  std::unique_ptr<TlsSession> tls;  ///< established, or null
  std::string received;             ///< the bytes that were read from it
  std::shared_ptr<void> ticket;     ///< released when the link is up or closed
};

/// Receives the events of a connection. Each function may close and release the connection.
class PeerConnectionOwner {
 public:
  /// Dialler: the other side has introduced itself. Call Prove() or Close().
  virtual void OnChallenged(PeerConnection& connection) = 0;
  /// Dialler: the link is up.
  virtual void OnWelcomed(PeerConnection& connection) = 0;
  /// Acceptor: the other side has introduced itself. Call Challenge() or Refuse().
  virtual void OnHello(PeerConnection& connection) = 0;
  /// Acceptor: the other side has authenticated itself. Call Welcome(), after which the link is
  /// up, or Refuse().
  virtual void OnProven(PeerConnection& connection) = 0;
  virtual void OnLinkFrame(PeerConnection& connection, std::string_view frame) = 0;
  /// Bytes have arrived, but have not completed a frame.
  virtual void OnLinkBytes(PeerConnection& connection) = 0;
  virtual void OnEnded(PeerConnection& connection, const PeerConnectionEnd& end) = 0;

 protected:
  ~PeerConnectionOwner() = default;
};

/// A socket between two nodes. It carries the greeting first, and then frames. The transport holds
/// references to it. So does the connection itself while it calls its owner, which may release it. Used on
/// the loop's thread only.
class PeerConnection final : private StreamHandler, public std::enable_shared_from_this<PeerConnection> {
 public:
  /// How the transport uses the connection. A guest is an additional link, opened by a surplus
  /// loop of the peer.
  enum class Role { kIncoming, kDial, kLink, kGuest };

  PeerConnection(UvLoop& loop, PeerConnectionOwner& owner, size_t frame_max_bytes);
  ~PeerConnection() override;

  /// Connects again by itself if the other side takes only the older of two ways that `security` allows.
  void Dial(const GreetingIdentity& self, const LinkSecurity& security, const std::string& host,
            uint16_t port, uint32_t timeout_ms);
  void Accept(const GreetingIdentity& self, PeerArrival* arrival, uint32_t timeout_ms);
  /// Ends the connection, with OnEnded(), unless it is up and `security` allows the way in which it was made.
  void Enforce(const LinkSecurity& security);

  void Prove(uint64_t known_incarnation, uint64_t dead_link);
  void Challenge();
  void Welcome(uint64_t known_incarnation);
  /// Sends the reason and closes the connection.
  void Refuse(Refusal reason, uint64_t detail = 0);
  /// REQUIRES: up().
  void Send(std::string frame);
  /// Hands output to the operating system, as much as it accepts now. A lost connection is reported later.
  void PushOutput();
  /// Closes the connection without calling OnEnded().
  void Close();

  bool ended() const { return phase_ == Phase::kEnded; }
  bool up() const { return phase_ == Phase::kUp; }
  /// Dialler: Proof is sent, and the answer has not arrived yet.
  bool proven() const { return proven_; }
  bool dialled() const { return dial_.has_value(); }
  bool has_tls() const { return tcp_->tls() != nullptr; }
  const GreetedPeer& peer() const { return dial_ ? dial_->peer() : accept_->peer(); }
  uint64_t link_id() const { return dial_ ? dial_->link_id() : accept_->link_id(); }
  size_t queued_bytes() const { return tcp_ ? tcp_->queued_bytes() : 0; }
  size_t UnsentBytes() const { return tcp_ ? tcp_->UnsentBytes() : 0; }
  /// The address of the other side, with the port and without it.
  std::string address() const { return tcp_ ? tcp_->PeerAddress() : "?:0"; }
  const std::string& host() const { return host_; }
  void SetUserTimeout(uint32_t timeout_ms) { tcp_->SetUserTimeout(timeout_ms); }

  // For the transport that owns the connection.
  Role role = Role::kIncoming;
  NodeId expected;           ///< the peer that is dialled; zero for a seed until it has introduced itself
  bool reported_up = false;  ///< OnPeerUp was called for this link
  uint64_t up_since_us = 0;

 private:
  enum class Phase { kGreeting, kUp, kEnded };
  /// What a dialler tries, and what it can fall back on.
  struct DialPlan {
    GreetingIdentity self;
    LinkSecurity security;
    uint16_t port = 0;
    uint32_t timeout_ms = 0;
  };

  std::span<char> PrepareRead(size_t hint) override;
  void OnRead(size_t n) override;
  void OnConnected() override;
  void OnClosed(const Status& reason) override;

  void Attempt();
  void StartTimeout(uint32_t timeout_ms);
  void StopTimeout();
  void AdvanceDial(std::string_view bytes);
  void AdvanceAccept(std::string_view bytes);
  void BecomeUp();
  void DeliverFrames();
  void End(PeerConnectionEnd end);

  UvLoop& loop_;
  PeerConnectionOwner& owner_;
  Phase phase_ = Phase::kGreeting;
  bool proven_ = false;
  std::unique_ptr<TcpConnection> tcp_;
  std::string host_;
  TimerId timeout_ = kNoTimer;
  std::shared_ptr<void> ticket_;
  DialPlan plan_;
  std::optional<DialGreeting> dial_;
  std::optional<AcceptGreeting> accept_;
  std::array<char, kGreetingMaxBytes> greeting_room_;
  FrameDecoder decoder_;
  uint64_t frames_sent_ = 0;
};

}  // namespace orrery::runtime
