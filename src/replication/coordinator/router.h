#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orrery/replication/pending_request.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinator.h"
#include "replication/coordinator/first_home_slots.h"
#include "replication/coordinator/held_replies.h"
#include "replication/coordinator/home_reads.h"
#include "replication/coordinator/receipts.h"
#include "replication/coordinator/reply_search.h"
#include "replication/coordinator/sent_requests.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Takes requests to their coordinators. It also relays requests from nodes that mistook us for the
/// coordinator. Owned by the Shard; used on its loop.
///
/// A request that no coordinator accepted is retried until its deadline, in its original order. A request
/// that got no answer is retried only if it is idempotent; otherwise ReplySearch takes over. The retry of a
/// write waits until the original is too old to run, because a late run could undo the client's next write.
/// Later requests for the slot wait for that retry.
///
/// A node that has just started or joined has no links yet. Requests that lack a quorum then wait briefly, in
/// order, instead of failing. All requests wait until the node has compared members and placements with
/// another member, because an old disk may list too few homes.
///
/// While a slot's coordinator may change, our own requests for it wait, too (Roles::pause).
class Router final : public RequestRouter {
 public:
  Router(ShardContext* context, Coordinator* coordinator);

  void Route(PendingPtr pending) override;
  /// Whether nothing about this node makes requests wait or fail.
  bool IsSteady() const;
  /// Whether a request is still at another node, for a slot whose coordinator may change.
  bool AwaitsOldCoordinator() const;

  void OnForward(NodeId from, ForwardMessage&& message);
  /// Part of a long frame has arrived. It may contain a reply.
  void OnPartOfFrame(NodeId peer) { last_part_us_[peer] = context_.clock->MonotonicUs(); }
  void OnForwardReply(NodeId from, ForwardReplyMessage&& message);
  void OnCommitTell(const CommitTellMessage& tell);
  /// The answer follows the turn's commit.
  void OnReadAsk(NodeId from, ReadAskMessage&& ask) { read_asks_.emplace_back(from, std::move(ask)); }
  HomeReads& home_reads() { return home_reads_; }
  Receipts& receipts() { return receipts_; }
  ReplySearch& reply_search() { return reply_search_; }
  /// Call this after each commit, with the slots that it changed.
  void AfterCommit(const std::vector<SlotId>& changed);
  /// A link or the view has changed. Requests sent to nodes that are now out of reach count as lost.
  void OnReachChanged();
  /// This node has joined a cluster. Requests wait as they do after a start.
  void OnJoined();
  void OnTick(uint64_t now_us);
  /// Retries the requests that wait for links or for the comparison with another member.
  void DispatchStarting();
  /// Delivers the responses that the router made itself. Call this at the end of each turn.
  void DeliverEnded();
  bool has_ended() const { return !ended_.empty(); }
  bool has_work() const { return home_reads_.has_work() || !read_asks_.empty(); }
  /// A commit has failed. Ends all waiting requests and refuses new ones.
  void Fail(const std::string& why);
  /// After Fail: the peers to which requests that write nothing are still forwarded.
  void SetLinksAfterFailure(std::set<NodeId> peers);

  /// Requests wait until this time at most for placements to be compared with another member.
  uint64_t compare_until_us() const { return compare_until_us_; }
  static size_t LoopOfRequest(uint64_t request_id) { return SentRequests::LoopOf(request_id); }
  size_t pending() const {
    return sent_.size() + waiting_.size() + starting_.size() + reply_search_.size() + home_reads_.size();
  }

 private:
  /// A reply that waits for a link to its peer.
  struct Unsent {
    NodeId to;
    SlotId slot = 0;
    ForwardReplyMessage message;
    uint64_t until_us = 0;
  };

  void RouteGuess(PendingPtr guess);
  void RunHere(PendingPtr pending);
  void Dispatch(RoutedRequest&& sent);
  void DispatchAfterFailure(RoutedRequest&& sent);
  bool Reaches(NodeId peer) const;
  void Forward(NodeId peer, RoutedRequest&& sent);
  uint64_t CountFor(NodeId peer, const RoutedRequest& sent) const;
  void HandOver(NodeId peer, PendingPtr pending, uint64_t deadline_us);
  bool MustCompare() const;
  bool LacksLinks(const Request& request) const;
  bool AwaitsNewCoordinator(const RoutedRequest& sent);
  std::set<SlotId> SlotsWithMoreComingBack() const;
  void DispatchWaiting(uint64_t now_us);
  void Answer(NodeId to, SlotId slot, ForwardReplyMessage&& message);
  void SendAnswers();
  void Lost(RoutedRequest sent, std::set<SlotId>* repeating);
  void TryAgain(RoutedRequest&& sent);
  void End(RoutedRequest&& sent, Response response);
  void GiveBack(RoutedRequest&& sent);
  void Release(uint64_t request_id, Response response);
  bool IsOverdue(const RoutedRequest& sent, uint64_t now_us, uint64_t overrun_us = 0) const;
  void WatchDeadline(const RoutedRequest& sent, uint64_t now_us);
  void EndOverdue(uint64_t now_us);
  std::vector<RoutedRequest> TakeSentIf(const SentRequests::Condition& condition);
  /// A request keeps both when it is retried.
  void SetOrderAndDeadline(RoutedRequest* sent, uint64_t now_us);

  ShardContext& context_;
  Coordinator& coordinator_;
  SentRequests sent_;
  uint64_t first_overdue_us_ = UINT64_MAX;  ///< none of them is overdue before then
  uint64_t last_order_ = 0;
  GivenBack got_back_;
  std::vector<RoutedRequest> waiting_;  ///< retried in order at the next tick, or when the reach changes
  std::set<SlotId> held_slots_;         ///< slots with a request in waiting_ that may not be retried yet
  std::set<SlotId> paused_slots_;  ///< slots whose next coordinator our own requests in waiting_ wait for
  PendingQueue ended_;             ///< in this turn
  std::optional<std::string> disk_error_;
  std::set<NodeId> links_after_failure_;
  std::vector<RoutedRequest> starting_;  ///< requests that wait for links, in order of arrival
  std::vector<Unsent> unsent_;
  FirstHomeSlots first_home_slots_{&context_};
  Receipts receipts_;
  ReplySearch reply_search_{&context_, &receipts_, [this](PendingPtr write, Response response) {
                              End({std::move(write)}, std::move(response));
                            }};
  HomeReads home_reads_{&context_, &coordinator_, &sent_,
                        [this](PendingPtr read) { Dispatch({std::move(read)}); }};
  std::vector<std::pair<NodeId, ReadAskMessage>> read_asks_;  ///< of this turn
  HeldReplies held_replies_;
  const HeldReplies::Release release_ = [this](uint64_t id, Response response) {
    Release(id, std::move(response));
  };
  std::map<NodeId, uint64_t> last_part_us_;  ///< when each peer last sent part of a frame, if recently
  uint64_t started_until_us_;
  bool was_alone_;
  uint64_t compare_until_us_;
  bool just_started_ = true;  ///< saves reading the clock after the grace period
};

}  // namespace orrery::replication
