#include "simulation/options.h"

#include <algorithm>
#include <iterator>

#include "orrery/runtime/random.h"

namespace orrery::simulation {
namespace {

// The cluster promises to repair damaged rows only if little else is lost. So these faults are not combined
// with others that lose data.
void DrawRot(runtime::Random* random, Options* options) {
  for (const char* lossy : {"power", "image", "disk"}) options->faults.erase(lossy);
  static constexpr const char* kDamages[] = {"rot", "corrupt", "skip"};
  options->faults.insert(kDamages[random->Below(std::size(kDamages))]);
}

// Draws a few kinds of faults for each run, so that each kind also occurs alone.
void DrawFaults(runtime::Random* random, Options* options) {
  if (random->Below(12) == 0) return;
  const uint64_t chance = 1 + random->Below(3);
  for (const std::string& fault : AllFaults()) {
    if (random->Below(4) < chance) options->faults.insert(fault);
  }
  // A stranger may have learned of a member that then forgets the cluster. The two would found a cluster of
  // their own.
  if (options->faults.contains("image")) options->faults.erase("stranger");
  if (random->Below(12) == 0) DrawRot(random, options);
}

// One key of each kind, so that clients compete for it; or many keys; or two keys of a single kind.
void DrawKeys(runtime::Random* random, Options* options) {
  const uint64_t dice = random->Below(6);
  // Streams need many commands on one key, so they get runs of their own.
  if (dice == 2 && options->seed % 2 == 0) options->kinds = "uuvy";
  options->keys_per_slot = dice == 1 ? 10 * options->kinds.size() : options->kinds.size();
  if (dice != 0) return;
  options->kinds = std::string(1, options->kinds[random->Below(options->kinds.size())]);
  options->keys_per_slot = 2;
}

void DrawNodes(runtime::Random* random, Options* options) {
  static constexpr size_t kLoops[] = {1, 2, 2, 3, 3, 2};
  const uint64_t dice = random->Below(6);
  options->loops = kLoops[dice];
  options->loops_vary = dice >= 4;
  if (random->Below(4) == 0) options->zones = 2 + random->Below(2);
  if (options->zones > 0) options->write_zones = 1 + options->seed % 2;
  if (random->Below(4) == 0) options->weights = {1, 2, 1, 3};
  options->faulty_founding = random->Below(4) == 0;
}

// The slots have few rows, so merges compare ranges only if these limits are tiny.
void DrawTree(runtime::Random* random, replication::ShardOptions* shard) {
  if (random->Below(4) == 0) return;
  shard->merge_whole_bytes = random->Below(2) == 0 ? 0 : random->Below(300);
  shard->merge_leaf_bytes = random->Below(2) == 0 ? 0 : random->Below(200);
  shard->merge_fanout = 2 + random->Below(4);
}

// Uses a random source of its own, so that the other choices of a seed stay the same.
void DrawOperators(Options* options) {
  runtime::SeededRandom random(options->seed ^ 0x6d656d62657273);
  if (random.Below(3) != 0) return;
  for (const std::string& fault : OperatorFaults()) {
    if (random.Below(2) == 0) options->faults.insert(fault);
  }
}

bool HasOperators(const Options& options) {
  return std::any_of(OperatorFaults().begin(), OperatorFaults().end(),
                     [&](const std::string& fault) { return options.faults.contains(fault); });
}

// Most seeds have room for only a few entries and records, so that evictions and checkpoints are common.
void DrawStore(runtime::Random* random, storage::ResidentLimits* store) {
  if (random->Below(4) != 0) store->memory_bytes = random->Below(4'000);
  if (random->Below(3) != 0) store->journal_bytes = random->Below(3'000);
  if (random->Below(2) == 0) store->record_ticks = 1 + random->Below(20);
  if (random->Below(2) == 0) store->load_bytes = random->Below(300);
  if (random->Below(4) == 0) store->large_value_bytes = 30 + random->Below(100);
  if (random->Below(4) == 0) store->large_record_bytes = random->Below(500);
  store->single_deletions = random->Below(10);
  store->freed_per_turn = 1 + store->single_deletions / 2;
  store->slice_bytes = 1 + random->Below(1'000);
  store->edited_bytes_min = 0;
}

// Events and merges are small here, so they need room only if the threshold is tiny.
void DrawTightDisks(Options* options) {
  if (options->seed % 23 >= 5 || options->faults.empty()) return;
  options->faults.insert("tight");
  options->shard.small_write_bytes = 30 * (options->seed % 23);
}

void DrawLargeStrings(Options* options) {
  options->kinds = "i";
  options->keys_per_slot = 1 + options->seed % 2;
}

}  // namespace

void FitToFaults(Options* options) {
  if (options->faults.contains("rolling")) {
    // Other quorums, or fallbacks without room, cannot always do without a node.
    options->r = options->w = 2;
    options->write_zones = 1;
    options->shard.hint_bytes_max = replication::ShardOptions().hint_bytes_max;
  }
  if (options->faults.contains("zone") && options->zones == 0) options->zones = options->write_zones = 2;
  runtime::SeededRandom random(options->seed ^ 0x73697a6573);
  options->transfer = HasOperators(*options);
  if (!options->transfer) return;
  // The cluster accepts new nodes, so there are no strangers.
  options->faults.erase("stranger");
  options->spares = 1 + random.Below(5);
  options->whole_ring = random.Below(16) == 0;
  static constexpr size_t kNodes[] = {0, 0, 0, 1, 2, 3};
  const size_t few = kNodes[random.Below(6)];
  if (few != 0) options->nodes = few;
}

// The other kinds keep the usual chunks, because their checkers read values from rows.
Options WithChunksForKinds(Options options) {
  if (options.kinds != "i") return options;
  options.shard.chunks = {.chunk_bytes = 3 + options.seed % 14,
                          .run_chunks = 1 + options.seed % 3,
                          .patched_bytes_min = 21,
                          .whole_bytes_min = 32};
  return options;
}

void DrawTransactions(Options* options) {
  runtime::SeededRandom random(options->seed ^ 0x6d756c7469);
  static constexpr const char* kMixes[] = {"r",   "s",     "t",         "w",
                                           "rsb", "rstwk", "xxxafghlm", "rstwxabcdefghjklmnopq"};
  options->atomic_commands = commands::AtomicCommands::kWrites;
  options->slots = 2 + random.Below(4);
  options->kinds = kMixes[random.Below(std::size(kMixes))];
  options->keys_per_slot = options->kinds.size();
  options->steps = 8000;
  if (random.Below(2) == 0) options->crowd = 4 + random.Below(12);
}

void DrawPipelines(Options* options) {
  using enum server::OrderedPipelines;
  DrawTransactions(options);
  runtime::SeededRandom random(options->seed ^ 0x7069706573);
  static constexpr server::OrderedPipelines kSettings[] = {kAdditions, kAdditions, kAdditions, kAdditions,
                                                           kNone,      kNone,      kWrites,    kAll};
  options->ordered_pipelines = kSettings[random.Below(std::size(kSettings))];
  options->kinds = random.Below(4) == 0 ? "zrs" : "z";
  options->keys_per_slot = options->kinds.size();
  options->crowd /= 4;
  options->steps = 3000;  // the lists grow fast, and the checkers compare all rows after each event
  // Only then do scripts form convoys.
  if (!options->transfer && random.Below(2) == 0) options->nodes = options->n;
}

Options DrawOptions(uint64_t seed) {
  runtime::SeededRandom random(seed ^ 0x6f7272657279);
  Options options;
  options.seed = seed;
  static constexpr size_t kNodes[] = {5, 5, 3, 4, 6, 7};
  options.nodes = kNodes[random.Below(6)];
  options.clients = 2 + random.Below(5);
  options.slots = 1 + random.Below(3);
  DrawKeys(&random, &options);
  options.think_us = random.Below(3) == 0 ? 2'000 : 40'000;
  options.batching = random.Below(3) == 0 ? 0.8 : 0.2;
  static constexpr uint8_t kQuorums[][2] = {{2, 2}, {2, 2}, {2, 2}, {1, 3}, {3, 1}, {1, 1}, {3, 3}};
  const auto& quorum = kQuorums[random.Below(7)];
  options.r = quorum[0];
  options.w = quorum[1];
  DrawFaults(&random, &options);
  DrawNodes(&random, &options);
  replication::ShardOptions& shard = options.shard;
  shard.sync =
      random.Below(3) == 0 ? replication::SyncPolicy::kAlways : replication::SyncPolicy::kEverySecond;
  shard.request_timeout_us = 500'000 + random.Below(1'500'000);
  shard.anti_entropy_interval_us = 500'000 + random.Below(3'000'000);
  if (random.Below(4) == 0) shard.hint_bytes_max = 100 + random.Below(1'000);
  if (random.Below(4) == 0) shard.max_clock_ahead_ms = 3'000;
  shard.deep_trim_min = options.seed % 4 == 0 ? storage::kUsualDeepTrimMin : 1;
  if (seed % 3 != 0) shard.spare_elements = 0;
  if (seed % 11 < 4) shard.read_share_rows = 4 * (seed % 11);
  if (seed % 23 < 7) shard.home_read_rows_max = 3 * (seed % 23 / 2);
  if (seed % 7 < 5) shard.unshelved_rows = static_cast<uint16_t>(seed % 7);
  // Small backlogs make merges common. Large ones leave the work to the stream of events.
  shard.backlog_bytes_max = random.Below(2) == 0 ? 200 + random.Below(2'000) : 64 << 20;
  shard.merge_part_bytes = random.Below(2) == 0 ? 1 + random.Below(200) : 256 << 10;
  options.heeds_broken_links = seed % 19 < 12;
  shard.takes_guesses = seed % 5 != 0;
  if (seed % 17 < 8) shard.unread_events_max = 1 + seed % 17;
  if (seed % 7 == 3) shard.rest_us_min = 200;
  if (seed % 3 != 0) shard.calls_per_bundled_step = 1;
  if (seed % 5 < 3) shard.calls_before_stamp = 1;
  if (seed % 11 < 5) shard.wide_slots_min = 2;
  if (seed % 13 < 6) shard.contenders_at_once = 1;
  if (seed % 23 < 12) shard.slow_step_us_min = 900;
  // Without a limit, the nodes only count their bytes.
  if (seed % 9 == 0) shard.eviction.policy.order = replication::EvictionPolicy::Order::kLru;
  DrawTree(&random, &shard);
  if (random.Below(4) == 0) options.long_step_bytes = random.Below(200);
  const uint64_t commands_dice = random.Below(8);
  if (commands_dice == 0) options.atomic_commands = commands::AtomicCommands::kNone;
  if (commands_dice == 1) DrawTransactions(&options);
  if (commands_dice == 2 || (commands_dice == 0 && seed % 4 == 0)) DrawLargeStrings(&options);
  DrawOperators(&options);
  DrawTightDisks(&options);
  FitToFaults(&options);
  DrawStore(&random, &options.store);
  if (random.Below(2) == 0)
    shard.slices = {.unsliced_max = random.Below(3), .slice = 1 + random.Below(2), .bulk_min = 1};
  if (seed % 23 < 8) {
    shard.slices.unsliced_bytes_max = 20 * (seed % 23);
    shard.slices.slice_bytes = 1 + seed % 31;
    shard.slices.slice *= 8;
  }
  if (random.Below(3) == 0) shard.rows_between_breaks = 1 + random.Below(8);
  if (random.Below(3) == 0) {
    shard.pieces = {random.Below(120), 20 + random.Below(100), 1 + random.Below(8)};
    shard.pieces.piece_bytes_min = shard.pieces.piece_bytes / 4;
  }
  if (random.Below(2) == 0) shard.paused_bytes_max = random.Below(200);
  if (random.Below(2) == 0) shard.slices.index_edit_bytes = random.Below(100);
  if (random.Below(2) == 0) shard.pieces.backed_up_bytes = random.Below(2000);
  if (random.Below(4) == 0) shard.guess_rows_max = 1 + random.Below(30);
  if (random.Below(3) == 0) {
    shard.part_bytes_at_once = 1 + random.Below(100);
    shard.record_piece_bytes = 8 + shard.part_bytes_at_once / 4;
  }
  if (seed % 6 == 2) FavourHomeReads(&options);
  return options;
}

void FavourHomeReads(Options* options) {
  const storage::ResidentLimits usual;
  options->store.memory_bytes = usual.memory_bytes;
  options->store.large_value_bytes = usual.large_value_bytes;
  options->loops_vary = false;
  if (options->r > 2 || options->w > 2) options->r = options->w = 2;
  options->shard.eviction = {};
  if (options->shard.home_read_rows_max == 0)
    options->shard.home_read_rows_max = replication::ShardOptions().home_read_rows_max;
  options->extra_reads = 3;
}

}  // namespace orrery::simulation
