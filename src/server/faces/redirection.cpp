#include "server/faces/redirection.h"

#include <algorithm>
#include <set>
#include <utility>

#include "orrery/commands/command_keys.h"
#include "server/faces/cluster_map.h"
#include "server/faces/endpoint.h"

namespace orrery::server {
namespace {

using replication::Redirects;

std::optional<SlotId> SlotForCaller(const commands::CommandSpec& command,
                                    std::span<const std::string_view> args, const Caller& caller) {
  return TraitsOf(caller.face).sends_moved ? SlotToMove(command, args, caller.db) : std::nullopt;
}

std::optional<SlotId> SlotForCaller(const commands::Batch& batch, const Caller& caller) {
  if (!TraitsOf(caller.face).sends_moved) return std::nullopt;
  std::set<std::optional<SlotId>> slots;
  for (const commands::WatchedKey& watched : batch.watched) {
    if (watched.db != 0) return std::nullopt;
    slots.insert(SlotOf(watched.key));
  }
  for (const commands::Statement& statement : batch.statements) {
    if (statement.db != 0) return std::nullopt;
    slots.insert(SlotForCaller(*statement.spec, commands::ViewsOf(statement.args), caller));
  }
  return slots.size() == 1 ? *slots.begin() : std::nullopt;
}

bool IsRedirected(const NodeAccess& node, const Caller& caller) {
  const Redirects redirects = node.View()->redirects;
  return redirects == Redirects::kAll ||
         (redirects == Redirects::kClusterClients && caller.is_cluster_client);
}

std::string MovedError(const NodeAccess& node, const Config& config, std::optional<SlotId> slot,
                       bool uses_tls) {
  if (!slot) return "";
  const auto view = node.View();
  const membership::Member* member = view->Find(CoordinatorOf(node, *slot));
  if (member == nullptr || member->id == view->self) return "";
  return MovedTo(node, config, *slot, *member, uses_tls);
}

std::string ErrorFor(const NodeAccess& node, const Config& config, std::optional<SlotId> slot,
                     bool uses_tls) {
  const auto view = node.View();
  std::string moved = MovedError(node, config, slot, uses_tls);
  if (!moved.empty() || view->redirects != Redirects::kAll) return moved;
  const char* why = view->WhyNothingIsServed();
  return why == nullptr ? "" : std::string("CLUSTERDOWN ") + why;
}

}  // namespace

std::optional<SlotId> SlotToMove(const commands::CommandSpec& command, std::span<const std::string_view> args,
                                 uint8_t db) {
  if (db != 0) return std::nullopt;
  std::optional<SlotId> slot;
  for (commands::CallKeyWalk walk(command, args); walk.valid(); walk.Next()) {
    const SlotId other = SlotOf(args[walk.position()]);
    if (slot.value_or(other) != other) return std::nullopt;
    slot = other;
  }
  return slot;
}

std::string ErrorInstead(const NodeAccess& node, const Config& config, const commands::CommandSpec& command,
                         std::span<const std::string_view> args, const Caller& caller) {
  if (!IsRedirected(node, caller) || command.routing == commands::RoutingPolicy::kServer) return "";
  return ErrorFor(node, config, SlotForCaller(command, args, caller), caller.uses_tls);
}

std::string ErrorInstead(const NodeAccess& node, const Config& config, const commands::Batch& batch,
                         const Caller& caller) {
  return IsRedirected(node, caller) ? ErrorFor(node, config, SlotForCaller(batch, caller), caller.uses_tls)
                                    : "";
}

void WaitingCalls::Add(const commands::CommandSpec& command, std::span<const std::string_view> args,
                       const Caller& caller) {
  if (calls_.size() >= prune_at_) {
    std::erase_if(calls_, [](const Call& call) { return call.blocked.expired(); });
    prune_at_ = std::max<size_t>(64, 2 * calls_.size());
  }
  calls_.push_back({caller.blocked, SlotForCaller(command, args, caller), caller.uses_tls});
}

void WaitingCalls::SendAway(const NodeAccess& node, const Config& config) {
  for (const Call& call : std::exchange(calls_, {})) {
    const auto blocked = call.blocked.lock();
    if (blocked != nullptr) blocked->Fail(ErrorFor(node, config, call.slot, call.uses_tls));
  }
}

}  // namespace orrery::server
