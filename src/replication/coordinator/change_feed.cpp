#include "replication/coordinator/change_feed.h"

#include <algorithm>
#include <utility>

#include "replication/coordinator/preference_list.h"

namespace orrery::replication {

// ---- keyspace notifications ----

storage::KeyEventClasses ChangeFeed::WantedKeyEvents() const {
  const storage::KeyEventSettings& settings = context_.options.key_events;
  const bool is_on = settings.by_key || settings.by_event;
  const bool may_be_heard = bus_.interests().has_keyspace_listeners() || !bus_.is_ready();
  return is_on && may_be_heard ? settings.classes : storage::KeyEventClasses{0};
}

bool ChangeFeed::ReportsExpiry(SlotId slot) const {
  return WantedKeyEvents() != 0 || IsWatched(slot);
}

void ChangeFeed::AfterCommit() {
  last_key_prefix_.clear();
  // A starting node keeps its events until it knows who listens.
  if (!bus_.is_ready()) return;
  std::string channel;
  const auto publish = [&](std::string_view space, uint8_t db, std::string_view name, std::string_view text) {
    channel.assign(space).append(std::to_string(db)).append("__:").append(name);
    bus_.PublishKeyEvent(channel, text);
  };
  for (const storage::KeyEvent& event : key_events_.TakeDue(bus_.has_spare_room())) {
    if (context_.options.key_events.by_key) publish("__keyspace@", event.db, event.key, event.name);
    if (context_.options.key_events.by_event) publish("__keyevent@", event.db, event.name, event.key);
  }
}

// ---- invalidations ----

void ChangeFeed::SetWriter(const messaging::Tracker* writer) {
  writer_ = writer;
  last_key_prefix_.clear();
}

// Every home sees a change, but only one should report it.
bool ChangeFeed::ServesPrefixes(SlotId slot) const {
  return invalidator_.has_prefixes() &&
         (writer_ != nullptr || CoordinatorInReach(context_, slot) == context_.self.node);
}

void ChangeFeed::Invalidate(SlotId slot, std::string_view row_key) {
  if (!IsWatched(slot) || row_key == storage::kCommitRecordsRow) return;
  const auto parsed = storage::ParseRowKey(row_key);
  if (!parsed) return;
  const messaging::Tracker writer = writer_ != nullptr ? *writer_ : messaging::Tracker();
  invalidator_.InvalidateReaders(slot, parsed->key, writer);
  const std::string_view key_prefix = row_key.substr(0, storage::KeyPrefixSize(row_key));
  if (key_prefix == last_key_prefix_ || !ServesPrefixes(slot)) return;
  last_key_prefix_ = key_prefix;
  invalidator_.InvalidatePrefixes(parsed->key, writer);
}

// OnKeyWillChange has reported the keys of an unfinished event.
bool ChangeFeed::IsReported(SlotId slot) const {
  return context_.slots->IsUnfinished(slot) && context_.slots->At(slot).has_unfinished_event();
}

void ChangeFeed::OnRowChange(const storage::ObservedChange& change) {
  if (!IsReported(change.slot)) Invalidate(change.slot, change.row_key);
}

void ChangeFeed::OnElementsRemoved(SlotId slot, std::string_view key_prefix) {
  if (!IsReported(slot)) OnKeyWillChange(slot, key_prefix);
}

void ChangeFeed::OnKeyWillChange(SlotId slot, std::string_view key_prefix) {
  if (IsWatched(slot)) Invalidate(slot, std::string(key_prefix) + static_cast<char>(storage::RowTag::kHead));
}

void ChangeFeed::OnFlush(SlotId slot) {
  if (!IsWatched(slot)) return;
  bus_.DropAllCaches();
  invalidator_.InvalidateSlot(slot);
}

void ChangeFeed::OnReachChanged() {
  const ClusterView& view = *context_.view;
  messaging::Peers peers;
  peers.are_all = view.is_compared && !view.awaits_meeting;
  for (const auto& member : view.members) {
    if (member.id != view.self && context_.InReach(member.id)) peers.in_reach.insert(member.id);
  }
  for (const auto& member : view.members) {
    if (context_.InReach(member.id)) continue;
    peers.are_all = false;
    const auto witnesses = view.found_down.find(member.id);
    if (witnesses == view.found_down.end() || !std::ranges::includes(witnesses->second, peers.in_reach))
      peers.are_disputed = true;
  }
  bus_.SetPeers(std::move(peers));
}

}  // namespace orrery::replication
