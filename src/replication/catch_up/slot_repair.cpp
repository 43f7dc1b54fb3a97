#include "replication/catch_up/slot_repair.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

// The pause after a round over the homes that has not repaired the slot. Doubled each time.
constexpr uint64_t kRoundUs = 500'000;
// If there are more images than this, only combinations of the first ones are tried.
constexpr size_t kChoicesMax = 8;
// Each slot may keep this much of the events that arrive, even if other repairs have used up kEarlyBytesMax.
constexpr size_t kEarlyBytesMin = size_t{8} << 20;
// The number of log lines about slots that are damaged at the same time.
constexpr uint64_t kLinesMax = 20;

// Whether we were the only home, and the second one may still lack some of our acknowledged events.
bool IsOnlyFullCopy(const ShardContext& context, SlotId slot) {
  for (uint8_t index = 0; index < context.placements.PlacementsEnd(slot); ++index) {
    const Placement placement = context.placements.PlacementAt(slot, index);
    const bool waits_for_us = !placement.in_service && placement.source == context.self.node;
    if (placement.owner != context.self.node && !waits_for_us) return false;
  }
  return !ORRERY_MUTATION("newcomer-replaces-the-only-copy");
}

}  // namespace

void SlotRepair::Log(SlotId slot, const std::string& text) const {
  if (context_.log) context_.log("slot " + std::to_string(slot) + " " + text);
}

// Logs only the first lines, because a damaged table file may have rows of all slots.
void SlotRepair::LogOfMany(SlotId slot, const std::string& text) {
  if (++lines_ <= kLinesMax) Log(slot, text);
  if (lines_ == kLinesMax && context_.log)
    context_.log("more slots are damaged; INFO counts them (corrupt_slots)");
}

bool SlotRepair::Begin(SlotId slot, const Status& damage) {
  if (Has(slot)) return false;
  if (context_.Homes(slot).size() < 2) return RebuildAlone(slot, damage);
  ++context_.stats.corrupt_slots;
  LogOfMany(slot, "is damaged: " + damage.message() +
                      "; it is being rebuilt from what can be read here and on the other homes");
  ORRERY_MARK("damaged slot is set aside");
  slots_[slot].kept_events = context_.slots->At(slot).backlog().All();
  context_.slots->SetAside(slot);
  context_.outbox->DropClaims(slot);
  return true;
}

// Rows that cannot be read are lost. If the clock cannot be read, it is derived from the rows. Half of an
// event then counts as the whole event, so that its dot is not used again.
bool SlotRepair::RebuildAlone(SlotId slot, const Status& damage) {
  const SlotReplica& replica = context_.slots->At(slot);
  if (!replica.is_loaded() || replica.has_loss() || replica.is_half_done()) {
    const Status rebuilt = context_.slots->Rebuild(slot);
    if (!rebuilt.ok()) Log(slot, "cannot be read: " + rebuilt.message());
  }
  if (!reported_.insert(slot).second) return false;
  ++context_.stats.corrupt_slots;
  Log(slot, "is damaged: " + damage.message() + "; no other node has a copy");
  return false;
}

std::vector<SlotId> SlotRepair::slots() const {
  std::vector<SlotId> slots;
  for (const auto& [slot, repair] : slots_) slots.push_back(slot);
  return slots;
}

std::optional<NodeId> SlotRepair::NextSource(SlotId slot) {
  Repair& repair = slots_.at(slot);
  if (context_.clock->MonotonicUs() < repair.next_round_us || working_.Contains(slot)) return std::nullopt;
  for (const NodeId home : context_.Homes(slot)) {
    if (home == context_.self.node || !context_.linked.contains(home)) continue;
    if (repair.asked.insert(home).second) return home;
  }
  return std::nullopt;
}

void SlotRepair::Fetched(SlotId slot, NodeId source, SlotImage image) {
  slots_.at(slot).images.insert_or_assign(source, std::move(image));
}

void SlotRepair::Keep(NodeId from, const EventMessage& message) {
  const auto found = slots_.find(message.event->slot);
  if (found == slots_.end() || ORRERY_MUTATION("hints-of-damaged-rows-ignored")) return;
  Repair& repair = found->second;
  const size_t bytes = BacklogRing::CostOf(message.event->bytes.size());
  if (repair.early_bytes + bytes > kEarlyBytesMin && early_bytes_ + bytes > kEarlyBytesMax) return;
  if (!repair.early_events.try_emplace(message.event->dot, EarlyEvent{from, message}).second) return;
  repair.early_bytes += bytes;
  early_bytes_ += bytes;
}

