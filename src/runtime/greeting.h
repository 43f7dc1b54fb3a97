#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/base/node_id.h"
#include "orrery/runtime/peer_versions.h"

namespace orrery::runtime {

// Two nodes greet each other before their link carries frames. Each side introduces itself and proves,
// by challenge and response (HMAC-SHA256), that it knows the cluster's secret.
// docs/internals/peer-protocol.md describes the messages.
//
//   dialler                       acceptor
//   Hello         ──────────────▶
//                 ◀──────────────  Challenge          or Refusal
//   Proof         ──────────────▶
//                 ◀──────────────  Welcome            or Refusal
//
// The dialler proves itself first, so a port scanner gets nothing against which it could test secrets.
//
// The classes here use no sockets: callers pass in the bytes that arrive, and send the bytes that they get.
// Callers also supply the nonces. Each connection has one object, which one thread uses at a time.

/// An acceptor reads at most this many bytes before the dialler is authenticated.
inline constexpr size_t kGreetingMaxBytes = 512;
inline constexpr size_t kNonceBytes = 32;
inline constexpr size_t kClusterNameMaxBytes = 64;
inline constexpr uint16_t kLoopCountMax = 1024;

/// Why an acceptor refuses a dialler. The numbers are part of the protocol.
enum class Refusal : uint8_t {
  kMalformed = 1,
  kVersion = 2,
  kCluster = 3,
  kSecret = 4,
  kSelf = 5,       ///< both ends are the same node
  kDuplicate = 6,  ///< another link between the two nodes is kept; the detail is its id
  kBlocked = 7,    ///< the acceptor has cut this link on purpose
  kPlain = 8,      ///< the acceptor takes only links with TLS
};

/// What this side needs to introduce and authenticate itself.
struct GreetingIdentity {
  std::string cluster;
  std::string secret;
  NodeId id;
  uint64_t incarnation = 0;
  uint16_t loop_index = 0;
  uint16_t loop_count = 1;
  PeerVersions versions = {};
  std::string next_secret = {};  ///< an acceptor takes this one, too, unless it is empty
};

/// What the other side has said in its greeting. Not verified until the greeting is complete.
struct GreetedPeer {
  NodeId id;
  uint64_t incarnation = 0;
  uint16_t loop_index = 0;
  uint16_t loop_count = 1;
  uint8_t version = 0;
  uint64_t known_incarnation = 0;  ///< the greatest incarnation of this node that the other side knows, or 0
  uint64_t dead_link = 0;          ///< only from diallers: a link that has ended on their side, or 0
};

/// Why a greeting failed, as this side sees it.
struct GreetingFailure {
  std::string text;
  std::optional<Refusal> refused;  ///< set if the other side refused
  uint64_t detail = 0;             ///< of the refusal
};

/// The result of reading a dialler's first message, which decides the loop that accepts the link.
struct HelloPeek {
  enum class State { kNeedMore, kHello, kStranger };
  State state = State::kNeedMore;
  uint16_t loop_index = 0;  ///< for kHello: the dialler's loop
  std::string stranger;     ///< for kStranger: what the other side seems to be
};
HelloPeek PeekHello(std::string_view bytes);

/// The greeting of the dialler: the side that opens the connection.
class DialGreeting {
 public:
  /// REQUIRES: nonce.size() == kNonceBytes; the cluster's name has at most kClusterNameMaxBytes; the loop's
  /// index is less than the number of loops.
  DialGreeting(const GreetingIdentity& self, std::string_view nonce);

  /// The first bytes to send.
  const std::string& hello() const { return hello_; }

  enum class Step {
    kNeedMore,
    kChallenged,  ///< peer() is known but not verified; to continue, send Proof()
    kWelcomed,    ///< complete; rest() has the bytes that came after the greeting
    kFailed,      ///< close the connection; failure() says why
  };
  /// Processes the bytes that have arrived. After kChallenged and Proof(), call it again even without new
  /// bytes, because the next message may have arrived already.
  Step Feed(std::string_view bytes);
  /// Makes the proofs valid in one TLS session only, so that no relay can pass them on. Call it before
  /// Proof().
  void BindTo(std::string binding) { binding_ = std::move(binding); }
  /// The bytes to send after kChallenged.
  std::string Proof(uint64_t known_incarnation, uint64_t dead_link);

  const GreetedPeer& peer() const { return peer_; }
  /// The id of the new link, which is the same on both sides. Known from kChallenged on.
  uint64_t link_id() const { return link_id_; }
  const std::string& secret() const { return self_.secret; }
  std::string_view rest() const { return in_; }
  const GreetingFailure& failure() const { return failure_; }

 private:
  enum class State { kAwaitChallenge, kChallenged, kAwaitWelcome, kDone, kFailed };
  Step Fail(std::string text);
  Step TakeMessage(uint8_t kind, std::string_view body, std::string_view whole);
  Step TakeRefusal(std::string_view body);
  Step TakeChallenge(std::string_view body, std::string_view whole);
  Step TakeWelcome(std::string_view body);

  const GreetingIdentity self_;
  std::string binding_;
  State state_ = State::kAwaitChallenge;
  bool magic_seen_ = false;
  std::string in_;
  std::string hello_;
  std::string challenge_;
  std::string proof_;
  GreetedPeer peer_;
  uint64_t link_id_ = 0;
  GreetingFailure failure_;
};

/// The greeting of the acceptor: the side that the dialler connects to.
class AcceptGreeting {
 public:
  /// REQUIRES: the same as DialGreeting.
  AcceptGreeting(const GreetingIdentity& self, std::string_view nonce);

  enum class Step {
    kNeedMore,
    kHello,   ///< peer() is known but not verified; send Challenge() or Refuse()
    kProven,  ///< peer() is verified; send Welcome() or Refuse()
    kFailed,  ///< send reply() unless it is empty, and close; failure() says why
  };
  /// As for DialGreeting. Call it before Feed().
  void BindTo(std::string binding) { binding_ = std::move(binding); }
  Step Feed(std::string_view bytes);
  /// The bytes to send after kHello.
  std::string Challenge();
  /// The bytes to send after kProven. Frames may follow at once.
  std::string Welcome(uint64_t known_incarnation);
  std::string Refuse(Refusal reason, uint64_t detail = 0);

  const GreetedPeer& peer() const { return peer_; }
  uint64_t link_id() const { return link_id_; }
  const GreetingFailure& failure() const { return failure_; }
  const std::string& reply() const { return reply_; }
  /// The secret that the dialler knows. Known from kProven on.
  const std::string& secret() const { return knows_next_secret_ ? self_.next_secret : self_.secret; }

 private:
  enum class State { kAwaitHello, kHello, kAwaitProof, kProven, kFailed };
  Step Fail(std::string text, std::optional<Refusal> answer, uint64_t detail = 0);
  Step TakeHello(std::string_view body, std::string_view whole);
  Step TakeProof(std::string_view body, std::string_view whole);

  const GreetingIdentity self_;
  const std::string nonce_;
  std::string binding_;
  bool knows_next_secret_ = false;
  State state_ = State::kAwaitHello;
  size_t fed_bytes_ = 0;
  bool magic_sent_ = false;
  std::string in_;
  std::string hello_;
  std::string challenge_;
  std::string proof_;
  GreetedPeer peer_;
  uint64_t link_id_ = 0;
  GreetingFailure failure_;
  std::string reply_;
};

/// The reason of a refusal, as a text for the log.
std::string RefusalText(Refusal refusal);

}  // namespace orrery::runtime
