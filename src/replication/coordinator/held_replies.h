#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "orrery/replication/request.h"
#include "replication/context/shard_context.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Holds the early replies of other coordinators to requests that we forwarded. Each is bound to an event,
/// and is released when we have committed that event as a home (docs/internals/replication.md, bound
/// replies). Owned by the Router; used on its loop.
class HeldReplies {
 public:
  using Release = std::function<void(uint64_t request_id, Response response)>;

  explicit HeldReplies(ShardContext* context) : context_(*context) {}

  /// Adds a reply that arrived in this turn. after: the event that it waits for.
  void Add(SlotId slot, uint64_t request_id, NodeId coordinator, const causality::Dot& after,
           Response response);
  /// Releases the replies whose events are now committed. changed: the slots that the turn changed.
  void AfterCommit(const std::vector<SlotId>& changed, const Release& release);
  /// The coordinator reports that W nodes have its events up to this one, so our copy is not needed.
  void OnCommitTell(const CommitTellMessage& tell, const Release& release);
  /// Asks the coordinators about replies that have waited since the last tick. Drops replies whose requests
  /// have ended.
  void OnTick(const std::function<bool(uint64_t request_id)>& is_wanted);
  /// A held reply says as much as a receipt. Returns nullopt if the request has none.
  std::optional<ReceiptMessage> AsReceipt(SlotId slot, uint64_t request_id) const;

 private:
  struct Held {
    uint64_t request_id = 0;
    NodeId coordinator;
    causality::Dot after;
    Response response;
    bool has_ticked = false;
  };

  template <typename MayRelease>
  void ReleaseLate(SlotId slot, const MayRelease& may_release, const Release& release);
  void AskFor(SlotId slot);
  bool IsHere(SlotId slot, const causality::Dot& dot) const;

  ShardContext& context_;
  std::vector<std::pair<SlotId, Held>> arrived_;  ///< in this turn
  std::multimap<SlotId, Held> late_;              ///< replies that arrived before their events
};

}  // namespace orrery::replication
