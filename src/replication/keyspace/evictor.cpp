#include "replication/keyspace/evictor.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <tuple>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/base/numbers.h"
#include "orrery/base/reply_line.h"
#include "orrery/replication/internal_request.h"
#include "replication/context/heavy_share.h"
#include "replication/keyspace/removal_rule.h"

namespace orrery::replication {
namespace {

constexpr size_t kVictimsPerTurnMax = 1024;
constexpr size_t kSamplesPerTurnMax = 8192;
constexpr size_t kEvictionsInFlightMax = 2048;
// Keys that lie together are cheap to read, and their victims share an event.
constexpr uint64_t kSamplesPerVisit = 32;
constexpr size_t kPoolSize = 16;
constexpr uint64_t kSurveyLifeUs = 100'000;
constexpr uint64_t kKeysPerVictimOfASurvey = 8;
constexpr int kTicksPerStandingPeriod = 2;

// The reply is the number of victims that have stayed.
std::optional<int64_t> VictimsSpared(const Response& response) {
  const std::string_view reply = response.reply;
  if (response.outcome != Outcome::kReply || !reply.starts_with(':')) return std::nullopt;
  return ParseInteger(ReplyLine(reply));
}

// Small elements take longer to erase than their bytes show.
uint64_t CostOf(const Victim& victim) {
  if (ORRERY_MUTATION("victims-weighed-by-bytes")) return victim.bytes;
  return std::max(victim.bytes, victim.elements * EventWork::kBytesPerStep);
}

}  // namespace

Evictor::Evictor(ShardContext* context, const Parts& parts)
    : context_(*context), parts_(parts), meter_(context, parts.fill != nullptr ? parts.fill : &lone_fill_) {}

// ---- what the homes ask for ----

double Evictor::Home::KeyBytes() const {
  return static_cast<double>(fill.bytes) / static_cast<double>(std::max<uint64_t>(fill.keys, 1));
}

void Evictor::Home::Pay(double bytes) {
  debt -= bytes;
  growth_debt -= bytes;
  if (ORRERY_MUTATION("each-small-write-evicts-a-key")) growth_debt = std::max(growth_debt, 0.0);
}

void Evictor::Configure() {
  EvictionSettings wanted = context_.options.eviction;
  if (parts_.victims == nullptr || !context_.view->Supports(kEvictionLevel)) wanted.policy = {};
  const EvictionSettings before = std::exchange(settings_, wanted);
  if (parts_.victims != nullptr) parts_.victims->Configure(settings_);
  if (before.policy != settings_.policy) {
    pool_.clear();
    survey_until_us_ = 0;
  }
  if (!before.policy.evicts()) own_slots_checked_ms_ = context_.clock->WallMs();
  meter_.Configure(settings_);
  if (is_on()) return Measure();
  own_slots_.reset();
  are_own_slots_stale_ = true;
  homes_.erase(context_.self.node);
  UpdateVerdicts();
}

void Evictor::OnViewChanged() {
  are_own_slots_stale_ = true;
  Configure();
}

void Evictor::OnReachChanged() {
  meter_.NoteBehind();
  // A peer that comes back may be a new incarnation, whose figures start at zero.
  std::erase_if(homes_, [this](const auto& home) { return !context_.InReach(home.first); });
  OnViewChanged();
}

void Evictor::OnFill(NodeId from, const FillMessage& fill) {
  if (from == context_.self.node || !context_.InReach(from)) return;
  const auto known = homes_.find(from);
  // Each loop of the sender has its own link, so reports can overtake each other.
  if (known != homes_.end() && fill.number < known->second.fill.number) return;
  Learn(from, fill);
  UpdateVerdicts();
}

void Evictor::AfterCommit() {
  if (!is_on()) return;
  if (awaited_slot_ && MayEvictIn(*awaited_slot_)) {
    awaited_slot_.reset();
    is_resting_ = false;
  }
  Measure();
}

void Evictor::Measure() {
  meter_.AfterCommit(parts_.victims->CountKeys());
  Learn(context_.self.node, meter_.Measure());
  UpdateVerdicts();
}

void Evictor::Learn(NodeId node, const FillMessage& fill) {
  const auto [entry, is_new] = homes_.try_emplace(node);
  if (is_new) survey_until_us_ = 0;
  Home& home = entry->second;
  // Under another limit, the home may have grown for long without a report.
  const bool is_comparable =
      !is_new && (fill.limit == home.fill.limit || ORRERY_MUTATION("growth-under-an-old-limit-is-owed"));
  const uint64_t growth = is_comparable ? fill.grown - std::min(fill.grown, home.fill.grown) : 0;
  home.fill = fill;
  home.has_reported = true;
  home.growth += growth;
  home.least_excess = std::min(home.least_excess, fill.excess());
  TakeOnGrowth(growth, &home);
}

void Evictor::TakeOnGrowth(uint64_t growth, Home* home) {
  const uint64_t excess = home->fill.excess();
  const uint64_t above_limit =
      ORRERY_MUTATION("growth-below-the-limit-is-owed") ? growth : std::min(growth, excess);
  if (above_limit > 0 && is_on()) SurveyIfStale();
  // If the home stays well above its limit, some other coordinator does not do its part.
  const uint64_t lasting_excess =
      ORRERY_MUTATION("one-large-write-is-urgent") ? excess : std::min(excess, home->least_excess_before);
  const double urgency = lasting_excess > home->fill.limit / 32 ? 2 : 1;
  const double new_debt = urgency * home->share * static_cast<double>(above_limit);
  const double debt_max = excess == 0 ? 0 : std::max(static_cast<double>(excess), home->KeyBytes());
  home->debt = std::min(home->debt + new_debt, debt_max);
  home->growth_debt = std::min(home->growth_debt + new_debt, std::max(home->debt, 0.0));
  // What has fitted only uses up what we have freed ahead.
  if (home->debt < 0)
    home->debt = std::min(home->debt + home->share * static_cast<double>(growth - above_limit), 0.0);
}

// Growth does not explain all excess: the limit may have been lowered.
void Evictor::TakeOnStandingExcess(bool will_fall, Home* home) {
  const uint64_t excess = std::exchange(home->least_excess, home->fill.excess());
  // Urgent debts alone make it fall, but only as fast as the writers write.
  const uint64_t urgent_max = 2 * std::exchange(home->growth, 0);
  const bool has_fallen = excess + urgent_max < std::exchange(home->least_excess_before, excess);
  // A home with an excess reports in each tick, unless it is frozen or cut off.
  const bool is_known = std::exchange(home->has_reported, false) || ORRERY_MUTATION("old-reports-paid-again");
  if (excess == 0 || !is_known) return;
  // Slower loops may still be paying their parts. We would pay these, too.
  if ((has_fallen || will_fall) && !ORRERY_MUTATION("quick-loops-evict-for-slow-ones")) return;
  SurveyIfStale();
  double part = home->share * static_cast<double>(excess);
  // Of the last bytes, each loop's part is less than a key. Chance decides who evicts one.
  if (part < home->KeyBytes() && context_.random->Unit() < home->share) part = home->KeyBytes();
  home->debt = std::max(home->debt, part - static_cast<double>(home->bytes_in_flight));
  if (home->IsOwed()) has_taken_on_excess_ = true;
}

void Evictor::UpdateVerdicts() {
  bool may_pay = false;
  is_out_of_room_ = context_.view->is_out_of_room;
  for (const auto& [node, home] : homes_) {
    may_pay = may_pay || MayPay(home);
    is_out_of_room_ = is_out_of_room_ || home.fill.is_stuck;
  }
  // A starting node may not know the settings yet, nor that its cluster must not evict.
  has_work_ = may_pay && is_on() && !is_resting_ && evicting_.size() < kEvictionsInFlightMax &&
              context_.view->is_compared;
}

// After a limit was lowered, all the excess at once would hold up the clients. Evictions of earlier ticks do
// not count, because they may be stuck.
double Evictor::RoomInFlight() const {
  if (ORRERY_MUTATION("all-excess-evicted-at-once")) return HUGE_VAL;
  const uint64_t room = context_.options.slices.slice * EventWork::kBytesPerStep;
  return static_cast<double>(room - std::min(room, cost_in_flight_));
}

// What growth has asked for needs no room, because evictions must keep up with the writers.
bool Evictor::MayPay(const Home& home) const {
  return home.IsOwed() && (home.growth_debt > 0 || RoomInFlight() > 0);
}

void Evictor::Tick() {
  if (!is_on()) return;
  if (parts_.catch_up->is_advancing() || !context_.view->is_compared) meter_.NoteBehind();
  meter_.Tick();
  FindOwnSlots();
  is_resting_ = false;
  cost_in_flight_ = 0;
  for (auto& [node, home] : homes_) home.growth_debt = std::max(home.growth_debt, 0.0);
  if (++ticks_ % kTicksPerStandingPeriod == 0) {
    // On a slow link, a home's report does not show our latest evictions yet.
    const bool will_fall =
        std::exchange(has_taken_on_excess_, false) && !ORRERY_MUTATION("late-reports-paid-twice");
    for (auto& [node, home] : homes_) TakeOnStandingExcess(will_fall, &home);
  }
  UpdateVerdicts();
}

// ---- where we can evict ----

// A slot has become ours since the last check. With a later time, its unread keys would seem more recent than
// those that clients have read meanwhile.
void Evictor::FindOwnSlots() {
  const uint64_t now_ms = context_.clock->WallMs();
  uint64_t since_ms = std::exchange(own_slots_checked_ms_, now_ms);
  if (ORRERY_MUTATION("slots-taken-over-when-noticed")) since_ms = now_ms;
  const uint64_t changes = context_.placements.changes();
  const bool have_placements_changed = std::exchange(placement_changes_, changes) != changes;
  if (!std::exchange(are_own_slots_stale_, false) && !have_placements_changed) return;
  for (size_t i = context_.options.loop_index; i < kSlotCount; i += context_.options.loop_count) {
    const auto slot = static_cast<SlotId>(i);
    const bool is_ours = context_.InService(slot) && CoordinatorInReach(context_, slot) == context_.self.node;
    if (is_ours != own_slots_[slot]) parts_.victims->SetCoordinated(slot, is_ours, since_ms);
    own_slots_[slot] = is_ours;
  }
}

// Weighs the slots so that each key is sampled about equally often.
void Evictor::SurveyIfStale() {
  const uint64_t now_us = context_.clock->MonotonicUs();
  if (now_us < survey_until_us_ && !are_own_slots_stale_) return;
  survey_until_us_ = now_us + kSurveyLifeUs;
  surveyed_keys_ = evicted_since_survey_ = 0;
  FindOwnSlots();
  for (auto& [node, home] : homes_) {
    home.slots.clear();
    home.share = 0;
  }
  for (size_t i = context_.options.loop_index; i < kSlotCount; i += context_.options.loop_count) {
    const auto slot = static_cast<SlotId>(i);
    const uint64_t keys = own_slots_[slot] ? parts_.victims->EvictableIn(slot) : 0;
    if (keys == 0) continue;
    surveyed_keys_ += keys;
    ForHomes(context_.Homes(slot), [&](Home* home) {
      const uint64_t before = home->slots.empty() ? 0 : home->slots.back().weights;
      home->slots.push_back({slot, before + (keys + kSamplesPerVisit - 1) / kSamplesPerVisit});
      home->share +=
          static_cast<double>(keys) / static_cast<double>(std::max(home->fill.evictable_keys, keys));
    });
  }
  for (auto& [node, home] : homes_) home.share = std::min(home.share, 1.0);
}

template <typename Change>
void Evictor::ForHomes(std::span<const NodeId> nodes, const Change& change) {
  for (const NodeId node : nodes) {
    if (const auto home = homes_.find(node); home != homes_.end()) change(&home->second);
  }
}

// Its victims would be sampled again. But a busy slot cannot wait for the response: that comes only after the
// other homes have applied all earlier writes.
bool Evictor::HasUnappliedEviction(SlotId slot) const {
  const auto [first, end] = evicting_.equal_range(slot);
  return first != end && (!std::prev(end)->second->wrote() || ORRERY_MUTATION("one-eviction-per-round-trip"));
}

bool Evictor::MayEvictIn(SlotId slot) const {
  if (!own_slots_[slot] || HasUnappliedEviction(slot) || context_.IsOccupied(slot)) return false;
  if (!context_.MayCoordinate(slot) || !parts_.coordinator->TakesEvents(slot)) return false;
  if (MayChangeCoordinator(context_, slot)) return false;
  if (ORRERY_MUTATION("evicted-despite-another-quorum")) return true;
  const bool must_see_all = settings_.policy.is_volatile || ORRERY_MUTATION("eviction-waits-for-all-homes");
  return !must_see_all || MayRemoveByExpiry(context_, slot);
}

storage::Transaction Evictor::Look(SlotId slot) const {
  const SlotReplica& replica = context_.slots->At(slot);
  storage::Transaction::Context look;
  look.slot = slot;
  look.clock = &replica.clock();
  look.now_ms = context_.clock->WallMs();
  look.slot_has_collections = replica.collection_rows() > 0;
  look.observer = context_.observer;
  look.expects_changes = false;
  return {*context_.store, look};
}

// ---- evicting ----

void Evictor::PayDebts() {
  SurveyIfStale();
  const auto most_owed = std::ranges::max_element(
      homes_, {}, [this](const auto& home) { return MayPay(home.second) ? home.second.debt : 0; });
  const bool is_for_growth = most_owed->second.growth_debt > 0;
  std::vector<Victim> victims = Choose(most_owed->first, &most_owed->second);
  if (victims.empty() && evicting_.empty()) {
    // If few keys may go, all of them may be newer than the survey.
    survey_until_us_ = 0;
    SurveyIfStale();
    victims = Choose(most_owed->first, &most_owed->second);
    // A debt that we cannot pay would keep us from the other homes.
    if (victims.empty()) most_owed->second.Pay(most_owed->second.debt);
  }
  is_resting_ = victims.empty();
  // New keys of a small cache are in slots that the survey lacks. Soon only the hot keys would be left to
  // choose.
  evicted_since_survey_ += victims.size();
  if (evicted_since_survey_ > surveyed_keys_ / kKeysPerVictimOfASurvey &&
      !ORRERY_MUTATION("surveys-outlive-their-keys"))
    survey_until_us_ = 0;
  std::ranges::stable_sort(victims, {}, &Victim::slot);
  for (auto first = victims.begin(); first != victims.end();) {
    const auto end =
        std::find_if(first, victims.end(), [&](const Victim& v) { return v.slot != first->slot; });
    Evict({std::exchange(first, end), end}, is_for_growth);
  }
  UpdateVerdicts();
}

void Evictor::Sample(const Home& home, size_t count) {
  constexpr size_t kSpareVisits = 16;
  if (home.slots.empty()) return;
  std::vector<Victim> samples;  // apart from the pool, so that the source can tell which visits are in a row
  // A visit may find nothing. But few slots need no more than a few visits each.
  size_t visits = std::min<uint64_t>(count, 2 * home.slots.back().weights) + kSpareVisits;
  for (; visits > 0 && samples.size() < count; --visits) {
    const uint64_t drawn = context_.random->Below(home.slots.back().weights);
    const SlotId slot = std::ranges::upper_bound(home.slots, drawn, {}, &WeightedSlot::weights)->slot;
    if (parts_.victims->EvictableIn(slot) == 0 || !MayEvictIn(slot)) continue;
    storage::Transaction transaction = Look(slot);
    parts_.victims->Sample(&transaction, std::min<size_t>(count - samples.size(), kSamplesPerVisit),
                           &samples);
  }
  std::ranges::move(samples, std::back_inserter(pool_));
}

// As in Redis, the victims are the best of some samples each, and of those left from earlier rounds.
std::vector<Victim> Evictor::Choose(NodeId node, Home* home) {
  std::erase_if(pool_,
                [&](const Victim& v) { return !context_.IsHome(v.slot, node) || !MayEvictIn(v.slot); });
  const size_t samples = settings_.policy.order == EvictionPolicy::Order::kRandom
                             ? 1
                             : std::min<size_t>(settings_.samples, kSamplesPerTurnMax);
  const auto count_max = static_cast<double>(std::min(kVictimsPerTurnMax, kSamplesPerTurnMax / samples));
  const double bytes = std::min(home->debt, std::max(home->growth_debt, 0.0) + RoomInFlight());
  const auto count = static_cast<size_t>(std::clamp(std::round(bytes / home->KeyBytes()), 1.0, count_max));
  Sample(*home, count * samples);
  const auto rank = [](const Victim& v) { return std::tie(v.worth, v.slot, v.key_prefix); };
  std::ranges::sort(pool_, {}, rank);
  pool_.erase(std::ranges::unique(pool_, {}, rank).begin(), pool_.end());

  std::vector<Victim> victims;
  while (victims.size() < std::min(count, pool_.size()) && MayPay(*home)) {
    Victim& victim = victims.emplace_back(std::move(pool_[victims.size()]));
    storage::Transaction transaction = Look(victim.slot);
    parts_.victims->Weigh(&transaction, &victim);
    const auto freed = static_cast<double>(victim.bytes);
    victim.cost = freed <= home->growth_debt ? 0 : CostOf(victim);
    cost_in_flight_ += victim.cost;
    ForHomes(context_.Homes(victim.slot), [&](Home* each) { each->Pay(freed); });
  }
  pool_.erase(pool_.begin(), pool_.begin() + static_cast<ptrdiff_t>(victims.size()));
  pool_.resize(std::min(pool_.size(), kPoolSize));
  return victims;
}

// REQUIRES: the victims are of one slot.
void Evictor::Evict(std::span<const Victim> victims, bool is_for_growth) {
  const SlotId slot = victims.front().slot;
  Request request;
  request.slot = slot;
  BeginInternalRequest(InternalRequest::kEvict, &request);
  uint64_t bytes = 0, cost = 0;
  for (const Victim& victim : victims) {
    request.args.Append(parts_.victims->ArgumentFor(victim));
    bytes += victim.bytes;
    cost += victim.cost;
  }
  // Other policies need no read: a write that the eviction has not seen survives it.
  if (settings_.policy.is_volatile && !ORRERY_MUTATION("volatile-keys-evicted-without-a-read"))
    ReadFromAll(context_, &request);
  // Clients may write with a lower quorum than the usual one.
  if (const size_t copies = ChooseParticipants(context_, slot, {}).count(); copies < context_.W(slot))
    request.write_quorum = static_cast<uint8_t>(copies);
  const auto entry = evicting_.emplace(slot, nullptr);
  awaited_slot_ = slot;
  ForHomes(context_.Homes(slot), [&](Home* home) { home->bytes_in_flight += bytes; });
  auto on_response = [this, entry, slot, bytes, cost, count = victims.size(),
                      tick = ticks_](const Response& response) {
    evicting_.erase(entry);
    if (tick == ticks_) cost_in_flight_ -= cost;
    const std::optional<int64_t> spared = VictimsSpared(response);
    const double not_freed =
        static_cast<double>(bytes) * static_cast<double>(spared.value_or(0)) / static_cast<double>(count);
    ForHomes(context_.Homes(slot), [&](Home* home) {
      // The slot may have other homes by now.
      home->bytes_in_flight -= std::min(home->bytes_in_flight, bytes);
      home->debt += not_freed;
    });
    if (evicting_.empty()) {
      for (auto& [node, home] : homes_) home.bytes_in_flight = 0;
    }
    if (spared) context_.stats.evicted_keys += count - static_cast<size_t>(*spared);
    is_resting_ = !spared;
    if (is_resting_) awaited_slot_.reset();
    UpdateVerdicts();
  };
  PendingPtr pending = MakePending(std::move(request), std::move(on_response));
  if (is_for_growth) pending->frees_bytes = static_cast<uint32_t>(std::min<uint64_t>(bytes, UINT32_MAX));
  entry->second = pending.get();
  parts_.coordinator->Submit(std::move(pending));
}

}  // namespace orrery::replication
