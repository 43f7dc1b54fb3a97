#pragma once

#include <functional>
#include <memory>
#include <string>

#include "orrery/replication/pending_request.h"
#include "replication/protocol/record_format.h"
#include "replication/protocol/step.h"

namespace orrery::replication {

/// Says that a transaction has committed. It is one value in the row kCommitRecordsRow of the transaction's
/// anchor slot, with pieces in other rows if it is large.
struct CommitRecord {
  SlotId anchor = 0;
  causality::Dot dot;  ///< of its cell
  std::string parts;   ///< the encoded events of all other slots, each after its length
};

/// Sends each part of a record to its slot. If all parts are then on W nodes, it removes the record. Several
/// nodes may do this at once, because a slot applies each dot only once. The callbacks of its steps keep it
/// alive.
class PartDelivery : public std::enable_shared_from_this<PartDelivery> {
 public:
  /// bytes_at_once: see ShardOptions::part_bytes_at_once. REQUIRES: the record is on W nodes.
  PartDelivery(RequestRouter* router, const SessionOptions& session, CommitRecord record,
               size_t bytes_at_once);

  /// Calls done when all slots have answered.
  void Start(std::function<void()> done);
  /// Call this ten times a second, while slots are held for the parts. Returns whether a slot has answered
  /// since the last call.
  bool Tick();
  bool has_unsent_parts() const { return sent_ < parts_.size(); }

 private:
  void SendParts();
  void SendTheRest();
  void OnAnswer(size_t bytes, bool erases, Response response);
  void Forget();

  RequestRouter& router_;
  const SessionOptions session_;
  const std::shared_ptr<const CommitRecord> record_;  ///< steps may borrow their parts
  const Parts parts_ = PartsOf(record_->parts);
  size_t bytes_at_once_;
  std::function<void()> done_;
  size_t sent_ = 0;
  size_t answered_ = 0;
  size_t bytes_under_way_ = 0;
  /// A part does not show how many rows its scopes erase. We expect as many as in the latest parts.
  size_t erased_bytes_ = bytes_at_once_ / 8;
  int silent_ticks_ = 0;
  bool all_applied_ = true;
};

}  // namespace orrery::replication
