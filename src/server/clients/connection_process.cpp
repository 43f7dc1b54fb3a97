#include "orrery/commands/command_keys.h"
#include "orrery/commands/dispatcher.h"
#include "server/clients/connection.h"
#include "server/config/command_names.h"
#include "server/follow/following.h"
#include "server/messages/monitor.h"
#include "server/scripts/script_resolver.h"
#include "server/worker.h"

namespace orrery::server {
namespace {

/// How far to read ahead while a command waits.
constexpr size_t kReadAheadBytes = size_t{64} << 10;
/// Requests in flight are copied, so their total size is limited. One request is always allowed.
constexpr size_t kUnderWayPauseBytes = size_t{8} << 20;
/// The minimum interval between warnings about HTTP connections.
constexpr uint64_t kForeignWarningUs = 60'000'000;

/// Detects an HTTP POST line or Host header. Either means that a web page, or a server tricked into fetching
/// a URL, has connected to this port. The rest of the request could contain an attacker's commands.
bool IsForeignProtocol(std::string_view command) {
  return commands::EqualsIgnoringCase(command, "post") || commands::EqualsIgnoringCase(command, "host:");
}

bool ChangesSubscriptions(const CommandEntry* entry) {
  return entry != nullptr && entry->uses_bus && entry->full_name.ends_with("subscribe");
}

bool IsAllowedForSubscribers(const CommandEntry* entry) {
  const std::string& command = entry->full_name;
  return ChangesSubscriptions(entry) || command == "ping" || command == "quit" || command == "reset";
}

}  // namespace

std::span<char> ClientConnection::PrepareRead(size_t) {
  return input_.Prepare(parser_.bytes_wanted());
}

void ClientConnection::OnRead(size_t n) {
  input_.Commit(n);
  LoopMetrics& metrics = worker_.metrics();
  metrics.net_input_bytes += n;
  ++metrics.reads;
  WakeUp();
  Process();
}

void ClientConnection::Process() {
  if (processing_ || closed_) return;
  processing_ = stalled_ = true;
  output_before_ = output_bytes();
  batch_us_ = worker_.loop().MonotonicUs();  // once per batch, because reading the clock is not free
  while (MayTakeCommand() && TakeNext()) {
  }
  processing_ = false;
  if (session_.tracking.is_on) worker_.tracking().Trim();
  if (closed_) return;
  UpdateReading();
  NoteMemory();
  FinishIfDone();
}

bool ClientConnection::MayTakeCommand() {
  if (closing_ || alone_ || replies_.size() >= window_) return false;
  if (under_way_ > 0 && under_way_bytes_ >= kUnderWayPauseBytes) return false;
  return MayOweMore();
}

/// False when there is nothing more to do for now.
bool ClientConnection::TakeNext() {
  if (is_postponed()) return RunPostponed();
  resp::Command command;
  switch (parser_.Next(&input_, &command)) {
    case resp::RequestParser::Outcome::kCommand:
      Take(command.args, command.raw.size());
      return true;
    case resp::RequestParser::Outcome::kIncomplete:
      stalled_ = false;
      if (ended_) CloseAfterReplies();
      return false;
    case resp::RequestParser::Outcome::kError:
      RejectProtocol();
      return false;
    case resp::RequestParser::Outcome::kTooLarge:
      ++worker_.metrics().query_limit_closed;
      worker_.log().Warning("Closing client that reached max query buffer length: {} ({})", Describe(),
                            parser_.error());
      Close();
      return false;
  }
  return false;
}

void ClientConnection::RejectProtocol() {
  worker_.log().Verbose("Protocol error ({}) from client: {}", parser_.error(), Describe());
  const std::string reply = "-ERR " + parser_.error() + "\r\n";
  worker_.metrics().CountError(reply);
  ReplyNow(reply, false);
  CloseAfterReplies();
}

void ClientConnection::Take(commands::Args args, size_t request_bytes) {
  const CommandNames& names = worker_.config().command_names;
  if (names.empty()) return TakeNamed(args, request_bytes);
  const std::string own(OwnName(names, args[0]));
  if (own.empty()) return Reject(nullptr, commands::UnknownCommandText(args));
  std::vector<std::string_view> words(args.begin(), args.end());
  words[0] = own;
  TakeNamed(words, request_bytes);
}

void ClientConnection::TakeNamed(commands::Args args, size_t request_bytes) {
  std::string error;
  const CommandEntry* entry = CommandIndex::Get().Find(args, &error);
  if (!error.empty()) {
    if (entry == nullptr && IsForeignProtocol(args[0])) return CloseForeign();
    return Reject(entry, error);
  }
  if (!may_run_commands() && (entry->spec->flags & commands::kNoAuth) == 0) {
    return Reject(entry, "NOAUTH Authentication required.");
  }
  if (session_.is_restricted() && !IsAllowedForSubscribers(entry)) {
    return Reject(
        entry,
        "ERR Can't execute '" + entry->full_name +
            "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
  }
  if (MustWait(*entry, args)) {
    postponed_bytes_ = request_bytes;
    return Postpone(args);
  }
  Run(*entry, args, request_bytes, batch_us_);
}

void ClientConnection::CloseForeign() {
  const uint64_t now_us = worker_.loop().MonotonicUs();
  uint64_t next_us = worker_.state().next_foreign_warning_us.load();
  if (now_us >= next_us &&
      worker_.state().next_foreign_warning_us.compare_exchange_strong(next_us, now_us + kForeignWarningUs)) {
    worker_.log().Warning(
        "Closed the connection from {}: it speaks HTTP (POST or Host:). Someone may be using a browser or "
        "another server to send commands to this node. Further such connections are not logged for a "
        "minute.",
        address_);
  }
  Close();
}

bool ClientConnection::RunsAlone(const CommandEntry& entry, commands::Args args) const {
  if (entry.alone || entry.spec->routing == commands::RoutingPolicy::kOneKey) return entry.alone;
  return commands::Dispatcher::RunsAlone(*entry.spec, args, worker_.config().atomic_commands);
}

bool ClientConnection::MustWait(const CommandEntry& entry, commands::Args args) {
  if (!replies_.empty() && RunsAlone(entry, args) && !Queues(entry)) return true;
  if (entry.uses_catalog && worker_.AwaitsCatalog()) return true;
  // Any script may publish.
  if ((entry.uses_bus || entry.script != ScriptKind::kNone) && !worker_.bus().is_ready()) return true;
  if (entry.script != ScriptKind::kNone && worker_.bus().is_flooded()) return true;
  // A client that subscribes and then reads must learn of every change that the read does not show.
  if (!replies_.empty() && ChangesSubscriptions(replies_.Back().command) && !ChangesSubscriptions(&entry))
    return true;
  const PauseState& pause = worker_.pause();
  if (!pause.active()) return false;
  return pause.holds_back(worker_.loop().MonotonicUs(), MayWrite(entry, args));
}

/// Whether CLIENT PAUSE WRITE holds the command back.
bool ClientConnection::MayWrite(const CommandEntry& entry, commands::Args args) {
  if (entry.script != ScriptKind::kNone) {
    const auto statement = ScriptResolver(&worker_.scripts()).Resolve(entry, args, session_.options());
    return statement.ok() ? !statement->script->read_only : entry.may_write;
  }
  if (entry.full_name != "exec") return entry.may_write;
  CommandQueue& queue = session_.multi.queue;
  for (size_t i = 0; i < queue.size(); ++i) {
    if (MayWrite(queue.entry(i), queue.Arguments(i))) return true;
  }
  return false;
}

/// Whether the command is refused as a whole while the disks are full. A script without flags is not: its
/// commands are checked one by one.
bool ClientConnection::NeedsRoom(const CommandEntry& entry, commands::Args args) {
  if (entry.script != ScriptKind::kNone) {
    ScriptResolver resolver(&worker_.scripts(), /*refuses_writes=*/false, /*is_out_of_room=*/true);
    const auto statement = resolver.Resolve(entry, args, session_.options());
    return !statement.ok() && statement.status().message() == commands::kOutOfRoom;
  }
  if (entry.full_name != "exec") return (entry.spec->flags & commands::kDenyOom) != 0;
  CommandQueue& queue = session_.multi.queue;
  for (size_t i = 0; i < queue.size(); ++i) {
    if (NeedsRoom(queue.entry(i), queue.Arguments(i))) return true;
  }
  return false;
}

bool ClientConnection::FitsTransaction(size_t request_bytes) const {
  return session_.multi.memory_bytes() + request_bytes <= worker_.config().client_query_buffer_limit;
}

void ClientConnection::Enqueue(const CommandEntry& entry, commands::Args args, size_t request_bytes) {
  if ((entry.spec->flags & commands::kNoMulti) != 0)
    return Reject(&entry, "ERR Command not allowed inside a transaction");
  if (!session_.multi.has_errors) {
    if (!FitsTransaction(request_bytes)) return Reject(&entry, kTransactionTooLarge);
    session_.multi.queue.Add(entry, args);
  }
  ReplyNow("+QUEUED\r\n", TakeSilence());
}

void ClientConnection::Postpone(commands::Args args) {
  postponed_.assign(args.begin(), args.end());
  NoteBlocked();
  UpdateReading();
}

bool ClientConnection::RunPostponed() {
  const std::vector<std::string> words = postponed_;
  const std::vector<std::string_view> args(words.begin(), words.end());
  std::string error;
  const CommandEntry* entry = CommandIndex::Get().Find(args, &error);
  if (MustWait(*entry, args)) return false;
  postponed_.clear();
  NoteBlocked();
  Run(*entry, args, postponed_bytes_, batch_us_);
  return true;
}

void ClientConnection::ResumePostponed() {
  if (is_postponed()) Process();
}

void ClientConnection::Run(const CommandEntry& entry, commands::Args args, size_t request_bytes,
                           uint64_t started_us) {
  last_command_ = &entry;
  if (worker_.node().IsOutOfRoom() && NeedsRoom(entry, args)) return Reject(&entry, commands::kOutOfRoom);
  if ((entry.spec->flags & commands::kWrite) != 0 && worker_.following().RefusesWrites())
    return Reject(&entry, kReadOnlyReplica);
  if (Queues(entry)) return Enqueue(entry, args, request_bytes);
  if (IsDisabled(session_.face, *entry.spec)) return Reject(&entry, kClusterDisabled);
  if (session_.face == Face::kCluster) {
    const bool is_pipelined = !replies_.empty() || !input_.empty();
    const std::string moved =
        worker_.redirector().Redirect(worker_.config(), entry, args, is_pipelined, &session_);
    if (!moved.empty()) return Reject(&entry, moved);
    worker_.tracking().NoteReadSlots(*this, entry, args);
  }
  ++worker_.metrics().commands;
  if (IsMonitored(worker_) && !IsMonitoredAtItsEnd(entry)) FeedMonitors(*this, entry, args);
  if (session_.tracking.is_on) worker_.tracking().BeforeCommand(*this, entry, args);
  const bool silent = TakeSilence();
  if (entry.handler != nullptr) return RunHere(entry, args, request_bytes, started_us, silent);
  Hand(entry, args, request_bytes, started_us, silent);
}

void ClientConnection::RunHere(const CommandEntry& entry, commands::Args args, size_t request_bytes,
                               uint64_t started_us, bool silent) {
  std::string bytes;
  resp::ReplyWriter writer(&bytes, session_.protocol);
  ServerCall call{this, session_, worker_, entry, args, writer, request_bytes, started_us};
  call.silent = silent;
  running_bytes_ = request_bytes;
  entry.handler(call);
  running_bytes_ = 0;
  if (call.deferred) {
    if (ended_) StopWaiting();
    return;
  }
  Account(entry, bytes, started_us, nullptr, args);
  ReplyNow(bytes, call.silent);
}

void ClientConnection::Hand(const CommandEntry& entry, commands::Args args, size_t request_bytes,
                            uint64_t started_us, bool silent) {
  if ((entry.spec->flags & commands::kWrite) != 0) NoteWrites(entry, args);
  const bool is_pipelined = !replies_.empty() || !input_.empty();
  const uint64_t number = AddPlace(entry, args, request_bytes, started_us, silent);
  if (RunsAlone(entry, args) || (!is_pipelined && commands::Dispatcher::ReadsSeveralSlots(*entry.spec, args)))
    alone_ = number;
  Caller caller = session_.caller();
  caller.is_pipelined = alone_ != number;
  if ((entry.spec->flags & commands::kBlocking) != 0 && alone_ == number) {
    caller.blocked = MakeBlockedCall();
  }
  if (ended_) StopWaiting();
  // Capture only two words, so that the callback does not allocate.
  worker_.runner().Run(*entry.spec, args, caller,
                       [this, number](std::string reply) { Answer(number, std::move(reply)); });
}

/// WAIT asks about the slots that the connection has written to.
void ClientConnection::NoteWrites(const CommandEntry& entry, commands::Args args) {
  for (commands::CallKeyWalk walk(*entry.spec, args); walk.valid(); walk.Next()) {
    session_.WrittenSlots().set(SlotOf(args[walk.position()]));
  }
}

void ClientConnection::Reject(const CommandEntry* entry, std::string_view error) {
  ++worker_.metrics().commands;
  if (entry != nullptr) ++worker_.metrics().stats(entry->id).rejected;
  std::string bytes;
  if (entry != nullptr && entry->full_name == "exec") {
    session_.TakeMulti();
    if (error.starts_with("ERR ")) error.remove_prefix(4);
    resp::ReplyWriter(&bytes).Error("EXECABORT Transaction discarded because of: " + std::string(error));
  } else {
    session_.multi.has_errors = session_.multi.is_open;
    resp::ReplyWriter(&bytes).Error(error);
  }
  worker_.metrics().CountError(bytes);
  ReplyNow(bytes, TakeSilence());
}

void ClientConnection::UpdateReading() {
  if (closed_) return;
  const bool room = replies_.size() < window_ && HasOutputRoom() &&
                    (under_way_ == 0 || under_way_bytes_ < kUnderWayPauseBytes);
  // Keep reading for a while when a command waits. Otherwise we would miss a disconnect.
  const bool waits = is_postponed() || alone_.has_value();
  const bool wanted = !closing_ && !ended_ && (waits ? input_.size() < kReadAheadBytes : room);
  if (wanted == reading_) return;
  reading_ = wanted;
  wanted ? tcp_->ResumeRead() : tcp_->PauseRead();
}

}  // namespace orrery::server
