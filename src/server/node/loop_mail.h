#pragma once

#include <vector>

#include "orrery/replication/pending_request.h"

namespace orrery::server {

class NodeLoop;

/// The requests and responses that one loop has for another one. They travel together, in one task per turn.
/// Owned by the sending loop, and used on it.
class LoopMail final : private replication::ResponseCarrier {
 public:
  LoopMail(NodeLoop* sender, size_t receiver) : sender_(*sender), receiver_(receiver) {}

  void AddRequest(replication::PendingPtr pending) { parcel_.requests.push_back(std::move(pending)); }
  /// Sends all that has been added.
  void Send();

 private:
  struct Parcel {
    std::vector<replication::PendingPtr> requests;
    std::vector<replication::PendingPtr> responses;
  };

  void CarryBack(replication::PendingPtr pending) override {
    parcel_.responses.push_back(std::move(pending));
  }
  /// Takes a parcel from the loop that this object sends to.
  void Receive(Parcel* parcel);

  NodeLoop& sender_;
  const size_t receiver_;
  Parcel parcel_;
};

}  // namespace orrery::server
