// A connection's share of the LoopWindow.

#include "orrery/commands/command_keys.h"
#include "server/clients/client_list.h"
#include "server/clients/connection.h"

namespace orrery::server {
namespace {

std::optional<SlotId> SlotOfFirstKey(const CommandEntry& entry, commands::Args args) {
  const commands::CallKeyWalk walk(*entry.spec, args);
  return walk.valid() ? std::optional(SlotOf(args[walk.position()])) : std::nullopt;
}

std::optional<SlotId> SlotOfFirstQueuedKey(CommandQueue* queue) {
  std::optional<SlotId> slot;
  for (size_t i = 0; i < queue->size() && !slot; ++i)
    slot = SlotOfFirstKey(queue->entry(i), queue->Arguments(i));
  return slot;
}

}  // namespace

LoopWindow::Load ClientConnection::LoadOf(const ClientCommand& command) {
  constexpr size_t kWordsPerQueuedCommand = 3;
  const CommandEntry& entry = command.entry;
  const bool is_exec = entry.Is(commands::Role::kExec);
  const bool stays_here = entry.handler != nullptr && entry.script == ScriptKind::kNone && !is_exec;
  if (stays_here || entry.Has(commands::kBlocking)) return {};
  CommandQueue& queue = session_.multi.queue;
  const RequestSize request = is_exec ? RequestSize{queue.bytes(), queue.size() * kWordsPerQueuedCommand}
                                      : RequestSize{command.request_bytes, command.args.size()};
  const bool writes_several_keys =
      entry.Has(commands::kWrite) && entry.spec->routing != commands::RoutingPolicy::kOneKey;
  const bool is_transaction = entry.handler != nullptr || writes_several_keys;
  auto load = LoopWindow::Load::Of(request, reply_guess_.BytesFor(entry.id), own_weight_, is_transaction);
  if (load.needs_turn())
    load.slot = (is_exec ? SlotOfFirstQueuedKey(&queue) : SlotOfFirstKey(entry, command.args)).value_or(0);
  return load;
}

bool ClientConnection::TakeTurn(const ClientCommand& command) {
  if (turn_ == Turn::kAwaited && !list_.is_draining()) return false;
  load_ = LoadOf(command);
  if (!load_.needs_turn() || list_.is_draining()) return true;
  TurnLines& lines = list_.window_.LinesFor(load_);
  if (std::exchange(turn_, Turn::kNone) == Turn::kCome || lines.IsTurnFree(load_.slot)) return true;
  turn_ = Turn::kAwaited;
  lines.Join(load_.slot, id());
  list_.WatchLines();
  return false;
}

// Clients that time out and try again would make the lines grow without end.
bool ClientConnection::RefuseIfLeft() {
  if (!ended_ || !is_postponed() || context_.loop().MonotonicUs() - last_active_us_ <= kEndedWaitUsMax)
    return false;
  Reject(last_command_, "BUSY The node is overloaded, and the client has closed its side of the connection");
  CloseAfterReplies();
  return true;
}

void ClientConnection::OnTurn() {
  if (RefuseIfLeft()) return;
  turn_ = Turn::kCome;
  Process();
  // The command may have to wait for something else by now. It then loses the turn.
  if (turn_ == Turn::kCome) turn_ = Turn::kNone;
}

}  // namespace orrery::server
