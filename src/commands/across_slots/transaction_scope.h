#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "commands/across_slots/operation.h"
#include "orrery/commands/dispatcher.h"
#include "orrery/replication/transactions.h"

namespace orrery::commands {

/// Adds the slots of the command's keys.
void DeclareSlots(const CommandSpec& spec, Args args, replication::Grouping* grouping);

/// The body of a transaction, with a Dispatcher of its own. That dispatcher sends all requests through the
/// attempt, so every operation becomes part of the transaction without knowing it.
class TransactionScope : public replication::TransactionBody,
                         public std::enable_shared_from_this<TransactionScope>,
                         private ClusterAccess {
 protected:
  TransactionScope(DispatchEnvironment* outside, replication::Attempt* attempt);

  Dispatcher& dispatcher() { return dispatcher_; }
  replication::Attempt& attempt() { return attempt_; }
  /// Its callbacks run only while the attempt goes on.
  ClusterAccess& cluster() { return *this; }

  /// Wraps a callback so that it runs only while the attempt goes on.
  template <typename Callback>
  auto WhileAlive(Callback callback) {
    return [weak = weak_from_this(), callback = std::move(callback)](auto&&... arguments) {
      if (const auto alive = weak.lock()) callback(std::forward<decltype(arguments)>(arguments)...);
    };
  }

 private:
  void SurveyKeys(const SurveyQuery& query, std::function<void(const KeySurvey&)> done) override;
  std::bitset<kSlotCount> ForeignSlots() override { return outside_.ForeignSlots(); }
  uint32_t FeatureLevel() override { return outside_.FeatureLevel(); }
  void RunStep(size_t bytes, const std::function<void()>& step) override { outside_.RunStep(bytes, step); }
  void Post(std::function<void()> task) override { outside_.Post(WhileAlive(std::move(task))); }
  uint64_t StartTimer(uint64_t ms, std::function<void()> task) override {
    return outside_.StartTimer(ms, WhileAlive(std::move(task)));
  }
  void StopTimer(uint64_t id) override { outside_.StopTimer(id); }
  uint64_t WallMs() override { return outside_.WallMs(); }

  ClusterAccess& outside_;
  replication::Attempt& attempt_;
  Dispatcher dispatcher_;
};

/// Starts one command with keys in several slots.
using StartOperation = std::function<void(DispatchEnvironment* environment, const CommandCall& call,
                                          const SessionOptions& session, Dispatcher::Done done)>;

/// Runs the operation as a transaction if the settings ask for it and all nodes support it. `start` is then
/// called once per attempt. Otherwise it runs directly, at one instant. A read that comes too late for its
/// instant starts again.
void RunAcrossSlots(DispatchEnvironment* environment, const CommandCall& call, const SessionOptions& session,
                    const StartOperation& start, Dispatcher::Done done);
/// The same, whatever the settings are by now. REQUIRES: RunsAsTransaction has been true for the call.
void RunAtomically(DispatchEnvironment* environment, const CommandCall& call, const SessionOptions& session,
                   const StartOperation& start, Dispatcher::Done done,
                   replication::Grouping::OnWithdrawn on_withdrawn = nullptr);

/// The session's options for requests that run at the present instant, and never a second time.
SessionOptions AtOneInstant(SessionOptions session, ClusterAccess& cluster);

/// Whether the setting asks for a transaction for this command.
bool IsAtomicAcrossSlots(const CommandSpec& spec, Args args, AtomicCommands setting);
/// Whether RunAcrossSlots makes it one.
bool RunsAsTransaction(const DispatchEnvironment& environment, const CommandSpec& spec, Args args);

}  // namespace orrery::commands