void SlotRepair::OnHints(NodeId from, SlotId slot) {
  const auto repair = slots_.find(slot);
  if (repair != slots_.end()) repair->second.hints_heard.insert(from);
}

// A row may be lost on all homes while a member still has its event as a hint.
void SlotRepair::AskForHints(SlotId slot, Repair* repair) {
  repair->hints_heard.clear();
  for (const auto& member : context_.view->members) {
    if (member.id != context_.self.node)
      context_.outbox->Send(member.id, ProbeMessage{slot, kProbeBit, true, {}});
  }
}

bool SlotRepair::HeardAll(SlotId slot, const Repair& repair) const {
  const auto& members = context_.view->members;
  return std::all_of(members.begin(), members.end(), [&](const auto& member) {
    const bool heard = context_.linked.contains(member.id) && repair.hints_heard.contains(member.id);
    return member.id == context_.self.node ||
           (heard && (!context_.IsHome(slot, member.id) || repair.images.contains(member.id)));
  });
}

// How many homes must be read to find every acknowledged event. Each event is on W of the homes.
size_t SlotRepair::SourcesNeeded(SlotId slot) const {
  const size_t homes = context_.Homes(slot).size();
  const size_t others = homes > 1 ? homes - 1 : 1;
  const size_t w = context_.W(slot);
  return homes >= w ? std::min(homes - w + 1, others) : 1;
}

bool SlotRepair::TryFinish(SlotId slot) {
  if (context_.clock->MonotonicUs() < slots_.at(slot).next_round_us || working_.Contains(slot)) return false;
  const Step step = TakeStep(
      slot, ORRERY_MUTATION("repairs-in-one-step") ? RowBudget() : context_.options.slices.WithoutSlices());
  if (step == Step::kGoesOn) working_.Insert(slot);
  return step == Step::kFinished;
}

bool SlotRepair::WorkOn(SlotId slot) {
  ORRERY_MARK("repair goes on after a break");
  const Step step = TakeStep(slot, context_.options.slices.OfASlice());
  if (step != Step::kGoesOn) working_.Erase(slot);
  return step == Step::kFinished;
}

// The joined rows are stored like those of a large merge. Until the last one, our own rows stay as they are.
SlotRepair::Step SlotRepair::TakeStep(SlotId slot, RowBudget budget) {
  Repair& repair = slots_.at(slot);
  if (!repair.join) {
    if (!ReadRemains(slot, &repair, budget)) return Step::kWaits;
    if (repair.remains && !repair.remains->done()) return Step::kGoesOn;
    if (!BeginJoin(slot, &repair)) {
      EndRound(slot, &repair);
      return Step::kWaits;
    }
  }
  const std::vector<KeyedUpdate> rows = repair.join->Next(budget);
  if (repair.join->done()) {
    Finish(slot, rows);
    return Step::kFinished;
  }
  if (!rows.empty()) context_.slots->StoreMergeSlice(slot, repair.slices++, rows);
  return Step::kGoesOn;
}

// Returns false if the disk fails.
bool SlotRepair::ReadRemains(SlotId slot, Repair* repair, RowBudget budget) {
  const SlotReplica& replica = context_.slots->At(slot);
  if (replica.aside() == nullptr || (repair->remains && repair->remains->done())) return true;
  if (!repair->remains) repair->remains.emplace(&replica);
  const Status status = repair->remains->ReadOn(budget);
  if (status.ok()) return true;
  Log(slot, "cannot be read: " + status.message());
  repair->remains.reset();
  return false;
}

// Homes that were out of reach or damaged may have more next time.
void SlotRepair::EndRound(SlotId slot, Repair* repair) {
  repair->asked.clear();
  AskForHints(slot, repair);
  repair->rounds = std::min(repair->rounds + 1, kRoundsMax);
  repair->next_round_us = context_.clock->MonotonicUs() + (kRoundUs << repair->rounds);
}

void SlotRepair::OnPeerUp(NodeId peer) {
  for (auto& [slot, repair] : slots_) {
    repair.asked.erase(peer);
    repair.hints_heard.erase(peer);
    repair.next_round_us = 0;
  }
}

