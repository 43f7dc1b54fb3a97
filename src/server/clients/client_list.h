#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "orrery/resp/request_parser.h"
#include "server/clients/client_host.h"
#include "server/clients/client_memory.h"
#include "server/clients/connection.h"
#include "server/clients/loop_window.h"
#include "server/context/loop_context.h"

namespace orrery::server {

/// What the client lists of a node's loops share. Any thread.
struct AllClients {
  /// unread_max: see ClientMemory.
  explicit AllClients(uint64_t unread_max) : memory(unread_max) {}

  /// The loop that has the client, or will have it.
  size_t LoopOf(uint64_t client_id) const { return client_id % lists.size(); }
  ClientList& ListOf(uint64_t client_id) const { return *lists[LoopOf(client_id)]; }

  std::vector<ClientList*> lists;  ///< by loop; constant while the loops run
  std::atomic<uint32_t> count{0};
  ClientMemory memory;
  std::atomic<bool> is_evicting{false};
  std::atomic<uint64_t> next_foreign_warning_us{0};  ///< rate-limits warnings about HTTP connections
};

/// CLIENT PAUSE on one loop.
struct PauseState {
  uint64_t until_us = 0;  ///< 0: no pause
  bool writes_only = false;

  bool active() const { return until_us != 0; }
  bool holds_back(uint64_t now_us, bool is_write) const {
    return now_us < until_us && (is_write || !writes_only);
  }
};

/// Owns the connections of one loop. Used on that loop's thread.
class ClientList {
 public:
  /// Adds itself to `all`.
  ClientList(LoopContext* context, AllClients* all, ClientHost* host);
  ~ClientList();
  ClientList(const ClientList&) = delete;
  ClientList& operator=(const ClientList&) = delete;

  runtime::EventLoop& loop() const { return context_.loop(); }
  AllClients& all() const { return all_; }
  /// The connected clients, by id.
  const std::map<uint64_t, std::unique_ptr<ClientConnection>>& connected() const { return clients_; }
  ClientConnection* Find(uint64_t id);
  /// Visits the clients that are connected now. The visitor may close any of them.
  void ForEach(const std::function<void(ClientConnection&)>& visit);

  /// REQUIRES: all().count includes the client already.
  ClientConnection& Adopt(uint64_t id, const NewClient& client);
  /// Call it when the loop's settings have changed.
  void OnConfig();
  /// Call it once a second.
  void Tick();
  /// Updates the sizes of the clients' buffers in the metrics. Visits every client.
  void MeasureBuffers();

  void Pause(uint64_t until_us, bool writes_only);
  void Unpause();
  /// Like a pause of writes, but the node itself begins and ends it, and CLIENT UNPAUSE does not.
  void HoldWrites(bool holds);
  /// Whether a command must wait now. Calls may_write() only during a pause.
  template <typename MayWrite>
  bool IsPaused(const MayWrite& may_write) const {
    if (holds_writes_ && may_write()) return true;
    return pause_.active() && pause_.holds_back(loop().MonotonicUs(), may_write());
  }
  /// For commands that were accepted earlier. See BatchPipeline::AwaitPause.
  bool AwaitPause(bool may_write, std::function<void()> retry);
  /// Checks again all commands that wait.
  void ResumePostponed();

  /// Lets every client finish, and calls done() when none is left.
  void Drain(std::function<void()> done);
  bool is_draining() const { return is_draining_; }

  /// Closes the largest clients of all loops if their total is above maxmemory-clients. Returns before the
  /// clients are closed.
  void EvictBeyondLimit();
  /// Closes a client that takes too much memory.
  void Evict(uint64_t id);

 private:
  friend class ClientConnection;

  /// Calls the function after the delay, always in a later turn, if the client is still connected.
  void CallLater(ClientConnection& client, uint64_t delay_us, void (ClientConnection::*call)());
  void OnCommandEnded(LoopWindow::Load load, uint64_t started_us, uint64_t now_us) {
    window_.OnEnd(load, started_us, now_us);
    if (load.needs_turn() && window_.LinesFor(load).is_turn_due())
      PostOnce(&ClientList::turns_scheduled_, &ClientList::GiveTurns);
  }
  void TickSome();
  void EndTick();
  void ResumePaused();
  void GiveTurns();
  void WatchLines();
  /// Calls the function in a task of its own, because a connection may be in the middle of a call.
  void PostOnce(bool ClientList::* is_posted, void (ClientList::*call)());
  void OnClosed(ClientConnection& client);
  void OnAnswerForClosed(ClientConnection& client);
  void ScheduleBurial() { PostOnce(&ClientList::burial_scheduled_, &ClientList::Bury); }
  void Bury();

  LoopContext& context_;
  AllClients& all_;
  ClientHost& host_;
  resp::RequestLimits request_limits_;
  uint64_t memory_limit_ = 0;  ///< maxmemory-clients; 0: none
  PauseState pause_;
  runtime::TimerId unpause_timer_ = runtime::kNoTimer;
  bool holds_writes_ = false;
  std::vector<std::pair<bool, std::function<void()>>> after_pause_;  ///< the arguments of AwaitPause
  LoopWindow window_;
  ReplySizes first_replies_;  ///< see ReplyGuess
  runtime::TimerId line_timer_ = runtime::kNoTimer;
  bool turns_scheduled_ = false;
  bool is_tick_posted_ = false;
  uint64_t next_to_tick_ = 0;  ///< a client id

  std::map<uint64_t, std::unique_ptr<ClientConnection>> clients_;
  /// Closed connections that still have commands in flight, or subscriptions.
  std::map<uint64_t, std::unique_ptr<ClientConnection>> dead_;
  bool burial_scheduled_ = false;
  bool is_draining_ = false;
  std::function<void()> on_drained_;
  /// Cleared when the list is destroyed, so that tasks already posted do nothing.
  std::shared_ptr<ClientList*> self_ = std::make_shared<ClientList*>(this);
};

}  // namespace orrery::server
