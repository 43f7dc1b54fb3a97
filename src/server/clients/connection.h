#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/commands/blocked_call.h"
#include "orrery/resp/input_buffer.h"
#include "orrery/resp/request_parser.h"
#include "orrery/runtime/stream.h"
#include "server/clients/addition_order.h"
#include "server/clients/client_host.h"
#include "server/clients/flow_control.h"
#include "server/clients/reply_guess.h"
#include "server/clients/reply_queue.h"
#include "server/context/loop_context.h"
#include "server/session/session.h"

namespace orrery::server {

class ClientList;

/// A connection that has been accepted, and that no loop has adopted yet.
struct NewClient {
  /// Makes the stream. Called once, on the loop with this index.
  std::function<std::unique_ptr<runtime::Stream>(size_t loop, runtime::StreamHandler& handler)> open;
  int fd = -1;  ///< for CLIENT LIST
  Face face = Face::kShared;
  bool uses_tls = false;
};

inline constexpr std::string_view kTransactionTooLarge =
    "ERR The transaction exceeds client-query-buffer-limit";

/// One client on one loop. Parses input into commands, dispatches them as they arrive, and sends the replies
/// in command order even if they complete out of order. The ClientList owns the connection and destroys it
/// only after it is closed and has no commands in flight, so callbacks may point to it. The connection knows
/// no feature: its ClientHost says whether a command may run, and flow_control.h says when to take the next.
class ClientConnection final : public runtime::StreamHandler {
 public:
  ClientConnection(ClientList* list, uint64_t id, const NewClient& client);
  ~ClientConnection() override;

  uint64_t id() const { return session_.client_id; }
  Session& session() { return session_; }
  const Session& session() const { return session_; }
  ClientList& list() { return list_; }
  const std::string& address() const { return address_; }
  const std::string& local_address() const { return local_address_; }
  bool IsLocal() const;
  uint64_t AgeSeconds() const;
  uint64_t IdleSeconds() const;
  /// The letters that CLIENT LIST shows.
  std::string Flags() const;

  /// This client's line in CLIENT LIST, without the newline.
  std::string Describe() const;

  /// The command of the last pending reply. Null if there is none, or if its command has replied at once.
  const CommandEntry* last_pending() { return replies_.empty() ? nullptr : replies_.Back().command; }
  bool has_pending_replies() const { return !replies_.empty(); }
  /// Whether other commands are in flight or in the input.
  bool is_pipelined() const { return !replies_.empty() || !input_.empty(); }
  /// Whether the command must not overlap with the client's earlier and later ones.
  bool RunsAlone(const CommandEntry& entry, commands::Args args) const;
  /// Weighs the command, and returns whether it may run now. If not, the client waits in a line of the
  /// LoopWindow.
  bool TakeTurn(const ClientCommand& command);
  /// The client is first in that line.
  void OnTurn();
  /// When the connection began to take the current commands.
  uint64_t started_us() const { return batch_us_; }

  /// Reserves the place for the reply to a command whose handler answers later. Returns the number for
  /// Answer. runs_alone: the next command waits for that reply, whatever the host says.
  uint64_t Defer(const ClientCommand& command, bool silent, bool runs_alone);
  /// Calls `run` once all commands before the latest one have ended, even if the connection is closed by
  /// then. REQUIRES: the latest command is deferred, and an earlier one is in flight.
  void AfterEarlierCommands(std::function<void()> run);
  /// Returns the handle through which CLIENT UNBLOCK or a disconnect ends the current command's wait.
  const std::shared_ptr<commands::BlockedCall>& MakeBlockedCall();
  /// Answers a deferred command. May be called at any later time, even after the connection is closed.
  void Answer(uint64_t number, std::string&& reply);
  /// Sends the beginning of a long answer at once. REQUIRES: its command runs alone and is deferred.
  void SendPart(std::string bytes);
  void KeepSocketUntilExit() { stream_->KeepSocketUntilExit(); }
  bool has_unsent_output() const { return stream_->queued_bytes() > 0; }
  uint64_t sent_bytes() const { return stream_->sent_bytes(); }
  /// Calls the listener whenever output that had to wait has left.
  void SetDrainListener(std::function<void()> listener) { drain_listener_ = std::move(listener); }
  /// Sends a message that is not a reply. It follows the replies that are pending now, unless the client is
  /// blocked.
  void Push(std::string_view bytes);
  /// Lets the messages that wait for the only pending reply go before it.
  void SendPushesAhead() {
    if (replies_.size() == 1 && !replies_.Back().pushes.empty()) SendPushes(replies_.Back());
  }
  /// Whether the queued commands and watched keys may grow by a request of this size.
  bool FitsTransaction(size_t request_bytes) const;
  /// Keeps the unsent output back until ReleaseOutput or the next reply, unless it is larger than this.
  void HoldOutput(size_t bytes_max) {
    if (!closed_ && stream_->queued_bytes() <= bytes_max) stream_->AwaitNextWrite();
  }
  void ReleaseOutput() {
    if (!closed_) stream_->Write({});
  }
  /// Rejects the client: sends the error, then closes the connection.
  void Refuse(std::string_view error);
  /// Stops accepting commands, and closes once all replies are sent.
  void CloseAfterReplies();
  /// Like CloseAfterReplies, but does not wait for a blocked command, so that the client tries another node.
  void SendAway() {
    CloseAfterReplies();
    if (const auto blocked = blocked_) blocked->StopWaiting();
  }
  /// Closes the connection immediately.
  void Close();
  bool closed() const { return closed_; }
  /// The number of commands in flight. The object must stay alive until this is zero.
  size_t in_flight() const { return window_.in_flight(); }

