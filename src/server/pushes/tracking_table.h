#pragma once

#include <atomic>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/messaging/bus.h"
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
/// So no invalidation can overtake the value that it is about.
class TrackingTable {
 public:
  TrackingTable(const LoopContext* context, ClientList* clients, const Subscribers* subscribers,
                AllTracking* all)
      : context_(*context), clients_(*clients), subscribers_(*subscribers), all_(*all) {}

  /// Call this before each command of a tracking client runs.
  void BeforeCommand(ClientConnection& client, const CommandEntry& entry, commands::Args args);
  /// A rejected command uses up CLIENT CACHING, too. entry is null if the command is unknown.
  static void AfterRejection(Session* session, const CommandEntry* entry);
  /// Call this before each command of the cluster face runs. See ReadSlots.
  void NoteReadSlots(ClientConnection& client, const CommandEntry& entry, commands::Args args);
  void OnKeyChanges(std::span<const messaging::KeyChange> changes);
  void DropCaches(messaging::DropCause cause);
  /// Invalidates keys until the node is within tracking-table-max-keys, or this loop within its share.
  void Trim();
  /// Call this once a second.
  void Tick();

  size_t keys() const { return readers_.size(); }
  /// The number of pairs of key and client.
  size_t items() const { return items_; }

 private:
  struct KeyHash : std::hash<std::string_view> {
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
  };
  using ClientIds = absl::InlinedVector<uint64_t, 3>;
  /// Sorted client ids, by key. As in Redis, the database does not matter.
  using Readers = std::unordered_map<std::string, ClientIds, KeyHash, std::equal_to<>>;

  void AddKeys(ClientConnection& client, const CommandEntry& entry, commands::Args args);
  void Add(std::string_view key, uint64_t client);
  void Clear();
  bool NodeHasPrefixes() const;
  bool Hears(const Session& session, uint64_t client, const messaging::KeyChange& change) const;
  void InvalidateReaders(Readers::iterator entry, uint64_t writer);
  void InvalidatePrefixes(std::span<const messaging::KeyChange> changes);

  const LoopContext& context_;
  ClientList& clients_;
  const Subscribers& subscribers_;
  AllTracking& all_;
  Readers readers_;
  size_t items_ = 0;
  size_t next_victim_ = 0;  ///< a bucket of readers_
};

}  // namespace orrery::server
