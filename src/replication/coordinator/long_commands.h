#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "orrery/base/fiber.h"
#include "orrery/storage/breaks.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/execution.h"

namespace orrery::replication {

/// Runs commands that may take long on stacks of their own, so that they can pause (docs/internals/
/// replication.md). A paused command has changed nothing yet. Its slot is in ShardContext::paused, and must
/// stay as it is. Owned by the RequestRunner; used on its loop.
class LongCommands final : public storage::Breaks {
 public:
  using Body = std::function<void(Execution* execution, storage::Transaction* transaction)>;
  enum class Until : uint8_t { kNextBreak, kEnd };
  /// See Breaks::Overstay.
  struct OverstayingScript {
    const PendingRequest* pending = nullptr;
    uint64_t since_us = 0;
    std::string_view waiter_error;
    bool is_recalled = false;
  };

  LongCommands(ShardContext* context, Body body) : context_(*context), body_(std::move(body)) {}
  ~LongCommands() override { DropAll(); }
  LongCommands(const LongCommands&) = delete;
  LongCommands& operator=(const LongCommands&) = delete;

  /// Returns whether the body has ended. Otherwise it keeps the execution, and *execution gets a new one.
  bool Start(ExecutionPtr* execution, const storage::Transaction::Context& next);
  /// Returns the execution if the body has ended, and null otherwise. REQUIRES: the slot is paused.
  ExecutionPtr Resume(SlotId slot, Until until);
  /// The slot whose command goes on next. REQUIRES: one is paused.
  SlotId NextPaused();
  /// Drops the paused commands. It runs them to their ends first, because only that frees their stacks.
  void DropAll();
  void Take() override { running_->fiber->Leave(); }
  void Overstay(std::string_view waiter_error) override;
  bool IsRecalled() const override { return running_->script.is_recalled; }
  /// Calls visit for each paused script that overstays.
  void VisitOverstaying(const std::function<void(OverstayingScript* script)>& visit);
  /// The node has lost its requests. Their scripts may not overstay, even if it comes back.
  void RecallScriptsOf(NodeId entry);

 private:
  struct Job {
    LongCommands* owner = nullptr;
    std::unique_ptr<Fiber> fiber;
    ExecutionPtr execution;
    std::optional<storage::Transaction> transaction;
    size_t bytes = 0;          ///< that it has read and written, and may thus keep in memory
    OverstayingScript script;  ///< has no request unless the command overstays
  };

  std::unique_ptr<Job> NewJob();
  bool Enter(Job* job, Until until);

  ShardContext& context_;
  const Body body_;
  std::unique_ptr<Job> spare_;  ///< most commands end before their first break
  std::map<SlotId, std::unique_ptr<Job>> paused_;
  Job* running_ = nullptr;
};

}  // namespace orrery::replication