  /// Resumes the command that has waited for the end of CLIENT PAUSE, or for the node to catch up.
  void ResumePostponed();
  bool is_postponed() const { return postponed_.size() > 0; }
  /// For INFO's blocked_clients: in BLPOP and the like, in WAIT, or until CLIENT PAUSE is over.
  bool is_blocked() const { return is_waiting() || is_paused(); }
  bool is_waiting() const { return blocked_ != nullptr && blocked_->waits(); }
  /// The handle of the blocking command that runs now, for CLIENT UNBLOCK. Null if there is none.
  std::shared_ptr<commands::BlockedCall> blocked_call() const { return blocked_; }
  /// Ends a blocking command with this error, if there is one.
  void FailBlocked(std::string error) {
    if (const auto call = blocked_) call->Fail(std::move(error));
  }
  /// Called once a second to check the timeout, the soft output limit and memory usage.
  void OnTick(uint64_t now_us);
  /// Frees what the buffers keep for later commands.
  void FreeSpareMemory();
  /// Restores the session's initial state, for RESET.
  void ResetSession();

  // connection_login.cpp
  /// The users as whom this client can log in.
  const UserTable& users() const { return context_.users(session_.face); }
  void LogIn(AccountPtr account);
  /// True if the client has logged in or no password is required.
  bool may_run_commands() const { return session_.authenticated || !users().asks_for_password(); }
  /// account: the new state of the client's user.
  void UpdateAccount(AccountPtr account);
  /// Ends a blocked command for which the client has no rights any more.
  void CheckBlockedCommand();

  size_t input_bytes() const { return input_.capacity(); }
  size_t output_bytes() const;
  /// All memory of this client, as CLIENT LIST shows it.
  size_t memory_bytes() const;

 private:
  enum class Turn : uint8_t { kNone, kAwaited, kCome };
  /// See AfterEarlierCommands.
  struct Follower {
    uint64_t number = 0;  ///< of its reply
    std::function<void()> run;
  };
  /// How long the commands of a client that has left may wait. It may be repeating them elsewhere.
  static constexpr uint64_t kEndedWaitUsMax = 1'000'000;

  std::span<char> PrepareRead(size_t hint) override;
  void OnRead(size_t n) override;
  void OnDrained() override;
  bool OnEnd() override;
  void OnClosed(const Status& reason) override;

  bool is_paused() const;
  /// Ends a client whose command has waited too long since it closed its side. Returns whether it did.
  bool RefuseIfLeft();
  void LogOut();
  void LogInByCertificate();
  void WakeUp();
  void ShrinkIdleBuffers();
  void StopWaiting();

