// What damaged disks may lose, and what they may not.

#include <algorithm>
#include <utility>

#include "orrery/storage/row_key.h"
#include "replication/replica/remains_reader.h"
#include "simulation/checkers.h"
#include "simulation/describe.h"

namespace orrery::simulation {

using causality::Dot;
using replication::SlotImage;
using replication::SlotReplica;

// A false alarm takes a healthy slot out of service.
void Checkers::CheckAlarms(Port port) {
  const auto& stats = cluster_.node(port.node).loop(port.loop).shard().stats();
  if (stats.corrupt_slots > 0 && !cluster_.node(port.node).disk().was_damaged())
    Fail("alarm", NodeName(port.node) + " has found damage on a healthy disk");
  if (stats.merges_refuted == 0) return;
  for (size_t node = 0; node < cluster_.size(); ++node) {
    if (cluster_.node(node).disk().was_damaged()) return;
  }
  Fail("alarm",
       NodeName(port.node) + " has compared rows that do not add up, although all disks are healthy");
}

// A damaged slot may be rebuilt without the events that only this replica had. That loses a copy, like a
// power failure, and the node is then responsible only for what remains. The product does not limit how much
// an unreadable disk loses, but the checkers verify that nothing else is lost.
void Checkers::NoteDamage(size_t node, SlotId slot, const SlotReplica& replica) {
  auto& aside = books_[node].aside;
  if (!replica.is_aside()) {
    if (aside.erase(slot) > 0)
      copies_.RestartedWithClock(node, slot, history_.Applied(slot, replica.clock()));
    return;
  }
  if (aside.contains(slot)) return;
  SlotImage& remains = aside[slot];
  if (replica.aside() == nullptr) return;
  // The damage may have shown just after the commit of this turn's events.
  copies_.HasClock(node, slot, history_.Applied(slot, replica.aside()->clock));
  replication::RemainsReader reader(&replica);
  if (reader.ReadOn({}).ok()) remains = std::move(reader.image());
}

// Whether the event's effect on the row can still be recovered from any disk: from a hint, or from a replica
// that covers the event and can read the row (including the remains of the damaged replica).
bool Checkers::IsReadableAnywhere(size_t node, SlotId slot, const std::string& row_key, const Dot& dot) {
  for (size_t i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.node(i).up()) continue;
    if (HintsOf(i).contains({slot, dot})) return true;
    const auto aside = books_[i].aside.find(slot);
    if (aside != books_[i].aside.end()) {
      const SlotImage& remains = aside->second;
      if (history_.Applied(slot, remains.clock).Covers(dot) && !remains.HasHoleAt(row_key)) return true;
      continue;
    }
    const SlotReplica* replica = cluster_.node(i).ShardOf(slot).slots().Find(slot);
    if (i == node || replica == nullptr || !history_.Applied(slot, replica->clock()).Covers(dot)) continue;
    const auto row =
        cluster_.node(i).StoreOf(slot).Get(storage::Table::kRows, storage::WithSlot(slot, row_key));
    if (row.ok()) return true;
  }
  return false;
}

// Whether a slot that was just repaired lacks only changes that could not be recovered from any disk.
bool Checkers::IsDestroyed(size_t node, SlotId slot, const SlotReplica& replica, const Expected& expected) {
  if (replica.is_aside() || !books_[node].aside.contains(slot)) return false;
  std::map<std::string, std::string> rows;
  auto cursor = cluster_.node(node).StoreOf(slot).Scan(storage::Table::kRows, storage::SlotPrefix(slot));
  for (; cursor->Valid(); cursor->Next()) rows.emplace(cursor->key().substr(2), cursor->value());
  if (!cursor->status().ok()) return false;
  std::set<std::string> row_keys;
  for (const auto& [row_key, bytes] : rows) row_keys.insert(row_key);
  for (const auto& [row_key, row] : expected.rows) row_keys.insert(row_key);
  return std::all_of(row_keys.begin(), row_keys.end(), [&](const std::string& row_key) {
    const auto found = rows.find(row_key);
    const std::string bytes = found == rows.end() ? std::string() : found->second;
    const auto is = [&](const causality::Row& row) {
      return row.empty() ? bytes.empty() : bytes == causality::EncodeRow(row);
    };
    const auto wanted = expected.rows.find(row_key);
    if (is(wanted == expected.rows.end() ? causality::Row() : wanted->second)) return true;
    return is(history_.RowAt(slot, replica.clock(), row_key,
                             [&](const Dot& dot) { return !IsReadableAnywhere(node, slot, row_key, dot); }));
  });
}

}  // namespace orrery::simulation
