#include "server/worker/worker.h"

#include <sys/resource.h>

#include <algorithm>

#include "orrery/base/words.h"
#include "server/metrics/processor_time.h"
#include "server/process/memory_facts.h"
#include "server/scripts/batch_pipeline.h"
#include "server/worker/client_review.h"
#include "server/worker/command_checks.h"
#include "server/worker/pipeline_entry.h"
#include "server/worker/script_hooks.h"
#include "server/worker/script_kill.h"
#include "server/worker/server_call.h"

namespace orrery::server {
namespace {

constexpr uint64_t kTickUs = 1'000'000;

}  // namespace

Worker::Worker(ServerState* state, size_t index, LoopParts parts)
    : LoopContext(state, index, std::move(parts)), state_(*state) {
  bus().SetListener(this);
  if (index == 0) SetPurgingThread(config().jemalloc_bg_thread);
  SetConfig(config_ptr());
  node().Observe([this] { OnNodeChanged(); });
  OnNodeChanged();
  last_tick_us_ = loop().MonotonicUs();
  ScheduleTick();
  turn_end_ = loop().OnTurnEnd([this] { UpdateGauges(); });
}

Worker::~Worker() {
  node().Observe(nullptr);
  loop().RemoveTurnEnd(turn_end_);
  loop().Cancel(tick_timer_);
}

Following::Hooks Worker::FollowingHooks() {
  Following::Hooks hooks;
  hooks.run_on_node = [this](const CommandEntry& entry, commands::Args args, CommandRunner::Done done) {
    RunNested(*this, nullptr, source_session_, entry, args, std::move(done));
  };
  hooks.on_each_loop = [this](const std::function<void(Following&)>& task) {
    state_.PostAll([task](Worker& worker) { task(worker.following()); });
  };
  hooks.fail_blocked = [this](const std::string& error) {
    clients_.ForEach([&](ClientConnection& client) { client.FailBlocked(error); });
  };
  return hooks;
}

void Worker::SetConfig(ConfigPtr next) {
  if (index() == 0 && next->jemalloc_bg_thread != config().jemalloc_bg_thread)
    SetPurgingThread(next->jemalloc_bg_thread);
  ReplaceConfig(std::move(next));
  ConfigureScriptHost(*this, &runner().script_host());
  scripts_.RetryLibraries();
  tracking_.Trim();
  if (index() == 0) announcer_.Announce(node(), config());
  clients_.OnConfig();
  sentinel_.Refresh();
  ReviewClients(/*are_logins_in_doubt=*/false);
}

void Worker::LoadConfig() {
  const ConfigPtr latest = state_.config->Get();
  log().Configure(*latest);
  SetConfig(latest);
  node().OnConfig(latest);
}

void Worker::OnNodeChanged() {
  const replication::ClusterViewPtr view = node().View();
  ReviewClients(is_starting_ || view->awaits_meeting);
  sentinel_.Refresh();
  clients_.HoldWrites(node().DiskSpace().holds_writes);
  if (!std::exchange(is_starting_, !view->is_compared) || is_starting_) return;
  if (index() == 0) WarnOfOverriddenUsers();
  clients_.ResumePostponed();
}

void Worker::ReviewClients(bool are_logins_in_doubt) {
  if (!RefreshUsers()) return;
  clients_.ForEach([&](ClientConnection& client) { ReviewClient(*this, client, are_logins_in_doubt); });
}

void Worker::WarnOfOverriddenUsers() {
  for (const std::string& name : users().OverriddenDeclarations()) {
    log().Warning(
        "What this node's files say about user {} has no effect: an ACL command has changed that user for "
        "the whole cluster. See ACL GETUSER",
        Quoted(name));
  }
}

void Worker::Adopt(uint64_t id, const NewClient& client) {
  clients_.Adopt(id, client).session().known_lost_members = redirector_.lost_members();
}

CheckResult Worker::Check(const ClientCommand& command, std::string* error) {
  return CheckCommand(*this, command, error);
}

std::optional<std::string> Worker::RunHandler(const ClientCommand& command, bool* silent) {
  ClientConnection& client = command.client;
  std::string reply;
  resp::ReplyWriter writer(&reply, client.session().protocol);
  ServerCall call{&client, client.session(), *this, command.entry, command.args, writer, &command};
  call.silent = *silent;
  command.entry.handler != nullptr ? command.entry.handler(call) : AddCommand(call);
  *silent = call.silent;
  if (call.deferred) return std::nullopt;
  return reply;
}

size_t Worker::StopListening(ClientConnection& client, size_t subscriptions_max) {
  const size_t ended = subscribers_.RemoveSome(client, subscriptions_max);
  if (client.session().batches != nullptr) client.session().batches->Abandon();
  return ended;
}

void Worker::Drain(std::function<void()> done) {
  sentinel_.OnStopping();
  clients_.Drain(std::move(done));
  KillAllBusy(*this);
}

void Worker::MeasureThread() {
  rusage usage{};
  getrusage(RUSAGE_THREAD, &usage);
  const double before_s = metrics().system_seconds + metrics().user_seconds;
  const double since_s = SecondsOf(usage.ru_stime) + SecondsOf(usage.ru_utime) - before_s;
  if (since_s > 0) metrics().busy_us += static_cast<uint64_t>(since_s * 1e6);
  metrics().system_seconds = SecondsOf(usage.ru_stime);
  metrics().user_seconds = SecondsOf(usage.ru_utime);
}

// The loop that has flushed may reply before our turn ends.
void Worker::OnDropCaches(messaging::DropCause cause) {
  tracking_.DropCaches(cause);
  UpdateTrackingGauges();
}

void Worker::UpdateTrackingGauges() {
  metrics().tracking_clients = subscribers_.Find(TopicKind::kCaches, {}).size();
  metrics().tracked_keys = tracking_.keys();
  metrics().tracked_items = tracking_.items();
}

// Runs at the end of every turn, before the replies leave. So it must be cheap.
void Worker::UpdateGauges() {
  ++metrics().turns;
  scripts_.Refresh();
  UpdateTrackingGauges();
  const scripting::EngineStats lua = scripts_.engine().stats();
  metrics().script_vm_bytes = lua.script_memory_bytes;
  metrics().function_vm_bytes = lua.function_memory_bytes;
}

void Worker::ScheduleTick() {
  tick_due_us_ = loop().MonotonicUs() + kTickUs;
  tick_timer_ = loop().After(kTickUs, [this] { Tick(); });
}

void Worker::Tick() {
  const uint64_t now_us = loop().MonotonicUs();
  const uint64_t late_ms = (now_us - std::min(now_us, tick_due_us_)) / 1000;
  const uint64_t threshold_ms = config().latency_monitor_threshold_ms;
  if (threshold_ms != 0 && late_ms >= threshold_ms)
    state_.latency.Add("loop-turn", loop().WallMs() / 1000, late_ms);
  UpdateRates(now_us);
  clients_.Tick();
  MeasureThread();
  tracking_.Tick();
  if (index() == 0) announcer_.Announce(node(), config());
  if (config().HasClusterPort()) redirector_.Tick();
  sentinel_.Tick();
  if (clients_.is_draining()) KillAllBusy(*this);
  ScheduleTick();
}

void Worker::UpdateRates(uint64_t now_us) {
  const double seconds = static_cast<double>(now_us - last_tick_us_) / 1e6;
  const auto rate = [&](uint64_t now, uint64_t* last) {
    const uint64_t before = std::exchange(*last, now);
    return now < before || seconds <= 0 ? 0.0 : static_cast<double>(now - before) / seconds;
  };
  metrics().commands_rate = rate(metrics().commands, &last_commands_);
  metrics().turns_rate = rate(metrics().turns, &last_turns_);
  metrics().busy_us_rate = rate(metrics().busy_us, &last_busy_us_);
  metrics().input_rate = rate(metrics().net_input_bytes, &last_input_);
  metrics().output_rate = rate(metrics().net_output_bytes, &last_output_);
  const ActivityFacts activity = node().Activity();
  metrics().peer_input_rate = rate(activity.peer_bytes_received, &last_peer_input_);
  metrics().peer_output_rate = rate(activity.peer_bytes_sent, &last_peer_output_);
  last_tick_us_ = now_us;
}

}  // namespace orrery::server
