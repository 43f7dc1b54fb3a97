#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "orrery/commands/atomic_commands.h"
#include "orrery/storage/resident_store.h"
#include "replication/context/shard_context.h"
#include "server/config/ordered_pipelines.h"

namespace orrery::simulation {

/// The parameters of a run. The seed decides everything that they leave open.
struct Options {
  uint64_t seed = 1;
  size_t nodes = 5;
  uint8_t n = 3, r = 2, w = 2;
  size_t clients = 4;
  size_t crowd = 0;  ///< up to so many more connections send a command like a client's, to the same node
  size_t slots = 2;
  size_t keys_per_slot = 15;
  /// Scheduler steps with clients and faults. After them everything heals and must come to rest.
  uint64_t steps = 4000;
  /// Names from AllFaults() and OperatorFaults().
  std::set<std::string> faults;
  /// Kinds of keys by letter (key_kinds.h). The keys of a slot take these kinds in turn.
  std::string kinds = "abcdefghjklmnopq";
  size_t extra_reads = 0;      ///< of its key that follow each command, through its homes
  uint64_t think_us = 20'000;  ///< mean pause of a client between two commands
  size_t loops = 1;            ///< maximum per node
  bool loops_vary = false;     ///< each start of a node draws a new number of loops
  size_t zones = 0;            ///< 0: each node is its own zone
  uint8_t write_zones = 1;
  std::vector<uint32_t> weights;   ///< assigned to the nodes round-robin; empty: all equal
  size_t spares = 1;               ///< machines that can join
  bool whole_ring = true;          ///< false: only the used slots and a few others have homes
  bool transfer = false;           ///< members can join and leave while there is data
  bool faulty_founding = false;    ///< faults already strike while the nodes meet
  bool heeds_broken_links = true;  ///< false: two homes without a link both go on coordinating
  double visits = 0.75;            ///< chance that a loop between two turns lets a visitor in
  double batching = 0.3;           ///< chance that a turn waits for more input
  commands::AtomicCommands atomic_commands = commands::AtomicCommands::kWrites;
  server::OrderedPipelines ordered_pipelines = server::OrderedPipelines::kAdditions;
  size_t long_step_bytes = replication::WorkMeter::kLongStepBytes;
  storage::ResidentLimits store;
  /// The nodes get those options that are settings through their settings.
  replication::ShardOptions shard;
  bool trace = false;

  /// Operators may leave too few zones, so their runs do without the setting.
  uint8_t WriteZones() const { return transfer || nodes < write_zones ? 1 : write_zones; }
  bool DamagesRows() const {
    return faults.contains("corrupt") || faults.contains("rot") || faults.contains("skip");
  }
};

/// partition pair asymmetric flap slow crash power pause skew disk image suspect stranger restart
/// Not included, but available by name: corrupt rot skip stall tight rolling standby zone
const std::set<std::string>& AllFaults();

/// What operators do to the members while there is data: join leave replace weight
const std::set<std::string>& OperatorFaults();

/// Adapts the options to their faults: operators need spare machines and often start with a small cluster.
/// Call it after changing the faults; DrawOptions() has already done so.
void FitToFaults(Options* options);

/// Gives a run of large strings tiny chunks.
Options WithChunksForKinds(Options options);

/// Draws all options from the seed.
Options DrawOptions(uint64_t seed);

/// Draws slots and keys for MULTI, WATCH and scripts. DrawOptions() does that for some seeds.
void DrawTransactions(Options* options);
/// Draws slots, keys and settings for pipelines of transactions.
void DrawPipelines(Options* options);
/// Adds reads, and sets what lets them run at their entry nodes. DrawOptions() does that for some seeds.
void FavourHomeReads(Options* options);

}  // namespace orrery::simulation
