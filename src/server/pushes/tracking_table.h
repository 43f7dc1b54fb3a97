#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/commands/command_keys.h"
#include "orrery/messaging/bus.h"
#include "orrery/runtime/lazily_freed.h"
#include "server/clients/client_list.h"
#include "server/pushes/read_slots.h"
#include "server/pushes/subscribers.h"

namespace orrery::server {

/// What the tracking tables of a node's loops share. Any thread.
struct AllTracking {
  std::atomic<uint64_t> keys{0};  ///< in all tables
  ReadSlots read_slots;           ///< while a client of this node listens to a prefix
};

/// Remembers which keys the clients of one loop may have cached, and passes invalidations on to them. Owned
/// by the Worker.
///
/// A key is entered before its read is sent, and an invalidation waits behind the client's pending replies.
/// So no invalidation can overtake the value that it is about. The keys of a very wide read are entered over
/// several turns. Until then, its client gets all invalidations that reach this loop, if it may read the key.
class TrackingTable {
 public:
  TrackingTable(const LoopContext* context, ClientList* clients, const Subscribers* subscribers,
                AllTracking* all)
      : context_(*context), clients_(*clients), subscribers_(*subscribers), all_(*all) {}
  ~TrackingTable() { context_.loop().Cancel(next_step_); }
  TrackingTable(const TrackingTable&) = delete;
  TrackingTable& operator=(const TrackingTable&) = delete;

  /// Call this before each command of a tracking client runs.
  void BeforeCommand(const ClientCommand& command);
  /// Call this for each command of such a client's EXEC, in order, before any of them runs.
  void BeforeStatement(const ClientCommand& command);
  /// A rejected command uses up CLIENT CACHING, too. entry is null if the command is unknown.
  static void AfterRejection(Session* session, const CommandEntry* entry);
  /// Call this before each command of the cluster face runs. See ReadSlots.
  void NoteReadSlots(ClientConnection& client, const CommandEntry& entry, commands::Args args);
  void OnKeyChanges(std::span<const messaging::KeyChange> changes);
  void DropCaches(messaging::DropCause cause);
  /// Invalidates keys until the node is within tracking-table-max-keys, or this loop within its share. If
  /// these are many, it goes on in later turns.
  void Trim();
  /// Call this once a second.
  void Tick();

  size_t keys() const { return readers_.size(); }
  /// The number of pairs of key and client.
  size_t items() const { return items_; }

 private:
  using ClientIds = absl::InlinedVector<uint64_t, 3>;
  /// Sorted client ids, by key. As in Redis, the database does not matter. A hash table would stall the loop
  /// when it grows.
  using Readers = runtime::LazilyFreed<std::map<std::string, ClientIds, std::less<>>>;
  struct WideRead {
    uint64_t client = 0;
    SharedStringsPtr args;
    commands::CallKeyWalk rest;  ///< the keys that are not entered yet
  };

  void AddKeys(const ClientCommand& command);
  void AddSome(uint64_t client, commands::Args args, commands::CallKeyWalk* walk);
  void ScheduleStep();
  void Step();
  void Add(std::string_view key, uint64_t client);
  void Clear();
  bool NodeHasPrefixes() const;
  bool Hears(const Session& session, const messaging::KeyChange& change) const;
  void InvalidateReaders(Readers::iterator entry, uint64_t writer);
  void InvalidateWideReads(const messaging::KeyChange& change);
  void InvalidatePrefixes(std::span<const messaging::KeyChange> changes);

  const LoopContext& context_;
  ClientList& clients_;
  const Subscribers& subscribers_;
  AllTracking& all_;
  Readers readers_;
  size_t items_ = 0;
  std::string last_victim_;
  std::list<WideRead> wide_reads_;
  runtime::TimerId next_step_ = runtime::kNoTimer;
};

}  // namespace orrery::server
