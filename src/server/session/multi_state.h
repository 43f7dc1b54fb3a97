#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/commands/batch.h"
#include "server/session/command_index.h"

namespace orrery::server {

/// The commands between MULTI and EXEC. Short ones share buffers for their arguments, so queueing rarely
/// allocates. The others have buffers of their own, which need no copy for the EXEC.
class CommandQueue {
 public:
  /// shared: if given, it has the args.
  void Add(const CommandEntry& entry, commands::Args args, const SharedStringsPtr& shared);

  size_t size() const { return commands_.size(); }
  const CommandEntry& entry(size_t index) const { return *commands_[index].entry; }
  /// The result is valid until the next call of any method.
  commands::Args Arguments(size_t index);
  /// Null for a short command.
  const SharedStringsPtr& shared(size_t index) const;
  /// What counts against `client-query-buffer-limit`.
  size_t bytes() const { return commands_.size() * sizeof(Queued) + word_bytes_; }
  size_t memory_bytes() const { return bytes() + table_bytes_; }

 private:
  struct Queued {
    const CommandEntry* entry;
    size_t index;         ///< of its first word, or of its entry in shared_
    uint32_t word_count;  ///< 0 if it has such an entry
    uint32_t buffer;      ///< the number of full buffers before that of its words
  };

  std::vector<Queued> commands_;
  replication::Arguments words_;
  std::vector<replication::Arguments> full_buffers_;  ///< moving a large one would take too long
  runtime::LazilyFreed<std::vector<SharedStringsPtr>> shared_;
  size_t word_bytes_ = 0;
  size_t table_bytes_ = 0;  ///< of the views in shared_
  std::vector<std::string_view> views_;
};

/// The keys that a client watches, each with the version that its first WATCH saw.
class WatchList {
 public:
  void Add(uint8_t db, std::string key, std::string version);
  /// Moves up to this many keys to the end of the list.
  void MoveSome(size_t count, std::vector<commands::WatchedKey>* keys);

  size_t size() const { return versions_.size(); }
  size_t memory_bytes() const { return bytes_; }

 private:
  runtime::LazilyFreed<std::map<std::pair<uint8_t, std::string>, std::string>> versions_;
  size_t bytes_ = 0;
};

inline std::string ExecAbortBecauseOf(std::string_view error) {
  return "EXECABORT Transaction discarded because of: " + std::string(error);
}

/// What a client has prepared for its next EXEC.
struct MultiState {
  bool is_open = false;                    ///< between MULTI and EXEC
  bool has_errors = false;                 ///< a command could not be queued, so EXEC aborts
  bool watch_failed = false;               ///< a key could not be watched, so EXEC acts as if it had changed
  std::optional<uint8_t> db;               ///< of the last queued SELECT, if the client has a restriction
  std::optional<SlotId> moved_watch_slot;  ///< of a WATCH that got MOVED
  CommandQueue queue;
  WatchList watched;

  bool Queues(const CommandEntry& entry) const { return is_open && !entry.Has(commands::kNeverQueued); }
  /// Whether it has just a few commands on keys, and watches none. It may then join a BatchPipeline.
  bool IsPlain() const;
  size_t bytes() const { return queue.bytes() + watched.memory_bytes(); }
  size_t memory_bytes() const { return queue.memory_bytes() + watched.memory_bytes(); }
};

}  // namespace orrery::server
