#include "server/node/facts.h"

#include <algorithm>
#include <bitset>
#include <string>

#include "orrery/causality/context.h"
#include "server/node/node_loop.h"

namespace orrery::server {
namespace {

// While slots move, their homes change all the time. Sorting the keys into shares visits every slot.
constexpr uint64_t kSharesIntervalUs = 50'000;

void WriteCounters(NodeLoop& loop, LoopFacts* facts) {
  replication::Shard& shard = loop.shard();
  const replication::ShardStats& stats = shard.stats();
  const runtime::PeerTransportStats& links = loop.links().stats();
  facts->counters = {{"events_made", stats.events_made},
                     {"events_applied", stats.events_applied},
                     {"events_duplicate", stats.events_duplicate},
                     {"events_early", stats.events_early},
                     {"probes_sent", stats.probes_sent},
                     {"probes_joined", stats.probes_joined},
                     {"probes_spared", stats.probes_spared},
                     {"home_reads", stats.home_reads},
                     {"reads_repaired", stats.reads_repaired},
                     {"siblings_gained", loop.derived_index().siblings_gained()},
                     {"hints_stored", stats.hints_stored},
                     {"hints_delivered", stats.hints_delivered},
                     {"hints_refused", stats.hints_refused},
                     {"merges_done", stats.merges_done},
                     {"merge_rows", stats.merge_rows},
                     {"merge_rows_equal", stats.merge_rows_equal},
                     {"merge_bytes", stats.merge_bytes},
                     {"slots_without_room", shard.context().room.lacking_slots()},
                     {"lives_closed", stats.incarnations_pruned},
                     {"digest_mismatches", stats.digest_mismatches},
                     {"corrupt_slots", stats.corrupt_slots},
                     {"repaired_slots", stats.repaired_slots},
                     {"bad_frames", stats.bad_frames},
                     {"unknown_messages", stats.unknown_messages},
                     {"clock_refused", stats.clock_refused},
                     {"replies_bound", stats.replies_held},
                     {"requests_forwarded", stats.forwarded},
                     {"requests_relayed", stats.relayed},
                     {"requests_handed_over", stats.handed_over},
                     {"unknown_outcomes", stats.unknown_outcomes},
                     {"transactions", stats.transactions},
                     {"transaction_restarts", stats.transaction_restarts},
                     {"transactions_grouped", stats.transactions_grouped},
                     {"holds_abandoned", stats.holds_abandoned},
                     {"no_replicas", stats.no_replicas},
                     {"cluster_down", stats.cluster_down},
                     {"seats_taken", stats.placements_taken},
                     {"seats_given", stats.placements_given},
                     {"slots_dropped", stats.slots_dropped},
                     {"seats_claimed", stats.placements_claimed},
                     {"copied_bytes", stats.copied_bytes},
                     {"given_bytes", stats.given_bytes},
                     {"frames_sent", links.frames_sent},
                     {"frames_received", links.frames_received},
                     {"slow_links", links.slow_links},
                     {"transaction_holds", shard.held_slots()},
                     {"commit_records", shard.commit_records()},
                     {"commands_redirected", loop.runner().redirected()},
                     {"seats_waiting", shard.transfer_target().waiting()},
                     {"seats_under_way", shard.transfer_target().under_way()},
                     {"seats_to_give", shard.transfer_source().to_give()},
                     {"slots_to_drop", shard.transfer_source().leftovers()},
                     {"transfer_slices_per_second", shard.context().pace.slices_per_second()}};
}

std::string ClockText(const causality::SlotClock& clock) {
  // Like a causal context, but without the checksum: people read it, DPUT does not.
  const std::string text = causality::FormatContext("", clock.counters());
  return text.substr(0, text.rfind('~'));
}

void AddProgress(const NodeShared& shared, LoopFacts* facts) {
  const replication::TransferProgress::Facts& taking = shared.taking.facts();
  const replication::TransferProgress::Facts& giving = shared.giving.facts();
  facts->counters.insert(facts->counters.end(), {{"taking_seats_done", taking.placements_done},
                                                 {"taking_seats_left", taking.placements_left},
                                                 {"taking_bytes_done", taking.bytes_done},
                                                 {"taking_bytes_left", taking.bytes_left},
                                                 {"taking_seats_per_second", taking.placements_per_second},
                                                 {"taking_bytes_per_second", taking.bytes_per_second},
                                                 {"taking_seconds_left", taking.seconds_left},
                                                 {"giving_seats_done", giving.placements_done},
                                                 {"giving_seats_left", giving.placements_left},
                                                 {"giving_bytes_done", giving.bytes_done},
                                                 {"giving_bytes_left", giving.bytes_left},
                                                 {"giving_seats_per_second", giving.placements_per_second},
                                                 {"giving_bytes_per_second", giving.bytes_per_second},
                                                 {"giving_seconds_left", giving.seconds_left}});
}

}  // namespace

// A slot whose counts cannot be read gets new ones when it is repaired.
void FactBoard::LoadKeyCounts() {
  const size_t loops = loop_.shared().loops.size();
  types::VisitCounts(loop_.store().Scan(storage::Table::kCounts, "").get(),
                     [&](SlotId slot, auto db, const types::KeyCounts& counts) {
                       if (slot < kSlotCount && slot % loops == loop_.index()) census_.Set(slot, db, counts);
                     });
}

void FactBoard::Publish() {
  if (!loop_.shared().instruments->keeps_facts) return;
  if (are_links_stale_) MeasureLinks();
  UpdateShares();
  replication::Shard& shard = loop_.shard();
  const std::lock_guard lock(mutex_);
  activity_ = ActivitySinceReset();
  WriteCounters(loop_, &facts_);
  if (loop_.index() == 0) AddProgress(loop_.shared(), &facts_);
  facts_.hints.clear();
  for (const auto& [home, totals] : shard.hints().totals())
    facts_.hints.push_back({home, totals.count, totals.bytes});
  facts_.backlog_bytes = shard.slots().backlog_bytes();
  facts_.writes_stopped = shard.failed();
  facts_.writes_stopped_reason = shard.disk_error();
}

void FactBoard::Measure() {
  for (size_t i = 1; i < kParts; ++i) CountNextPart();
  MeasurePart();
}

void FactBoard::MeasurePart() {
  CountNextPart();
  MeasureLinks();
  Publish();
  const std::lock_guard lock(mutex_);
  facts_.slots_held = facts_.slots_in_service = facts_.rows = 0;
  for (const SlotCounts& part : parts_) {
    facts_.slots_held += part.held;
    facts_.slots_in_service += part.in_service;
    facts_.rows += part.rows;
  }
}

void FactBoard::CountNextPart() {
  replication::Shard& shard = loop_.shard();
  const size_t loops = loop_.shared().loops.size();
  SlotCounts counts;
  for (size_t i = loop_.index() + next_part_ * loops; i < kSlotCount; i += kParts * loops) {
    const auto slot = static_cast<SlotId>(i);
    const auto* replica = shard.slots().Find(slot);
    if (replica == nullptr || !shard.context().IsHome(slot)) continue;
    ++counts.held;
    if (!shard.catch_up().Merging(slot)) ++counts.in_service;
    counts.rows += replica->row_count();
  }
  parts_[next_part_] = counts;
  next_part_ = (next_part_ + 1) % kParts;
}

void FactBoard::MeasureLinks() {
  are_links_stale_ = false;
  const uint64_t now_us = loop_.loop().MonotonicUs();
  const uint64_t now_ms = loop_.loop().WallMs();
  std::vector<LinkFacts> links;
  for (const auto& link : loop_.links().Links())
    links.push_back(
        {link.peer, link.dialled, now_ms - (now_us - link.up_since_us) / 1000, link.queued_bytes});
  const std::lock_guard lock(mutex_);
  facts_.links.swap(links);
}

void FactBoard::UpdateShares() {
  const replication::ShardContext& context = loop_.shard().context();
  const bool has_new_view = std::exchange(are_shares_stale_, false);
  if (!has_new_view && ownership_version_ == context.placements.changes()) return;
  const uint64_t now_us = loop_.loop().MonotonicUs();
  if (!has_new_view && now_us < shares_updated_us_ + kSharesIntervalUs) return;
  ownership_version_ = context.placements.changes();
  shares_updated_us_ = now_us;
  std::bitset<kSlotCount> stored, coordinated;
  for (size_t i = loop_.index(); i < kSlotCount; i += loop_.shared().loops.size()) {
    const auto slot = static_cast<SlotId>(i);
    stored[slot] = context.IsHome(slot);
    coordinated[slot] = CoordinatorOf(loop_.access(), *context.view, slot) == context.self.node;
  }
  census_.SetShare(types::SlotShare::kStored, stored);
  census_.SetShare(types::SlotShare::kCoordinated, coordinated);
}

ActivityFacts FactBoard::ActivitySinceStart() const {
  const runtime::PeerTransportStats& links = loop_.links().stats();
  const replication::ShardStats& stats = loop_.shard().stats();
  return {loop_.executor().counts(), links.bytes_received, links.bytes_sent,
          stats.merges_done,         stats.reads_repaired, stats.evicted_keys};
}

ActivityFacts FactBoard::ActivitySinceReset() const {
  ActivityFacts facts = ActivitySinceStart();
  facts.peer_bytes_received -= at_reset_.peer_bytes_received;
  facts.peer_bytes_sent -= at_reset_.peer_bytes_sent;
  facts.merges -= at_reset_.merges;
  facts.repairs -= at_reset_.repairs;
  facts.evicted_keys -= at_reset_.evicted_keys;
  return facts;
}

void FactBoard::ResetActivity() {
  loop_.executor().ResetCounts();
  at_reset_ = ActivitySinceStart();
  Publish();
}

LoopFacts FactBoard::facts() const {
  const std::lock_guard lock(mutex_);
  return facts_;
}

ActivityFacts FactBoard::activity() const {
  const std::lock_guard lock(mutex_);
  return activity_;
}

SlotFacts GatherSlotFacts(NodeLoop* loop, SlotId slot) {
  SlotFacts facts;
  facts.slot = slot;
  facts.is_home = loop->shard().context().IsHome(slot);
  facts.in_service = facts.is_home && !loop->shard().catch_up().Merging(slot);
  const auto* replica = loop->shard().slots().Find(slot);
  if (replica == nullptr) return facts;
  facts.rows = replica->row_count();
  facts.digest = replica->digest();
  facts.clock = ClockText(replica->clock());
  facts.voided = replica->voided().size();
  facts.backlog = replica->backlog().size();
  return facts;
}

}  // namespace orrery::server
