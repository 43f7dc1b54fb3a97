#pragma once

#include <cstddef>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/breaks.h"
#include "orrery/storage/transaction.h"
#include "replication/context/shard_context.h"

namespace orrery::replication {

/// Limits a command that runs on a copy of its slot. Such a command cannot pause, because the copy may
/// change. So its transaction fails where it would take a break.
class CopyBudget final : public storage::Breaks {
 public:
  explicit CopyBudget(const ShardContext* context) : context_(*context) {}

  /// Calls `command`, which runs the request, and returns how many of the rows it has used. REQUIRES: this
  /// object is the `breaks` of the transaction.
  template <typename Command>
  size_t Run(const Request& request, storage::Transaction* transaction, size_t rows, const Command& command) {
    request_ = &request;
    running_ = transaction;
    rows_left_ = rows;
    command();
    return rows - std::exchange(rows_left_, kNever);
  }
  /// Fails the running command, unless it has failed already.
  void GiveUp() {
    if (running_->status().ok()) running_->Fail(Status::Unavailable("too much work for a copy"));
  }

 private:
  void Take() override { GiveUp(); }
  bool AdmitLargeString() override {
    if (context_.executor->IsFast(*request_) || ORRERY_MUTATION("guesses-read-large-strings")) return true;
    GiveUp();
    return false;
  }

  const ShardContext& context_;
  const Request* request_ = nullptr;
  storage::Transaction* running_ = nullptr;
};

}  // namespace orrery::replication