  // connection_process.cpp: from bytes to commands.
  void Process();
  bool HasRoom() const;
  bool MayTakeCommand();
  bool TakeNext();
  void Take(const resp::Command& command);
  void TakeNamed(commands::Args args, size_t request_bytes, std::string_view request);
  bool Offer(const ClientCommand& command);
  SharedStringsPtr ShareIfLarge(std::string_view request);
  bool RunPostponed();
  bool TakeSilence() { return std::exchange(session_.skip_next, false) || session_.replies_off; }
  void RunHere(const ClientCommand& command);
  void Hand(const ClientCommand& command);
  void Start(const commands::CommandSpec& spec, commands::Args args, const Caller& caller, uint64_t number);
  void StartDelayed();
  void RunFlush(const ClientCommand& command, const Caller& caller, uint64_t number);
  void Reject(const CommandEntry* entry, std::string_view error);
  void RejectProtocol();
  void CloseForeign();
  void NoteWrites(const CommandEntry& entry, commands::Args args, std::optional<SlotId> sole_slot);
  bool WantsInput() const;
  void UpdateReading();

  // connection_turns.cpp
  LoopWindow::Load LoadOf(const ClientCommand& command);

  // connection_unread.cpp: replies that the client has not read.
  bool MayOweMore();
  bool HasOutputRoom() const;
  void OnWatched();
  void OnYielded();
  bool CheckOutputLimit(uint64_t now_us);
  void NoteMemory(bool exactly = false);

  // connection_pushes.cpp: messages that are not replies.
  void SendPushes(ReplyQueue::Place& place);
  void SendPushesIfBlocked();

  // connection_replies.cpp: from replies to bytes.
  bool GetsTinyReplies(const CommandEntry& entry) const;
  uint64_t AddPlace(const ClientCommand& command, bool silent);
  void ReplyNow(std::string_view reply, bool silent);
  void EndCommand(uint64_t number, std::string&& reply);
  void RunFollowers();
  void SendReady();
  void AwaitMoreReplies();
  void Send(std::string&& reply);
  /// REQUIRES: last_active_us_ is the time at which the command has ended.
  void Account(const CommandEntry& entry, std::string_view reply, uint64_t started_us,
               const ArgumentPreview* preview, commands::Args args, size_t request_bytes);
  void FinishIfDone();
  void AbandonBlocked();
  /// Keeps INFO's blocked_clients up to date. Call it when is_blocked() may have changed.
  void NoteBlocked();

  ClientList& list_;
  LoopContext& context_;
  ClientHost& host_;
  const CommandIndex& commands_;  ///< those of its face
  const int fd_;
  std::unique_ptr<runtime::Stream> stream_;
  std::string address_;
  std::string local_address_;
  const uint64_t connected_us_;
  uint64_t last_active_us_;
  uint64_t sent_at_tick_ = 0;  ///< the stream's sent_bytes
  uint64_t last_sent_us_ = 0;  ///< the last tick that has found more of these
  uint64_t batch_us_ = 0;      ///< when Process() began

  resp::InputBuffer input_;
  resp::RequestParser parser_;
  Session session_;
  const CommandEntry* last_command_ = nullptr;

  ReplyQueue replies_;
  ReplyWindow window_;
  AdditionOrder order_;
  std::list<Follower> followers_;
  ReplyGuess reply_guess_;
  OutputThrottle throttle_;
  OutputLimitWatch output_limit_;
  LoopWindow::Load load_;     ///< of the current command
  size_t own_weight_ = 0;     ///< in the LoopWindow, however old
  size_t running_bytes_ = 0;  ///< size of the request that a handler is running
  size_t held_bytes_ = 0;     ///< size of finished replies that wait for earlier ones
  size_t noted_bytes_ = 0;    ///< usage last reported to ClientMemory

  replication::Arguments postponed_;  ///< a command that cannot run yet; empty if none
  size_t postponed_bytes_ = 0;
  CheckResult last_check_ = CheckResult::kRun;
  std::optional<uint64_t> alone_;                   ///< reply number of the command that runs alone
  std::shared_ptr<commands::BlockedCall> blocked_;  ///< set if that command is a blocking one
  replication::Arguments blocked_command_;          ///< its arguments, if it waits for keys
  std::function<void()> drain_listener_;
  Turn turn_ = Turn::kNone;
  bool awaits_certificate_ = false;  ///< until the first bytes after the handshake
  bool processing_ = false;
  bool runs_followers_ = false;
  bool stalled_ = false;  ///< commands may be waiting in the input
  bool counts_as_blocked_ = false;
  bool reading_ = true;
  bool ended_ = false;    ///< the client has sent EOF
  bool lost_ = false;     ///< the stream is closed, but commands are left
  bool closing_ = false;  ///< no more commands are accepted
  bool closed_ = false;
};

}  // namespace orrery::server
