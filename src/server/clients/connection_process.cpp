#include "orrery/commands/command_keys.h"
#include "orrery/commands/dispatcher.h"
#include "server/clients/client_list.h"
#include "server/config/command_names.h"

namespace orrery::server {
namespace {

/// A command fills a turn like this much more input. Turns of about 250 small commands are the fastest.
constexpr size_t kTurnBytesPerCommand = 192;
/// How far to read ahead while commands wait.
constexpr size_t kReadAheadBytes = size_t{64} << 10;
/// The same for a blocked client, which may wait for ever.
constexpr size_t kBlockedReadAheadBytes = size_t{4} << 20;
/// Output no longer slows down a client whose connection is lost.
constexpr size_t kLostCommandsPerTurn = 16;
/// A request of this size takes the input buffer with it, unless that is much larger.
constexpr size_t kLentBytesMin = size_t{1} << 20;
/// The minimum interval between warnings about HTTP connections.
constexpr uint64_t kForeignWarningUs = 60'000'000;

/// Detects an HTTP POST line or Host header. Either means that a web page, or a server tricked into fetching
/// a URL, has connected to this port. The rest of the request could contain an attacker's commands.
bool IsForeignProtocol(std::string_view command) {
  return commands::EqualsIgnoringCase(command, "post") || commands::EqualsIgnoringCase(command, "host:");
}

}  // namespace

std::span<char> ClientConnection::PrepareRead(size_t) {
  replies_.KeepPreviews();
  return input_.Prepare(parser_.bytes_wanted(), parser_.bytes_guessed());
}

void ClientConnection::OnRead(size_t n) {
  input_.Commit(n);
  LoopMetrics& metrics = context_.metrics();
  metrics.net_input_bytes += n;
  ++metrics.reads;
  if (std::exchange(awaits_certificate_, false)) LogInByCertificate();
  WakeUp();
  Process();
}

void ClientConnection::Process() {
  if (processing_ || closed_) return;
  processing_ = stalled_ = true;
  throttle_.BeginCommands(output_bytes());
  batch_us_ = context_.loop().MonotonicUs();  // once per batch, because reading the clock is not free
  size_t taken = 0;
  const auto must_yield = [&] { return lost_ && taken >= kLostCommandsPerTurn; };
  while (!must_yield() && MayTakeCommand() && TakeNext()) ++taken;
  if (must_yield()) list_.CallLater(*this, 0, &ClientConnection::Process);
  context_.loop().AddToTurn(taken * kTurnBytesPerCommand);
  processing_ = false;
  host_.AfterCommands(*this);
  if (closed_) return;
  // As in Redis, a paused command ends with its client, which may have timed out and be repeating it.
  if (ended_ && replies_.empty() && is_paused() && list_.pause_.active()) CloseAfterReplies();
  AwaitMoreReplies();
  UpdateReading();
  NoteMemory();
  FinishIfDone();
}

bool ClientConnection::HasRoom() const {
  return window_.HasRoom(replies_.size()) && list_.window_.HasRoom(own_weight_);
}

bool ClientConnection::MayTakeCommand() {
  return !closing_ && !alone_ && HasRoom() && MayOweMore();
}

/// False when there is nothing more to do for now.
bool ClientConnection::TakeNext() {
  if (is_postponed()) return RunPostponed();
  resp::Command command;
  switch (parser_.Next(&input_, &command)) {
    case resp::RequestParser::Outcome::kCommand:
      Take(command);
      return true;
    case resp::RequestParser::Outcome::kIncomplete:
      stalled_ = false;
      if (ended_) CloseAfterReplies();
      return false;
    case resp::RequestParser::Outcome::kError:
      RejectProtocol();
      return false;
    case resp::RequestParser::Outcome::kTooLarge:
      ++context_.metrics().query_limit_closed;
      context_.log().Warning("Closing client that reached max query buffer length: {} ({})", Describe(),
                             parser_.error());
      Close();
      return false;
  }
  return false;
}

void ClientConnection::RejectProtocol() {
  context_.log().Verbose("Protocol error ({}) from client: {}", parser_.error(), Describe());
  const std::string reply = "-ERR " + parser_.error() + "\r\n";
  context_.metrics().CountError(reply);
  ReplyNow(reply, false);
  CloseAfterReplies();
}

void ClientConnection::Take(const resp::Command& command) {
  const commands::Args args = command.args;
  const CommandNames& names = context_.config().command_names;
  if (names.empty()) return TakeNamed(args, command.raw.size(), command.is_inline ? "" : command.raw);
  const std::string own(OwnName(names, args[0]));
  if (own.empty()) return Reject(nullptr, commands::UnknownCommandText(args));
  std::vector<std::string_view> words(args.begin(), args.end());
  words[0] = own;
  TakeNamed(words, command.raw.size(), {});
}

void ClientConnection::TakeNamed(commands::Args args, size_t request_bytes, std::string_view request) {
  std::string error;
  const CommandEntry* entry = commands_.Find(args, &error);
  if (!error.empty()) {
    if (entry == nullptr && IsForeignProtocol(args[0])) return CloseForeign();
    return Reject(entry, error);
  }
  const SharedStringsPtr shared = ShareIfLarge(request);
  if (Offer({*this, *entry, args, request_bytes, request, shared})) return;
  postponed_.Assign(args, shared);
  postponed_bytes_ = request_bytes;
  NoteBlocked();
  UpdateReading();
}

void ClientConnection::CloseForeign() {
  const uint64_t now_us = context_.loop().MonotonicUs();
  std::atomic<uint64_t>& next_warning_us = list_.all().next_foreign_warning_us;
  uint64_t next_us = next_warning_us.load();
  if (now_us >= next_us && next_warning_us.compare_exchange_strong(next_us, now_us + kForeignWarningUs)) {
    context_.log().Warning(
        "Closed the connection from {}: it speaks HTTP (POST or Host:). Someone may be using a browser or "
        "another server to send commands to this node. Further such connections are not logged for a "
        "minute.",
        address_);
  }
  Close();
}

bool ClientConnection::RunsAlone(const CommandEntry& entry, commands::Args args) const {
  if (entry.alone || entry.spec->routing == commands::RoutingPolicy::kOneKey) return entry.alone;
  return commands::Dispatcher::RunsAlone(*entry.spec, args, context_.config().atomic_commands);
}

bool ClientConnection::FitsTransaction(size_t request_bytes) const {
  return session_.multi.bytes() + request_bytes <= context_.config().client_query_buffer_limit;
}

/// Runs, queues or refuses the command. False if it must wait.
bool ClientConnection::Offer(const ClientCommand& command) {
  std::string error;
  last_command_ = &command.entry;
  const CheckResult result = host_.Check(command, &error);
  last_check_ = result;
  if (result == CheckResult::kWait || result == CheckResult::kPaused) return false;
  session_.catalog_round = 0;
  if (result == CheckResult::kRefused) {
    Reject(&command.entry, error);
  } else if (result == CheckResult::kQueued) {
    ReplyNow("+QUEUED\r\n", TakeSilence());
  } else {
    ++context_.metrics().commands;
    command.entry.handler != nullptr || result == CheckResult::kJoinBatches ? RunHere(command)
                                                                            : Hand(command);
  }
  return true;
}

bool ClientConnection::RunPostponed() {
  replication::Arguments words = std::exchange(postponed_, {});
  NoteBlocked();
  const auto views = commands::ViewsOf(words);
  std::string error;
  const ClientCommand command{*this,         *commands_.Find(views, &error), views, postponed_bytes_, {},
                              words.shared()};
  if (Offer(command)) return true;
  postponed_ = std::move(words);
  NoteBlocked();
  return false;
}

/// Returns the owner of the parser's arguments, or null if a copy is cheap.
SharedStringsPtr ClientConnection::ShareIfLarge(std::string_view request) {
  if (request.size() < kLentBytesMin || request.size() < input_.memory_bytes() / 4) return nullptr;
  replies_.KeepPreviews();
  return ShareStrings(parser_.GiveAwayArguments(), input_.GiveAway());
}

void ClientConnection::ResumePostponed() {
  if (!is_postponed()) return;
  NoteBlocked();
  Process();
}

void ClientConnection::RunHere(const ClientCommand& command) {
  bool silent = TakeSilence();
  running_bytes_ = command.request_bytes;
  const std::optional<std::string> reply = host_.RunHandler(command, &silent);
  running_bytes_ = 0;
  if (!reply) {
    if (ended_) StopWaiting();
    return;
  }
  last_active_us_ = context_.loop().MonotonicUs();
  Account(command.entry, *reply, batch_us_, nullptr, command.args, command.request_bytes);
  ReplyNow(*reply, silent);
}

uint64_t ClientConnection::Defer(const ClientCommand& command, bool silent, bool runs_alone) {
  const uint64_t number = AddPlace(command, silent);
  if (runs_alone) alone_ = number;
  return number;
}

void ClientConnection::Hand(const ClientCommand& command) {
  const CommandEntry& entry = command.entry;
  const commands::Args args = command.args;
  const std::optional<SlotId> slot = commands::Dispatcher::SlotOfOneKey(*entry.spec, args);
  if (entry.Has(commands::kWrite)) NoteWrites(entry, args, slot);
  const bool has_neighbours = is_pipelined();
  const uint64_t number = AddPlace(command, TakeSilence());
  const bool takes_rounds = RunsAlone(entry, args) ||
                            (!has_neighbours && commands::Dispatcher::ReadsSeveralSlots(*entry.spec, args));
  if (takes_rounds && (session_.slot_order == nullptr || !session_.slot_order->latest_has_own_slots()))
    alone_ = number;
  Caller caller = session_.caller();
  caller.is_pipelined = !takes_rounds;
  caller.slot_of_one_key = slot;
  if ((entry.spec->flags & commands::kBlocking) != 0 && alone_ == number) {
    caller.blocked = MakeBlockedCall();
    blocked_command_.Assign(args);
  }
  if (ended_) StopWaiting();
  caller.shared_args = command.shared_args;
  if (entry.Has(commands::kDropsClientCaches)) return RunFlush(command, caller, number);
  const auto delayed = [&] {
    AdditionOrder::Delayed later{number, entry.spec, {}, caller};
    later.args.Assign(args, caller.shared_args);
    return later;
  };
  if (entry.pipeline_role == PipelineRole::kAddition && order_.MustDelayAddition(*entry.spec, args) &&
      context_.config().ordered_pipelines != OrderedPipelines::kNone) {
    order_.DelayAddition(delayed());
  } else if (order_.MustDelayOther(*entry.spec, args)) {
    order_.DelayOther(delayed());
  } else {
    Start(*entry.spec, args, caller, number);
  }
  if (entry.pipeline_role == PipelineRole::kStore)
    replies_.At(number).is_awaited = order_.OnStoreBegun(*entry.spec, args);
}

void ClientConnection::Start(const commands::CommandSpec& spec, commands::Args args, const Caller& caller,
                             uint64_t number) {
  // Capture only two words, so that the callback does not allocate.
  context_.runner().Run(spec, args, caller,
                        [this, number](std::string&& reply) { Answer(number, std::move(reply)); });
}

// Also after the client has left, because later commands of its pipeline may have run already.
void ClientConnection::StartDelayed() {
  while (order_.has_delayed()) {
    const std::optional<AdditionOrder::Delayed> due = order_.TakeDue();
    if (!due) return;
    Start(*due->spec, commands::ViewsOf(due->args), due->caller, due->number);
  }
}

void ClientConnection::RunFlush(const ClientCommand& command, const Caller& caller, uint64_t number) {
  context_.runner().Run(*command.entry.spec, command.args, caller, [this, number](std::string&& reply) {
    context_.bus().DropAllCachesThen(
        [this, number, reply = std::move(reply)] { Answer(number, std::string(reply)); });
  });
}

/// WAIT asks about the slots that the connection has written to.
void ClientConnection::NoteWrites(const CommandEntry& entry, commands::Args args,
                                  std::optional<SlotId> sole_slot) {
  if (sole_slot) return session_.written.Add(*sole_slot);
  constexpr size_t kKeysPerCheck = 4 * size_t{kSlotCount};
  SlotFinder slots;
  size_t keys = 0;
  for (commands::CallKeyWalk walk(*entry.spec, args); walk.valid(); walk.Next()) {
    session_.written.Add(slots.Of(args[walk.position()]));
    // Other clients wait while we hash a million keys. The rest would only fill the last few slots.
    if (++keys % kKeysPerCheck == 0 && session_.written.All().count() > kSlotCount - kSlotCount / 16) {
      session_.written.All().set();
      return;
    }
  }
}

void ClientConnection::Reject(const CommandEntry* entry, std::string_view error) {
  if (entry != nullptr) ++context_.metrics().stats(entry->id).rejected;
  std::string bytes;
  if (entry != nullptr && entry->Is(commands::Role::kExec)) {
    session_.TakeMulti();
    if (error.starts_with("ERR ")) error.remove_prefix(4);
    resp::ReplyWriter(&bytes).Error(ExecAbortBecauseOf(error));
  } else {
    session_.multi.has_errors = session_.multi.is_open;
    resp::ReplyWriter(&bytes).Error(error);
  }
  host_.OnRejected(*this, entry);
  context_.metrics().CountError(bytes);
  ReplyNow(bytes, TakeSilence());
}

// We keep reading for a while when commands wait. Otherwise we would miss a disconnect, and lose what the
// client has sent before it.
bool ClientConnection::WantsInput() const {
  if (closing_ || ended_) return false;
  const bool has_little = input_.size() < kReadAheadBytes;
  if (!is_postponed() && !alone_) return (has_little || HasRoom()) && HasOutputRoom();
  return has_little || (input_.size() < kBlockedReadAheadBytes && is_blocked() && may_run_commands() &&
                        list_.all().memory.has_room());
}

void ClientConnection::UpdateReading() {
  if (closed_) return;
  const bool wanted = WantsInput();
  if (wanted == reading_) return;
  reading_ = wanted;
  wanted ? stream_->ResumeRead() : stream_->PauseRead();
}

}  // namespace orrery::server
