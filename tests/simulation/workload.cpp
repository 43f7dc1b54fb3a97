#include "simulation/workload.h"

#include <algorithm>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/commands/command_table.h"
#include "simulation/describe.h"
#include "simulation/sim_client.h"
#include "simulation/stream_check.h"

namespace orrery::simulation {
namespace {

constexpr uint64_t kClientPatienceUs = 4'000'000;
constexpr size_t kNoClient = SIZE_MAX;

// Returns the first bulk string of a reply.
std::string FirstBulk(const std::string& reply) {
  const size_t dollar = reply.find('$');
  const size_t begin = reply.find("\r\n", dollar) + 2;
  const size_t end = reply.find("\r\n", begin);
  return dollar == std::string::npos || end == std::string::npos ? std::string()
                                                                 : reply.substr(begin, end - begin);
}

std::string OneLine(std::string text) {
  std::replace(text.begin(), text.end(), '\r', ' ');
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text;
}

}  // namespace

Workload::Workload(Cluster* cluster, Checkers* checkers) : cluster_(*cluster), checkers_(*checkers) {
  cluster->SetListener(this);
  for (SlotId slot : cluster->slots()) {
    for (std::string& key : cluster->KeysOf(slot)) keys_[key[0]].push_back(std::move(key));
  }
}

void Workload::Start() {
  for (size_t client = 0; client < cluster_.options().clients; ++client) PlanNext(client);
}

size_t Workload::under_way() const {
  return under_way_;
}

void Workload::PlanNext(size_t client) {
  if (client == kNoClient) return;
  const uint64_t pause_us = cluster_.random().Below(2 * cluster_.options().think_us + 1);
  cluster_.scheduler().After(1 + pause_us, [this, client] { Next(client); });
}

// ---- what clients do ----

void Workload::Next(size_t client) {
  if (stopped_) return;
  runtime::Random& random = cluster_.random();
  const SlotId slot = cluster_.slots()[random.Below(cluster_.slots().size())];
  const auto keys = cluster_.KeysOf(slot);
  const std::string& key = keys[random.Below(keys.size())];
  const size_t entry = ChooseEntry(slot);
  Send(Make(client, entry, Choose(key)));
  for (size_t i = 0; i < cluster_.options().extra_reads; ++i) SendReadThroughAHome(slot, key);
  const size_t crowd = cluster_.options().crowd;
  // One crowd at a time, or the clients would send more than the cluster can answer.
  if (crowd == 0 || under_way_ > cluster_.options().clients || random.Below(3) != 0) return;
  for (uint64_t left = 1 + random.Below(crowd); left > 0; --left) Submit(entry, Choose(key));
}

// Chooses as clients do: some know the slots, some do not, and some have outdated knowledge.
size_t Workload::ChooseEntry(SlotId slot) {
  runtime::Random& random = cluster_.random();
  for (int tries = 0; tries < 20; ++tries) {
    size_t node = cluster_.members()[random.Below(cluster_.members().size())];
    if (random.Below(3) == 0) {
      const auto homes = cluster_.Homes(slot);
      if (!homes.empty()) node = cluster_.IndexOf(homes[random.Below(homes.size())]);
    }
    if (cluster_.IsServing(node)) return node;
  }
  return 0;
}

std::string Workload::AnyKey(char kind) {
  const auto keys = keys_.find(kind);
  if (keys != keys_.end()) return keys->second[cluster_.random().Below(keys->second.size())];
  // The run may have no keys of this kind. Then a key in one of the run's slots is used.
  const std::string& other = keys_.begin()->second.front();
  return std::string(1, kind) + other.substr(other.find('{'));
}

std::vector<std::string> Workload::Choose(const std::string& key) {
  const Draw draw{cluster_.random(),
                  calls_.size() + 1,
                  NodeClock(&cluster_.scheduler()).WallMs(),
                  contexts_[key],
                  [this](char kind) { return AnyKey(kind); },
                  keys_};
  return ChooseCommand(draw, key);
}

// Some kinds of keys are never just read.
void Workload::SendReadThroughAHome(SlotId slot, const std::string& key) {
  const auto homes = cluster_.Homes(slot);
  if (homes.empty()) return;
  const size_t entry = cluster_.IndexOf(homes[cluster_.random().Below(homes.size())]);
  for (int tries = 0; tries < 20 && cluster_.IsServing(entry); ++tries) {
    Command command = Choose(key);
    const commands::CommandSpec* const spec = commands::CommandTable::Get().Find(command[0]);
    if (spec != nullptr && (spec->flags & commands::kReadonly) != 0)
      return void(Submit(entry, std::move(command)));
  }
}

// ---- commands and their requests ----

Call* Workload::Make(size_t client, size_t entry, std::vector<std::string> args) {
  Call& call = calls_.emplace_back();
  call.id = calls_.size();
  call.client = client;
  call.entry = entry;
  call.entry_run = cluster_.node(entry).run();
  call.args = std::move(args);
  call.invoked_us = cluster_.scheduler().now_us();
  checkers_.transactions().OnCall(&call);
  ++under_way_;
  return &call;
}

Call* Workload::Submit(size_t entry, std::vector<std::string> args) {
  Call* call = Make(kNoClient, entry, std::move(args));
  Send(call);
  return call;
}

void Workload::Send(Call* call) {
  SimNode& node = cluster_.node(call->entry);
  const bool has_connection = !IsElementCommand(call->args[0]);
  const size_t loop = node.up() && !has_connection ? call->id % node.loops() : 0;
  node.Run(loop, [this, call, loop, has_connection, &node] {
    if (call->given_up) return;
    const auto done = std::bind_front(&Workload::OnReply, this, call);
    if (has_connection) return SimClient::Call(&node, call->id, call->args, done);
    node.probes().gate(loop).RunElementCommand(call->id, call->args, done);
  });
  cluster_.scheduler().After(kClientPatienceUs, [this, call] { GiveUp(call); });
}

void Workload::GiveUp(Call* call) {
  if (call->reply || call->given_up) return;
  call->given_up = true;
  --under_way_;
  for (Operation* operation : call->operations) operation->given_up = true;
  cluster_.Note("give up", call->id, 0, [&] { return "call " + std::to_string(call->id); });
  // A node that stops closes its clients before their next command.
  const bool was_closed = call->entry_run != cluster_.node(call->entry).run();
  if (!was_closed && (call->operations.empty() || !call->attempts.empty())) checkers_.OnUnserved(*call);
  PlanNext(call->client);
}

uint64_t Workload::OnRequest(uint64_t call, const replication::Request& request) {
  ORRERY_CHECK(call != 0 && call <= calls_.size());
  Operation& operation = operations_.emplace_back();
  operation.id = operations_.size();
  operation.call = call;
  operation.caller = &calls_[call - 1];
  operation.entry = calls_[call - 1].entry;
  operation.given_up = calls_[call - 1].given_up;
  operation.slot = request.slot;
  operation.traits = request.traits;
  for (size_t i = 0; i < request.args.size(); ++i) operation.args.emplace_back(request.args[i]);
  operation.invoked_us = cluster_.scheduler().now_us();
  calls_[call - 1].operations.push_back(&operation);
  checkers_.OnInvoke(&operation);
  cluster_.Note("invoke", operation.id, operation.entry, [&] { return Describe(operation); });
  return operation.id;
}

void Workload::OnResponse(uint64_t op, const replication::Response& response) {
  Operation& operation = operations_[op - 1];
  if (operation.response) return cluster_.Fail("twice: " + Describe(operation) + " was answered twice");
  cluster_.Note("reply", op, static_cast<uint64_t>(response.outcome),
                [&] { return Describe(operation) + ": " + OneLine(replication::ErrorText(response)); });
  operation.response = response;
  operation.replied_us = cluster_.scheduler().now_us();
  checkers_.OnReply(&operation);
}

TracedAttempt* Workload::OnAttempt(uint64_t call, replication::Attempt* real) {
  return checkers_.transactions().OnAttempt(&calls_.at(call - 1), real);
}

void Workload::OnReply(Call* call, std::string reply) {
  if (call->reply) return cluster_.Fail("twice: call " + std::to_string(call->id) + " was answered twice");
  call->reply = std::move(reply);
  call->replied_us = cluster_.scheduler().now_us();
  if (!call->attempts.empty()) {
    cluster_.Note("result", call->id, 0, [&] { return Describe(*call) + ": " + OneLine(*call->reply); });
  }
  checkers_.OnCallReply(*call);
  if (call->given_up) return;
  --under_way_;
  Remember(*call);
  PlanNext(call->client);
}

void Workload::Remember(const Call& call) {
  if (call.args[0] == "XREADGROUP") {
    const std::string& key = *(std::find(call.args.begin(), call.args.end(), "STREAMS") + 1);
    for (std::string& id : IdsInReadReply(*call.reply, key)) contexts_[key].push_back(std::move(id));
  }
  if (call.args[0] != "DGET" && call.args[0] != "DPUT") return;
  if (call.reply->front() != '-') contexts_[call.args[1]].push_back(FirstBulk(*call.reply));
}

}  // namespace orrery::simulation
