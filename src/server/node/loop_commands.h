#pragma once

#include <cstdint>
#include <memory>

#include "orrery/commands/batch_runner.h"
#include "orrery/commands/dispatcher.h"
#include "orrery/replication/shard.h"
#include "server/faces/cluster_map.h"
#include "server/faces/redirection.h"
#include "server/ports/command_runner.h"

namespace orrery::server {

class NodeLoop;

/// Takes the data commands of one loop's clients to the dispatcher, unless the node's disk has failed or the
/// node is leaving. Used on that loop.
class LoopCommands final : public CommandRunner, private commands::ClusterAccess {
 public:
  /// REQUIRES: the loop's shard is open.
  LoopCommands(NodeLoop* loop, commands::ScriptHost* script_host);

  void OnConfig(const Config& config);
  /// Call it after the shard has got a new view.
  void OnView();
  /// Commands that were not run because the node is leaving or has left.
  uint64_t redirected() const { return redirected_; }

  // CommandRunner
  void Run(const commands::CommandSpec& command, std::span<const std::string_view> args, const Caller& caller,
           Done done) override;
  void RunBatch(commands::Batch batch, const Caller& caller, Done done) override;
  void Watch(std::string_view key, const Caller& caller, Done done) override;
  void Replay(commands::ReplayJobPtr job, const commands::ReplayOptions& options,
              commands::ReplayDone done) override;
  commands::ScriptHost& script_host() override { return script_host_; }
  std::list<commands::RunningScript>& running_scripts() override { return batches_->running_scripts(); }

 private:
  // commands::ClusterAccess
  void SurveyKeys(const commands::SurveyQuery& query,
                  std::function<void(const commands::KeySurvey&)> done) override;
  std::shared_ptr<const commands::RunningFlush> BeginFlush(std::optional<uint8_t> db) override;
  std::bitset<kSlotCount> ForeignSlots() override;
  uint32_t FeatureLevel() override;
  void RunStep(size_t bytes, const std::function<void()>& step) override;
  void Post(std::function<void()> task) override;
  uint64_t StartTimer(uint64_t ms, std::function<void()> task) override;
  void StopTimer(uint64_t id) override;
  uint64_t WallMs() override;

  /// Answers with an error and returns true if the disk cannot take the work or the node turns the client
  /// away.
  template <typename Redirection>
  bool Refuse(bool may_write, const Redirection& redirection, Done* done);

  NodeLoop& loop_;
  replication::Shard& shard_;
  commands::ScriptHost& script_host_;
  std::unique_ptr<commands::Dispatcher> dispatcher_;
  std::unique_ptr<commands::BatchRunner> batches_;
  WaitingCalls waiting_calls_;
  OwnSlotsCache own_slots_;
  uint64_t redirected_ = 0;
};

}  // namespace orrery::server
