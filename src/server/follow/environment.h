#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/commands/replay.h"
#include "orrery/runtime/clock.h"
#include "server/follow/records.h"

namespace orrery::server::follow {

using Verdict = commands::ReplayResult::Verdict;

/// A connection to a source. Destroying it closes it, which is also allowed inside a callback.
class Wire {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    /// The bytes are valid until the call returns or the wire is destroyed.
    virtual void OnBytes(std::string_view bytes) = 0;
    virtual void OnBroken(const std::string& why) = 0;
  };

  virtual ~Wire() = default;
  virtual void Send(const std::vector<std::string>& command) = 0;
  virtual void SetReading(bool is_on) = 0;
};

struct LinkSettings {
  std::vector<std::string> auth;  ///< the AUTH command; empty if there is no password
  uint16_t own_port = 0;
  uint32_t databases = 16;
  bool spares_own_writes = false;  ///< as the current order says
  uint64_t silence_us_max = 60'000'000;
};

/// All that the code in this folder needs from the outside. Used on one loop. Callbacks run exactly once,
/// after the call has returned.
class Environment : public runtime::Clock {
 public:
  virtual LinkSettings Settings() const = 0;
  virtual std::unique_ptr<Wire> Dial(const Address& address, Wire::Listener* listener) = 0;
  virtual void Replay(commands::ReplayJobPtr job, commands::ReplayDone done) = 0;
  /// Runs a command without keys, such as FUNCTION LOAD or PUBLISH.
  virtual void RunOnNode(const replication::Arguments& command, commands::ReplayDone done) = 0;
  virtual bool AllMembersAreUp() const = 0;
  /// A number that grows with time, and that no other node picks.
  virtual uint64_t NewSyncNumber() = 0;
  virtual void Note(const std::string& line) = 0;
  virtual void Warn(const std::string& line) = 0;
};

/// Makes callbacks that do nothing once their owner is destroyed.
class CallbackGuard {
 public:
  template <typename Callback>
  auto operator()(Callback callback) const {
    return [owner = std::weak_ptr(token_), guarded = std::move(callback)](const auto& result) {
      if (!owner.expired()) guarded(result);
    };
  }

 private:
  std::shared_ptr<bool> token_ = std::make_shared<bool>();
};

/// Makes a source's text safe for a line of the log or of INFO.
inline std::string Printable(std::string_view text) {
  constexpr size_t kBytesMax = 300;
  std::string line(text.substr(0, kBytesMax));
  for (char& c : line) {
    if (c < ' ' || c > '~') c = '?';
  }
  return line;
}

}  // namespace orrery::server::follow
