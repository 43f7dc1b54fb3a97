#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "orrery/replication/pending_request.h"
#include "replication/protocol/step.h"

namespace orrery::replication {

/// The slots that this loop's transactions have found at long work, and the transactions that wait for them.
/// These hold nothing, and only the first of them waits at the slot itself. Owned by the TransactionRunner.
class LongWaits {
 public:
  using Resume = std::function<void(const TransactionId&)>;

  LongWaits(RequestRouter* router, Resume resume) : router_(*router), resume_(std::move(resume)) {}

  /// The slot counts as busy until it has answered a request.
  void NoteBusy(SlotId slot);
  bool IsBusy(SlotId slot) const { return busy_.contains(slot); }
  std::optional<SlotId> FindBusy(std::span<const SlotId> slots) const;
  /// Returns false for the first transaction, which must wait at the slot. REQUIRES: the slot counts as busy.
  bool TryAdd(SlotId slot, const TransactionId& id);
  void Clear() { busy_.clear(); }

  /// The number of transactions that wait here.
  size_t size() const;

 private:
  struct Busy {
    bool has_first = false;
    std::vector<TransactionId> others;
  };

  RequestRouter& router_;
  const Resume resume_;
  std::map<SlotId, Busy> busy_;
};

}  // namespace orrery::replication