bool SlotRepair::BeginJoin(SlotId slot, Repair* repair) {
  std::vector<SlotImage*> all;
  if (repair->remains) all.push_back(&repair->remains->image());
  for (auto& [home, image] : repair->images) all.push_back(&image);
  const Images images(all.begin(), all.end());
  std::vector<causality::Event> events = EventsThatMayHelp(*repair, images);
  const auto chosen = ChooseImages(slot, images, repair->remains.has_value(), events);
  if (!chosen) {
    if (!HeardAll(slot, *repair) || repair->rounds < kRoundsMax) return false;
    ORRERY_MARK("rows that no home can read are given up");
    Log(slot, "has rows that no home can read; they are lost");
  }
  std::vector<ImageJoin::Input> inputs;
  inputs.reserve(all.size());
  for (SlotImage* image : all)
    inputs.push_back({std::move(*image), chosen && std::ranges::find(*chosen, image) == chosen->end()});
  using enum ImageJoin::DoubtfulRows;
  repair->join.emplace(std::move(inputs), std::move(events), chosen ? kIgnored : kLastResort);
  return true;
}

// Images without holes are always chosen, so their events add nothing. The result is sorted by dot, which
// puts the events of each actor in order.
std::vector<causality::Event> SlotRepair::EventsThatMayHelp(const Repair& repair, const Images& images) {
  causality::SlotClock of_any, of_whole;
  for (size_t i = 0; i < images.size(); ++i) {
    of_any.Join(images[i]->clock);
    if (images[i]->holes.empty() && i < kChoicesMax) of_whole.Join(images[i]->clock);
  }
  std::map<causality::Dot, const causality::EncodedEvent*> by_dot;
  const auto consider = [&](const causality::EventPtr& event) {
    if (of_any.Covers(event->dot) && !of_whole.Covers(event->dot)) by_dot[event->dot] = event.get();
  };
  for (const auto& [dot, early] : repair.early_events) consider(early.message.event);
  for (const auto& event : repair.kept_events) consider(event);
  std::vector<causality::Event> events;
  events.reserve(by_dot.size());
  for (const auto& [dot, event] : by_dot) {
    if (!causality::DecodeEvent(event->bytes, &events.emplace_back())) events.pop_back();
  }
  return events;
}

// Chooses as many images as possible that fill each other's holes. Our own image may be left out if those of
// enough homes remain. What only we had is then forgotten, as if our disk were new. But our image is never
// used with rows missing.
std::optional<SlotRepair::Images> SlotRepair::ChooseImages(
    SlotId slot, const Images& images, bool with_own, const std::vector<causality::Event>& events) const {
  const size_t count = std::min(images.size(), kChoicesMax);
  const bool needs_own = with_own && IsOnlyFullCopy(context_, slot);
  std::vector<uint32_t> choices;
  for (uint32_t choice = 1; choice < (uint32_t{1} << count); ++choice) {
    const bool has_own = with_own && (choice & 1) != 0;
    if (has_own || (!needs_own && static_cast<size_t>(std::popcount(choice)) >= SourcesNeeded(slot)))
      choices.push_back(choice);
  }
  std::stable_sort(choices.begin(), choices.end(), [&](uint32_t a, uint32_t b) {
    const bool own_a = with_own && (a & 1) != 0;
    const bool own_b = with_own && (b & 1) != 0;
    return own_a != own_b ? own_a : std::popcount(a) > std::popcount(b);
  });
  for (const uint32_t choice : choices) {
    Images chosen;
    for (size_t i = 0; i < count; ++i) {
      if ((choice >> i & 1) != 0) chosen.push_back(images[i]);
    }
    if (FillEachOthersHoles(chosen, events)) return chosen;
  }
  return std::nullopt;
}

void SlotRepair::Finish(SlotId slot, const std::vector<KeyedUpdate>& last_rows) {
  const auto entry = slots_.extract(slot);
  const Repair& repair = entry.mapped();
  context_.slots->At(slot).Restore();
  Status status = context_.slots->Merge(slot, repair.join->joined(), last_rows, repair.slices);
  if (status.ok()) status = context_.slots->Replay(slot, repair.kept_events);
  early_bytes_ -= repair.early_bytes;
  if (status.ok()) {
    for (const auto& [dot, early] : repair.early_events) {
      const bool is_own_hint = early.from == context_.self.node;  // it is delivered in any case
      if (is_own_hint || ORRERY_MUTATION("repairs-keep-no-events")) continue;
      if (!context_.slots->At(slot).clock().Covers(dot)) still_lacked_.push_back(early);
    }
    ++context_.stats.repaired_slots;
    LogOfMany(slot, "is whole again");
  } else {
    Log(slot, "cannot be rebuilt: " + status.message());
  }
  if (slots_.empty() && std::exchange(lines_, 0) > kLinesMax && context_.log) {
    context_.log("all damaged slots are whole again");
  }
}

}  // namespace orrery::replication
