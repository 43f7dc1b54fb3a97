#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orrery/commands/batch.h"
#include "orrery/commands/sync_id.h"

namespace orrery::commands {

// Applies the commands of another server exactly once (docs/internals/features.md). Each slot keeps a
// bookmark: the position of the last command that it has applied. The bookmark changes in the same event as
// the keys, so any node may repeat any job.

struct DispatchEnvironment;

/// One command of the source, or one of its transactions.
struct ReplayUnit {
  uint64_t position = 0;  ///< grows within a sync; never 0
  std::vector<Statement> statements = {};
  std::vector<SlotId> slots = {};  ///< of all keys, without repetitions
  bool needs_holds = false;        ///< a single coordinator cannot run it
};

/// A unit that removes a slot's keys from one database, or from all.
ReplayUnit FlushUnit(uint64_t position, SlotId slot, std::optional<uint8_t> db);

/// Work that is done completely or not at all.
struct ReplayJob {
  enum class Kind : uint8_t {
    kApply = 1,  ///< runs the units that the slots have not applied yet
    kReset = 2,  ///< empties the slot and begins the sync
    kCheck = 3,  ///< only examines the bookmark
    kSeal = 4,   ///< makes the slot refuse all further jobs of the order
    // These three need kOwnWritesLevel, and may fail with kOwnWrites.
    kCarefulReset = 5,  ///< like kReset, but fails if the slot has keys, and clients have changed it
    kFindChanges = 6,   ///< only fails if clients have changed the slot
    kFindKeys = 7,      ///< only fails if the slot has keys
  };
  struct Slot {
    SlotId id = 0;
    uint64_t reached = 0;  ///< a position that the bookmark must have reached
    uint64_t last = 0;     ///< the position of the job's last unit in this slot
  };

  Kind kind = Kind::kApply;
  SyncId sync;
  std::vector<Slot> slots = {};        ///< several only if needs_holds()
  std::vector<ReplayUnit> units = {};  ///< the units of each slot are in order

  bool is_reset() const { return kind == Kind::kReset || kind == Kind::kCarefulReset; }
  bool only_reads() const {
    return kind == Kind::kCheck || kind == Kind::kFindChanges || kind == Kind::kFindKeys;
  }
  bool needs_holds() const { return !units.empty() && units.front().needs_holds; }
};
using ReplayJobPtr = std::shared_ptr<const ReplayJob>;

struct ReplayResult {
  enum class Verdict : uint8_t {
    kDone,
    kRetry,     ///< the cluster is in trouble; the job may or may not have run
    kBehind,    ///< an earlier change has not reached a slot yet
    kDiverged,  ///< only a new full sync can make the slot right
    kSealed,
    kOwnWrites,
    kFailed,  ///< a command has answered with an error, and the job has changed nothing
  };
  Verdict verdict = Verdict::kDone;
  std::string detail = {};
  bool is_too_large = false;  ///< with kRetry: for the free space of the disk
};
using ReplayDone = std::function<void(const ReplayResult&)>;

struct ReplayOptions : SessionOptions {
  /// This node does not run its own request after this time. It may have been paused meanwhile, and what
  /// the other homes have told it may be out of date.
  uint64_t age_max_ms = 0;
};

/// Calls done exactly once, after Replay has returned. REQUIRES: the environment has transactions.
void Replay(DispatchEnvironment* environment, const ReplayOptions& options, ReplayJobPtr job,
            ReplayDone done);

}  // namespace orrery::commands
