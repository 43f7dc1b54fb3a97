#include "server/faces/redirector.h"

#include "server/faces/cluster_map.h"
#include "server/faces/endpoint.h"
#include "server/faces/redirection.h"

namespace orrery::server {
namespace {

// A client sends its MULTI to where MOVED has led it, and that connection must have the watched keys. So it
// must move at its first WATCH, and then stay. If it comes back with its MULTI, it must move again.
std::optional<SlotId> MovableSlot(const CommandEntry& entry, commands::Args args, const Session& session) {
  const MultiState& multi = session.multi;
  if (multi.watch_failed || multi.watched.size() > 0) return std::nullopt;
  if (multi.is_open && !multi.moved_watch_slot) return std::nullopt;
  if (entry.handler != nullptr && entry.script == ScriptKind::kNone && !entry.Is(commands::Role::kWatch))
    return std::nullopt;
  const auto slot = SlotToMove(*entry.spec, args, session.db);
  return !multi.is_open || slot == multi.moved_watch_slot ? slot : std::nullopt;
}

}  // namespace

void Redirector::Tick() {
  ++tick_;
  if (view_ != node_.View() || ownership_version_ != node_.OwnershipVersion()) {
    view_ = node_.View();
    ownership_version_ = node_.OwnershipVersion();
    slots_.resize(kSlotCount);
    for (uint32_t slot = 0; slot < kSlotCount; ++slot) {
      const NodeId coordinator = CoordinatorOf(node_, *view_, static_cast<SlotId>(slot));
      if (slots_[slot].coordinator != coordinator) slots_[slot] = {coordinator, tick_};
    }
  }
  CountLostMembers();
}

void Redirector::CountLostMembers() {
  for (const NodeId member : view_->alive) last_seen_tick_[member] = tick_;
  const auto is_lost = [this](const auto& seen) { return tick_ - seen.second > kSettleTicks; };
  lost_members_ += static_cast<uint32_t>(std::erase_if(last_seen_tick_, is_lost));
}

bool Redirector::IsSettled(SlotId slot, NodeId coordinator) const {
  return slots_[slot].coordinator == coordinator && tick_ - slots_[slot].since_tick >= kSettleTicks;
}

/// node-redis fetches the slot map only after MOVED, which a dead node cannot send. So a living node
/// redirects one command to itself. It picks a read, because later commands may overtake the retry.
bool Redirector::NeedsNewMap(const CommandEntry& entry, const Session& session) const {
  return session.known_lost_members != lost_members_ && (entry.spec->flags & commands::kReadonly) != 0 &&
         session.lib_name.starts_with("node-redis");
}

std::string Redirector::Redirect(const Config& config, const CommandEntry& entry, commands::Args args,
                                 bool is_pipelined, Session* session) const {
  if (slots_.empty()) return "";
  const auto slot = MovableSlot(entry, args, *session);
  if (!slot) return "";
  const bool is_own = slots_[*slot].coordinator == view_->self;
  if (is_own && (is_pipelined || session->multi.is_open || !NeedsNewMap(entry, *session))) return "";
  const auto view = node_.View();
  const membership::Member* target = view->Find(CoordinatorOf(node_, *view, *slot));
  // A node that finds the target down hands out a different map, which may have sent the client here.
  if (target == nullptr || !IsSettled(*slot, target->id) || view->OthersFindDown(target->id) > 0) return "";
  session->known_lost_members = lost_members_;
  if (entry.Is(commands::Role::kWatch)) session->multi.moved_watch_slot = slot;
  return MovedTo(node_, config, *slot, *target, session->uses_tls);
}

}  // namespace orrery::server
