#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orrery/base/status.h"
#include "server/follow/environment.h"

namespace orrery::server::follow {

/// The masters of a source, by their slots.
using Masters = std::map<SlotRanges, Address>;

/// Parses the reply that `asked` has given to CLUSTER SLOTS. Fails unless every slot has exactly one master.
Result<Masters> ParseClusterSlots(std::string_view reply, const Address& asked);

/// Finds out whether a source is one server or a Redis Cluster. Asks a cluster again every second, to notice
/// failovers. Deterministic, like Link.
class Discovery final : private Wire::Listener {
 public:
  /// others: whom to ask if the source does not answer.
  Discovery(Environment* environment, const Address& source, const std::vector<Address>& others);

  void Tick();
  /// The last good answer; empty before the first one.
  const Masters& masters() const { return masters_; }
  /// Why the last attempt has failed, if it has.
  const std::string& error() const { return error_; }

 private:
  enum class Awaited : uint8_t { kNothing, kAuth, kInfo, kSlots };

  void OnBytes(std::string_view bytes) override;
  void OnBroken(const std::string& why) override;
  void Ask(Awaited awaited, const std::vector<std::string>& command);
  void OnInfo(const std::string& reply);
  void OnSlots(const std::string& reply);
  void Remember(const Address& address);

  Environment& environment_;
  std::vector<Address> addresses_;  ///< the source comes first
  size_t asked_ = 0;
  Masters masters_;
  std::string error_;
  std::unique_ptr<Wire> wire_;
  std::string input_;
  Awaited awaited_ = Awaited::kNothing;
  uint64_t due_us_ = 0;  ///< of the awaited reply, or else of the next question
};

}  // namespace orrery::server::follow
