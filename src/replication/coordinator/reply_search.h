#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/coordinator/receipts.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Asks the homes for the replies to writes whose coordinator is lost, and answers such questions of other
/// nodes. A reply counts once W of the remaining homes have its event. Owned by the Router; used on its loop.
class ReplySearch {
 public:
  /// Gets each write back, with its reply or with Outcome::kUnknown.
  using End = std::function<void(PendingPtr write, Response response)>;

  ReplySearch(ShardContext* context, const Receipts* receipts, End end)
      : context_(*context), receipts_(*receipts), end_(std::move(end)) {}

  void Begin(PendingPtr write, NodeId coordinator, uint64_t request_id);
  void OnAsk(NodeId from, const ReceiptAskMessage& ask) { asks_.emplace_back(from, ask); }
  void OnTell(NodeId from, ReceiptTellMessage&& tell);
  /// Answers the questions of the turn.
  void AfterCommit();
  /// Call this ten times a second.
  void Tick();
  void GiveUp(PendingPtr write);
  void GiveUpAll();
  size_t size() const { return searches_.size(); }

 private:
  struct Search {
    PendingPtr write;
    causality::Dot event;  ///< as in ReceiptAskMessage
    std::string reply = {};
    std::map<NodeId, bool> has_event = {};  ///< the answers so far
    uint64_t ticks = 0;

    bool has_receipt() const { return event.counter != 0; }
  };
  using Searches = std::map<uint64_t, Search>;  ///< by request id

  void Ask(uint64_t request_id, const Search& search);
  ReceiptTellMessage Answer(NodeId entry, const ReceiptAskMessage& ask) const;
  bool EndIfDecided(Searches::iterator at);

  ShardContext& context_;
  const Receipts& receipts_;
  const End end_;
  Searches searches_;
  std::vector<std::pair<NodeId, ReceiptAskMessage>> asks_;
};

}  // namespace orrery::replication
