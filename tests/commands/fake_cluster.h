#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "commands/test_timers.h"
#include "orrery/commands/cluster_access.h"
#include "orrery/commands/dispatcher.h"
#include "orrery/commands/executor.h"
#include "orrery/replication/request.h"
#include "orrery/types/derived_index.h"
#include "replication/coordinator/blocked_requests.h"
#include "types/test_slot.h"

namespace orrery::commands {

/// A cluster without nodes: each slot is one in-memory replica with the real Executor. Requests and replies
/// stay queued until the test delivers them, optionally in random order. Only requests for the same slot keep
/// their order. Requests pass through the wire format.
class FakeCluster final : public replication::RequestRouter, public ClusterAccess {
 public:
  explicit FakeCluster(uint64_t seed = 1) : random_(seed), dispatcher_(this, this, seed) {}

  // replication::RequestRouter
  void Route(replication::PendingPtr pending) override;
  // ClusterAccess
  void SurveyKeys(const SurveyQuery& query, std::function<void(const KeySurvey&)> done) override;
  void Post(std::function<void()> task) override { tasks_.push_back(std::move(task)); }
  uint64_t StartTimer(uint64_t ms, std::function<void()> task) override {
    return timers_.Start(now_ms_ + ms, std::move(task));
  }
  void StopTimer(uint64_t id) override { timers_.Stop(id); }
  uint32_t FeatureLevel() override { return feature_level; }
  uint64_t WallMs() override { return now_ms_; }
  std::bitset<kSlotCount> ForeignSlots() override { return foreign; }

  /// Starts a command, which later sets *reply. Use `blocked` to interrupt a blocking command.
  void Start(const std::vector<std::string_view>& args, std::optional<std::string>* reply,
             const std::shared_ptr<BlockedCall>& blocked = nullptr);
  /// Starts a command and runs until the queues are empty.
  std::string Run(const std::vector<std::string_view>& args);
  /// The same for a command that clients cannot send.
  std::string Run(const CommandSpec& spec, const std::vector<std::string_view>& args);
  Dispatcher& dispatcher() { return dispatcher_; }
  /// Runs one randomly chosen pending step. Returns false if there is none.
  bool Step();
  void Settle() {
    while (Step()) {
    }
  }

  /// Answers the slot's requests with this response instead of running them. nullopt restores the slot.
  void Fail(SlotId slot, std::optional<replication::Response> response);
  /// Simulates a change of coordinator, in which blocked requests are either turned away or lost.
  void SendBlockedAway(SlotId slot);
  void ForgetBlocked(SlotId slot) { blocked_.LeaveAll(slot); }
  /// Called before a request is run, after it was taken from its queue.
  std::function<void(const replication::Request&)> on_run;

  /// Every request that was run or failed, "name slot".
  const std::vector<std::string>& log() const { return log_; }
  void ClearLog() { log_.clear(); }
  /// The peak number of requests in flight.
  size_t in_flight_max() const { return in_flight_max_; }
  void ForgetInFlightMax() { in_flight_max_ = 0; }
  size_t surveys() const { return surveys_; }
  const replication::Request& last_request() const { return last_request_; }
  types::TestSlot& slot(SlotId slot);
  /// Advances the clock, and runs the timers that fire and all the work that they cause.
  void Advance(uint64_t ms);
  /// The same, but runs nothing.
  void AdvanceClock(uint64_t ms) { now_ms_ += ms; }

  SessionOptions session;
  uint32_t feature_level = kCurrentFeatureLevel;  ///< as the entry node sees it
  /// Make the survey inconclusive for all slots, or leave some slots uncounted.
  bool in_doubt = false;
  std::bitset<kSlotCount> uncounted;
  std::bitset<kSlotCount> foreign;

 private:
  struct Waiting {
    replication::Request request;
    replication::Callback done;
  };

  void RunRequest(Waiting waiting);
  replication::Response Execute(const replication::Request& request);
  void Block(Waiting waiting);
  void CallBlocked(SlotId slot);
  void Answer(replication::Callback done, replication::Response response);
  void Answer(replication::PendingPtr pending, replication::Response response);

  std::mt19937_64 random_;
  types::DerivedIndex index_;
  std::map<SlotId, std::unique_ptr<types::TestSlot>> slots_;
  std::map<SlotId, std::deque<Waiting>> requests_;
  std::vector<std::function<void()>> tasks_;
  std::map<SlotId, replication::Response> failures_;
  std::vector<std::string> log_;
  replication::Request last_request_;
  Executor executor_;
  TestTimers timers_;
  replication::BlockedRequests blocked_;
  uint64_t now_ms_ = 1'700'000'000'000;
  size_t in_flight_ = 0;
  size_t in_flight_max_ = 0;
  size_t surveys_ = 0;
  Dispatcher dispatcher_;
};

/// Keys "name:0", "name:1", ... of distinct slots.
std::vector<std::string> KeysOfDistinctSlots(std::string_view name, size_t count);

/// How many seeds a test tries if the order of replies matters.
inline constexpr uint64_t kSeeds = 20;

}  // namespace orrery::commands
