#include "server/clients/redirection.h"

#include <algorithm>
#include <set>
#include <utility>

#include "orrery/commands/command_keys.h"
#include "server/commands/cluster_map.h"

namespace orrery::server {
namespace {

using replication::Redirects;

/// The slot for MOVED. Clients of Redis Cluster use database 0 and one slot per command; any other client
/// would not understand it.
std::optional<SlotId> SlotToMove(const commands::CommandSpec& command, std::span<const std::string_view> args,
                                 const Caller& caller) {
  if (caller.db != 0) return std::nullopt;
  std::optional<SlotId> slot;
  for (commands::CallKeyWalk walk(command, args); walk.valid(); walk.Next()) {
    const SlotId other = SlotOf(args[walk.position()]);
    if (slot.value_or(other) != other) return std::nullopt;
    slot = other;
  }
  return slot;
}

std::optional<SlotId> SlotToMove(const commands::Batch& batch, const Caller& caller) {
  std::set<std::optional<SlotId>> slots;
  for (const commands::WatchedKey& watched : batch.watched) {
    if (watched.db != 0) return std::nullopt;
    slots.insert(SlotOf(watched.key));
  }
  for (const commands::Statement& statement : batch.statements) {
    if (statement.db != 0) return std::nullopt;
    slots.insert(SlotToMove(*statement.spec, commands::ViewsOf(statement.args), caller));
  }
  return slots.size() == 1 ? *slots.begin() : std::nullopt;
}

bool IsRedirected(const NodeAccess& node, const Caller& caller) {
  const Redirects redirects = node.View()->redirects;
  return redirects == Redirects::kAll ||
         (redirects == Redirects::kClusterClients && caller.is_cluster_client);
}

std::string MovedError(const NodeAccess& node, std::optional<SlotId> slot) {
  if (!slot) return "";
  const auto view = node.View();
  const membership::Member* member = view->Find(CoordinatorOf(node, *slot));
  if (member == nullptr || member->id == view->self) return "";
  return "MOVED " + std::to_string(*slot) + " " + ClientAddress(*member);
}

std::string ErrorFor(const NodeAccess& node, std::optional<SlotId> slot) {
  const auto view = node.View();
  std::string moved = MovedError(node, slot);
  if (!moved.empty() || view->redirects != Redirects::kAll) return moved;
  const char* why = view->WhyNothingIsServed();
  return why == nullptr ? "" : std::string("CLUSTERDOWN ") + why;
}

}  // namespace

std::string ErrorInstead(const NodeAccess& node, const commands::CommandSpec& command,
                         std::span<const std::string_view> args, const Caller& caller) {
  if (!IsRedirected(node, caller) || command.routing == commands::RoutingPolicy::kServer) return "";
  return ErrorFor(node, SlotToMove(command, args, caller));
}

std::string ErrorInstead(const NodeAccess& node, const commands::Batch& batch, const Caller& caller) {
  return IsRedirected(node, caller) ? ErrorFor(node, SlotToMove(batch, caller)) : "";
}

void WaitingCalls::Add(const commands::CommandSpec& command, std::span<const std::string_view> args,
                       const Caller& caller) {
  if (calls_.size() >= prune_at_) {
    std::erase_if(calls_, [](const Call& call) { return call.blocked.expired(); });
    prune_at_ = std::max<size_t>(64, 2 * calls_.size());
  }
  calls_.push_back({caller.blocked, SlotToMove(command, args, caller)});
}

void WaitingCalls::SendAway(const NodeAccess& node) {
  for (const Call& call : std::exchange(calls_, {})) {
    const auto blocked = call.blocked.lock();
    if (blocked != nullptr) blocked->Fail(ErrorFor(node, call.slot));
  }
}

}  // namespace orrery::server
