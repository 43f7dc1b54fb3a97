#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/export/migrate_target.h"
#include "server/worker/server_call.h"

namespace orrery::server {

/// One MIGRATE. Redis stops the world while it waits for the target. Here other clients go on, so each key
/// takes these steps: WATCH, DUMP, RESTORE at the target, and a DEL that runs only if the key has not
/// changed. A key is therefore never lost, but after an error it may be on both servers.
///
/// The keys go in rounds, which bounds the memory. Owned by its callbacks, on the client's loop.
class MigrateOperation : public std::enable_shared_from_this<MigrateOperation> {
 public:
  struct Order {
    std::string host;
    uint16_t port = 0;
    int64_t db = 0;
    uint64_t timeout_ms = 0;
    bool copies = false;
    bool replaces = false;
    std::vector<std::string> credentials;
    std::vector<std::string> keys;
  };

  MigrateOperation(LoopContext* context, Session* session, Order order, ReplyTicket ticket);

  void Start() { NextRound(); }

 private:
  /// A key of the current round.
  struct Item {
    std::string_view key;
    std::string version = {};
    std::string restore = {};  ///< the encoded command; empty if the key is missing
  };
  using Step = void (MigrateOperation::*)();
  using Reply = std::function<void(std::string reply)>;

  void NextRound();
  void Read(Item* item);
  void OnDumped(Item* item, std::string_view reply);
  void OnRoundRead();
  void Connect();
  void Restore();
  void OnRestored(const std::vector<std::string>& lines, std::string_view error);
  void Delete(const Item* item);
  void OnDeleteRefused(const Item* item);
  /// Runs the commands on the key as one transaction. With is_watched, only if it has the item's version.
  void Run(std::initializer_list<std::string_view> names, const Item& item, bool is_watched, Reply done);
  /// Calls `then` after the last item of a step.
  void OnItemDone(Step then);
  /// Keeps the first error.
  void NoteError(std::string_view error);
  void Finish();

  LoopContext& context_;
  Session& session_;
  const Order order_;
  const ReplyTicket ticket_;
  std::shared_ptr<MigrateTarget> target_;  ///< null until a key is found
  size_t next_key_ = 0;
  std::vector<Item> round_;
  size_t unfinished_ = 0;  ///< items in the current step
  std::string error_;
  bool goes_on_ = true;  ///< an error that concerns one key does not stop the others
};

}  // namespace orrery::server
