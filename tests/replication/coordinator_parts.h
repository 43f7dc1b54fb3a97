#pragma once

#include <gtest/gtest.h>
#include <memory>
#include <string>
#include <vector>
#include "replication/coordinator/request_runner.h"
#include "replication/test_net.h"

namespace orrery::replication {

/// One slot at node 1, its first home, for testing the coordinator's parts without a Coordinator. There are
/// four nodes; N = 3, R = W = 2. The test plays the other nodes.
class CoordinatorPartsTest : public testing::Test, private runtime::Transport {
 protected:
  CoordinatorPartsTest() {
    net_.LinkAll();
    context_.hybrid = &hybrid_;
    context_.outbox = &outbox_;
    while (context_.Homes(id_).front() != context_.self.node) ++id_;
    second_ = context_.Homes(id_)[1];
    third_ = context_.Homes(id_)[2];
    fallback_ = NodeId{net_.Fallback(id_)};
    slots_[id_] = std::make_unique<CoordinatedSlot>(id_);
    slot_ = slots_[id_].get();
    commits_.Open(slot_);
    replicator_.UpdateParticipants(slot_);
    commits_.Release(slot_);
  }

  /// Applies and tracks an event of node 1, without sending it.
  causality::EventPtr Write() {
    causality::EventPtr event = net_.node(1).Set(id_, "k", "v");
    commits_.Track(slot_, event->dot);
    return event;
  }
  /// Opens a request whose response goes to responses_.
  PendingPtr OpenRequest() {
    completions_.Open();
    return MakePending({{}, id_}, [this](Response response) { responses_.push_back(std::move(response)); });
  }
  /// Commits the turn. Returns the number of responses so far.
  size_t Commit() {
    net_.node(1).EndTurn();
    commits_.Release(slot_);
    commits_.ReleaseEarlyReplies();
    completions_.DeliverAll();
    return responses_.size();
  }
  /// All messages of this type that were sent to the node so far.
  template <typename M>
  std::vector<M> SentTo(NodeId node) {
    outbox_.FlushNow(0, 0);
    std::vector<M> found;
    for (const auto& [to, frame] : frames_) {
      FrameReader reader(frame);
      for (Message message; to == node && reader.Next(&message);) {
        if (const M* typed = std::get_if<M>(&message)) found.push_back(*typed);
      }
    }
    return found;
  }

  TestNet net_{4};
  ShardContext& context_ = net_.node(1).context;
  causality::HybridClock hybrid_{300'000};
  Outbox outbox_{this};
  CoordinatedSlots slots_ = CoordinatedSlots(kSlotCount);
  TurnTime turn_{1, net_.clock.MonotonicUs(), net_.clock.WallMs()};
  Completions completions_;
  CommitTracker commits_{&context_, &completions_};
  Replicator replicator_{&context_, &net_.node(1).hints};
  SlotId id_ = 0;
  CoordinatedSlot* slot_ = nullptr;
  NodeId second_, third_, fallback_;
  std::vector<Response> responses_;

 private:
  void Send(NodeId to, std::string frame) override { frames_.emplace_back(to, std::move(frame)); }

  std::vector<std::pair<NodeId, std::string>> frames_;
};

}  // namespace orrery::replication
