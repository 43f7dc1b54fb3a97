#include "server/node/loop_commands.h"

#include <utility>

#include "server/node/node_loop.h"

namespace orrery::server {

LoopCommands::LoopCommands(NodeLoop* loop, commands::ScriptHost* script_host)
    : loop_(*loop), shard_(loop->shard()), script_host_(*script_host) {
  CommandPath path{&shard_.router(), &shard_.transactions(), this};
  loop_.shared().instruments->AdjustCommandPath(loop_.index(), &path);
  dispatcher_ = std::make_unique<commands::Dispatcher>(path.router, path.cluster, loop_.random().Next64(),
                                                       path.transactions);
  batches_ = std::make_unique<commands::BatchRunner>(dispatcher_.get(), script_host);
}

void LoopCommands::OnConfig(const Config& config) {
  dispatcher_->SetEncodingLimits(config.Encodings());
  dispatcher_->SetAtomicCommands(config.atomic_commands);
  dispatcher_->SetDatabases(config.databases);
}

void LoopCommands::OnView() {
  if (shard_.view()->redirects == replication::Redirects::kAll)
    waiting_calls_.SendAway(loop_.access(), *loop_.shared().config->Get());
}

template <typename Redirection>
bool LoopCommands::Refuse(bool may_write, const Redirection& redirection, Done* done) {
  const auto answer = [&](std::string error) {
    Post([deliver = std::move(*done), reply = std::move(error)] { deliver(reply); });
    return true;
  };
  if ((shard_.failed() && may_write) || loop_.other_hangs()) {
    const std::string why = shard_.failed() ? shard_.disk_error() : "the disk hangs";
    return answer(replication::ErrorText({replication::Outcome::kDiskError, why}));
  }
  if (shard_.view()->redirects == replication::Redirects::kNone) return false;
  const std::string line = redirection();
  if (line.empty()) return false;
  ++redirected_;
  return answer("-" + line + "\r\n");
}

void LoopCommands::RunBatch(commands::Batch batch, const Caller& caller, Done done) {
  const auto redirection = [&] {
    return ErrorInstead(loop_.access(), *loop_.shared().config->Get(), batch, caller);
  };
  if (Refuse(batch.MayWrite(), redirection, &done)) return;
  batches_->Run(caller, std::move(batch), std::move(done));
}

void LoopCommands::Watch(std::string_view key, const Caller& caller, Done done) {
  const auto redirection = [&] {
    commands::Batch batch;
    batch.watched.push_back({caller.db, std::string(key), ""});
    return ErrorInstead(loop_.access(), *loop_.shared().config->Get(), batch, caller);
  };
  if (!Refuse(/*may_write=*/false, redirection, &done)) batches_->Watch(caller, key, std::move(done));
}

void LoopCommands::Run(const commands::CommandSpec& command, std::span<const std::string_view> args,
                       const Caller& caller, Done done) {
  const auto redirection = [&] {
    return ErrorInstead(loop_.access(), *loop_.shared().config->Get(), command, args, caller);
  };
  if (Refuse((command.flags & commands::kWrite) != 0, redirection, &done)) return;
  if (caller.blocked) {
    waiting_calls_.Add(command, args, caller);
    return dispatcher_->Block(command, caller, args, caller.blocked, std::move(done));
  }
  dispatcher_->Dispatch(command, caller, args, std::move(done), caller.shared_args, caller.slot_of_one_key);
}

// The source's commands cannot be refused one by one, so they all wait.
void LoopCommands::Replay(commands::ReplayJobPtr job, const commands::ReplayOptions& options,
                          commands::ReplayDone done) {
  const bool is_full = shard_.view()->is_out_of_room;
  if (job->kind == commands::ReplayJob::Kind::kApply &&
      (is_full || loop_.shared().disk_watch->facts().holds_writes)) {
    return Post([why = is_full ? "a disk is full" : "the disks are too slow", done = std::move(done)] {
      done({commands::ReplayResult::Verdict::kRetry, why});
    });
  }
  commands::Replay(&dispatcher_->environment(), options, std::move(job), std::move(done));
}

// The survey finishes after a turn's commit, so the command must continue in the next turn.
void LoopCommands::SurveyKeys(const commands::SurveyQuery& query,
                              std::function<void(const commands::KeySurvey&)> done) {
  auto post = [this, done = std::move(done)](const commands::KeySurvey& survey) {
    Post([survey, done] { done(survey); });
  };
  shard_.failed() ? post(commands::KeySurvey::InDoubt(query)) : shard_.survey().Ask(query, std::move(post));
}

std::shared_ptr<const commands::RunningFlush> LoopCommands::BeginFlush(std::optional<uint8_t> db) {
  return shard_.survey().BeginFlush(db);
}

std::bitset<kSlotCount> LoopCommands::ForeignSlots() {
  return ~own_slots_.Get(loop_.access());
}

uint32_t LoopCommands::FeatureLevel() {
  return shard_.view()->feature_level;
}

void LoopCommands::RunStep(size_t bytes, const std::function<void()>& step) {
  loop_.long_steps().Run(bytes, step);
}

void LoopCommands::Post(std::function<void()> task) {
  loop_.loop().Post(std::move(task));
}

uint64_t LoopCommands::StartTimer(uint64_t ms, std::function<void()> task) {
  return loop_.loop().After(ms * 1000, std::move(task));
}

void LoopCommands::StopTimer(uint64_t id) {
  loop_.loop().Cancel(id);
}

uint64_t LoopCommands::WallMs() {
  return loop_.loop().WallMs();
}

}  // namespace orrery::server
