#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replication/context/heavy_share.h"
#include "replication/coordinator/execution.h"
#include "replication/slots/slot_rota.h"

namespace orrery::replication {

/// Puts off the commands that make much more work than their requests show. A DEL of a few bytes can erase a
/// thousand rows, and one client can send such commands to all slots at once. The entry node cannot limit
/// these, as it does large requests.
///
/// Only running a command shows whether it is heavy. So once the HeavyShare is used up, those commands wait
/// that have the name of a heavy one. Their slots then take turns. Owned by the Coordinator.
class HeavyCommands {
 public:
  explicit HeavyCommands(ShardContext* context) : context_(*context), share_(context) {}

  /// Call this before the event is applied. request: null for a transaction that runs in place.
  void OnEvent(const Execution& execution, const Request* request);
  /// The command has taken its first break.
  void OnPaused(const Request& request);

  bool is_share_used_up() const { return share_.is_used_up(); }
  bool MustWait(const Request& request) const { return is_share_used_up() && IsLikeAHeavyOne(request); }
  /// request: the first in its slot's queue.
  void PutOff(const Request& request) { (request.sent_ms != 0 ? forwarded_ : own_).Insert(request.slot); }
  bool IsPutOff(SlotId slot) const { return own_.Contains(slot) || forwarded_.Contains(slot); }
  bool has_put_off() const { return !own_.empty() || !forwarded_.empty(); }

  void BeginTurn();
  /// Takes a slot that may go on.
  std::optional<SlotId> TakeNext();

 private:
  struct Heavy {
    std::string name;
    bool has_large_value = false;  ///< so it may be heavy in a slot without collections
  };

  void NoteName(const Request& request, bool has_large_value);
  bool IsLikeAHeavyOne(const Request& request) const;

  ShardContext& context_;
  HeavyShare share_;
  std::vector<Heavy> heavy_;  ///< since the share was renewed
  // These alternate. A forwarded request that waited for all our own would be too old to run.
  SlotRota own_;
  SlotRota forwarded_;
  bool is_own_turn_ = false;
};

}  // namespace orrery::replication
