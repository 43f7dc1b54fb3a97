#include "server/faces/cluster_map.h"
#include "server/health/client_address.h"
#include "server/health/stop_safety.h"
#include "server/http/metrics_page.h"

namespace orrery::server {
namespace {

struct DynamoFigure {
  std::string_view field;  ///< of INFO dynamo
  std::string_view name;
  std::string_view help;
};

constexpr DynamoFigure kDynamoFigures[] = {
    {"unknown_outcomes", "orrery_unknown_outcomes_total", "Writes whose outcome this node could not learn."},
    {"requests_forwarded", "orrery_requests_forwarded_total", "Requests sent to another coordinator."},
    {"events_made", "orrery_writes_coordinated_total", "Writes coordinated here."},
    {"events_applied", "orrery_writes_applied_total", "Writes applied here."},
    {"reads_repaired", "orrery_reads_repaired_total", "Reads that first had to fetch missing writes."},
    {"siblings_gained", "orrery_siblings_total",
     "Conflicting values that strings and hash fields gained here."},
    {"transactions", "orrery_transactions_total", "Transactions that locked slots."},
    {"transaction_restarts", "orrery_transaction_restarts_total", "Repeated attempts of transactions."},
    {"transaction_holds", "orrery_slots_locked", "Slots that transactions have locked."},
    {"hints_stored", "orrery_hints_stored_total", "Writes kept for an absent home."},
    {"hints_delivered", "orrery_hints_delivered_total", "Hints delivered."},
    {"hints_refused", "orrery_hints_refused_total", "Hints that came out of order or found no room."},
    {"merges_done", "orrery_merges_total", "Slots brought up to date by comparing rows with another home."},
    {"merge_rows", "orrery_merge_rows_total", "Rows received in merges."},
    {"merge_bytes", "orrery_merge_bytes_total", "Bytes received in merges."},
    {"slots_without_room", "orrery_slots_without_room", "Slots that need room on the disk to catch up."},
    {"digest_mismatches", "orrery_digest_mismatches_total",
     "Times that copies differed although they should not."},
    {"corrupt_slots", "orrery_slots_damaged_total", "Slots found damaged."},
    {"repaired_slots", "orrery_slots_repaired_total", "Damaged slots that are whole again."},
    {"seats_waiting", "orrery_placements_waiting", "Placements that this node has not begun to take."},
    {"seats_under_way", "orrery_placements_under_way", "Placements that this node is taking."},
    {"seats_to_give", "orrery_placements_to_give", "Placements that this node will give away."},
    {"seats_taken", "orrery_placements_taken_total", "Placements taken."},
    {"seats_given", "orrery_placements_given_total", "Placements given away."},
    {"copied_bytes", "orrery_transfer_received_bytes_total", "Bytes received for moving slots."},
    {"given_bytes", "orrery_transfer_sent_bytes_total", "Bytes sent for moving slots."},
    {"slow_links", "orrery_slow_links_total", "Links closed because the peer read too slowly."},
    {"bad_frames", "orrery_bad_frames_total", "Malformed messages from peers."},
    {"clock_refused", "orrery_clock_refusals_total", "Times that a peer's clock was too far ahead."},
};

void WriteServiceMetrics(const PageInput& input, Exposition* out) {
  const NodeHealth& health = input.health;
  const replication::ClusterView& view = *health.view;
  out->Single("orrery_ready", "1 if clients may be sent here.", WhyNotReady(health, input.now_us).empty());
  out->Begin("orrery_safe_to_stop", "1 if this node, or its zone, may stop now.");
  out->Sample({{"scope", "node"}}, FindStopObstacles(health, StopScope::kNode, input.now_us).empty());
  out->Sample({{"scope", "zone"}}, FindStopObstacles(health, StopScope::kZone, input.now_us).empty());
  out->Single("orrery_catching_up", "1 while this node catches up, or helps another to.",
              health.own.is_catching_up);
  out->Single("orrery_members", "Members of the cluster.", view.members.size());
  out->Single("orrery_members_alive", "Members that this node reaches, with itself.", view.alive.size());
  out->Single("orrery_foreign_nodes", "Nodes in reach that serve another cluster.",
              view.foreign_nodes.size());
  out->Single("orrery_out_of_room", "1 if a full disk makes this node answer OOM.", view.is_out_of_room);
}

// Two members have one address while a node takes the place of a dead one, so the id is a label, too.
void WritePeerMetrics(const NodeHealth& health, Exposition* out) {
  const auto write = [&](std::string_view name, std::string_view help, auto value_of) {
    out->Begin(name, help);
    for (const membership::Member* member : PresentMembers(*health.view)) {
      if (member->id == health.view->self) continue;
      const std::optional<double> value = value_of(member->id);
      if (value) out->Sample({{"peer", ClientAddress(*member)}, {"peer_id", member->id.ToHex()}}, *value);
    }
  };
  const auto seconds = [&](auto LinkTiming::* figure) {
    return [&health, figure](NodeId node) -> std::optional<double> {
      const auto peer = health.peers.find(node);
      if (peer == health.peers.end()) return std::nullopt;
      const std::optional<LinkTiming>& timing = peer->second.timing;
      return timing ? std::optional(SecondsOfUs((*timing).*figure)) : std::nullopt;
    };
  };
  write("orrery_peer_up", "1 if this node reaches the member.",
        [&](NodeId node) { return health.view->IsAlive(node) ? 1.0 : 0.0; });
  write("orrery_peer_round_trip_seconds", "The latest round trip to the member.",
        seconds(&LinkTiming::round_trip_us));
  write("orrery_peer_clock_offset_seconds", "How far the member's clock is ahead of this node's.",
        seconds(&LinkTiming::clock_offset_us));
}

void WriteHintMetrics(const PageInput& input, const LoopFacts& facts, Exposition* out) {
  const HintFacts all = facts.AllHints();
  out->Single("orrery_hints", "Writes kept here for absent homes.", all.events);
  out->Single("orrery_hint_bytes", "The size of the hints.", all.bytes);
  out->Single("orrery_hint_limit_bytes", "The setting hint-store-size.", input.config->hint_store_bytes);
  out->Single(
      "orrery_hints_waiting_seconds", "How long a home has had hints here without a break.",
      SecondsOfUs(input.now_us - std::min(input.now_us, input.health.hints_since_us.value_or(input.now_us))));
}

}  // namespace

void WriteClusterMetrics(const PageInput& input, const NodeTotals& totals, Exposition* out) {
  const LoopFacts& facts = totals.facts;
  WriteServiceMetrics(input, out);
  WritePeerMetrics(input.health, out);
  WriteHintMetrics(input, facts, out);
  out->Single("orrery_slots_held", "Slots in use that this node stores.", facts.slots_held);
  out->Single("orrery_slots_in_service", "Those that are not catching up.", facts.slots_in_service);
  out->Single("orrery_backlog_bytes", "Memory for writes from which other homes catch up.",
              facts.backlog_bytes);
  out->Single("orrery_peer_received_bytes_total", "Bytes read from peers.",
              totals.activity.peer_bytes_received);
  out->Single("orrery_peer_sent_bytes_total", "Bytes sent to peers.", totals.activity.peer_bytes_sent);
  for (const DynamoFigure& row : kDynamoFigures) out->Single(row.name, row.help, facts.counter(row.field));
}

}  // namespace orrery::server
