#include "commands/across_slots/scan_operation.h"
#include "commands/across_slots/malformed.h"

#include <algorithm>
#include <bitset>

namespace orrery::commands {

void ScanOperation::Start(ScanPosition position, ScanQuery query, std::optional<SlotId> only_slot) {
  only_slot_ = only_slot ? only_slot : SlotOfPattern(query.pattern);
  start_ = position_ = position;
  query_ = std::move(query);
  first_round_ = SlotsOfFirstRound();
  survey_query_ = VisibleSurveyOf(session(), environment().cluster);
  if (only_slot_) survey_query_.skipped |= std::bitset<kSlotCount>().set().reset(*only_slot_);
  // Even if no slot is left to ask, the reply must come after Start has returned.
  if ((session().own_slots_only || only_slot_) && SlotsOfRound().empty())
    return environment().cluster.Post([self = shared_from_this(), this] { NextRound(); });
  NextRound();
}

bool ScanOperation::EnoughDone() const {
  if (position_.slot >= kSlotCount) return true;
  return (examined_ >= query_.count || visited_ >= kVisitedMax) && CursorAdvanced();
}

/// Older nodes may end a page between keys that share a cursor. The next call would repeat some of them, so
/// this call continues until the cursor has advanced.
bool ScanOperation::CursorAdvanced() const {
  return position_.slot != start_.slot || CutOrder(position_.order) > start_.order;
}

void ScanOperation::NextRound() {
  if (EnoughDone()) return FinishScan();
  if (visited_ >= kVisitedBeforeSurvey && !survey_ && SlotsExpected() > kWorthASurvey) {
    environment().cluster.SurveyKeys(survey_query_,
                                     [self = shared_from_this(), this](const KeySurvey& survey) {
                                       survey_ = survey;
                                       NextRound();
                                     });
    return;
  }
  round_ = SlotsOfRound();
  if (round_.empty()) {
    position_ = {kSlotCount, 0};
    return FinishScan();
  }
  missing_ = round_.size();
  replies_.assign(round_.size(), {});
  for (size_t i = 0; i < round_.size(); ++i) AskSlot(i);
}

// Estimates how many more slots it takes to reach COUNT, from the slots seen so far.
size_t ScanOperation::SlotsExpected() const {
  const uint64_t left = query_.count - examined_;
  return examined_ == 0 ? kSlotCount : static_cast<size_t>((left * visited_ + examined_ - 1) / examined_);
}

// A few slots too many cost less than a second round.
size_t ScanOperation::SlotsOfFirstRound() {
  constexpr double kMargin = 1.5;
  const double slots = kMargin * static_cast<double>(query_.count) / environment().scanned_keys_per_slot;
  return 1 + static_cast<size_t>(std::min<double>(slots, kFirstRoundMax - 1));
}

/// Picks the slots for the next round.
std::vector<SlotId> ScanOperation::SlotsOfRound() const {
  size_t wanted = first_round_;
  if (position_.order > 0) {
    wanted = 1;  // the rest of a large slot, which may well be enough
  } else if (visited_ > 0) {
    wanted = examined_ == 0 ? 2 * visited_ : SlotsExpected();
  }
  wanted = std::clamp<size_t>(wanted, 1, share_.requests_max());
  std::vector<SlotId> slots;
  uint64_t certain = examined_;  // keys
  for (uint32_t slot = position_.slot; slot < kSlotCount && slots.size() < wanted; ++slot) {
    if (survey_query_.skipped[slot]) continue;
    // A cursor inside a slot means that the slot had keys.
    const bool inside = slot == position_.slot && position_.order > 0;
    if (!inside && survey_ && !survey_->may_have_keys[slot]) continue;
    slots.push_back(static_cast<SlotId>(slot));
    if (survey_ && survey_->counted[slot] && ++certain >= query_.count) break;
  }
  return slots;
}

void ScanOperation::AskSlot(size_t index) {
  replication::Request request = NewRequest(round_[index]);
  ScanQuery query = query_;
  query.order = round_[index] == position_.slot ? position_.order : 0;
  BuildScan(query, &request);
  Submit(std::move(request),
         [this, index](replication::Response response) { OnPage(index, TakeReply(std::move(response))); });
}

void ScanOperation::OnPage(size_t index, std::string reply) {
  replies_[index] = std::move(reply);
  if (--missing_ == 0) OnRoundDone();
}

void ScanOperation::OnRoundDone() {
  for (size_t i = 0; i < round_.size(); ++i) {
    if (!TakePage(replies_[i], round_[i])) return;
    // If this slot has more pages, or we have far too many keys, the later slots are asked again later.
    if (position_.order > 0 || examined_ / 2 >= query_.count) break;
  }
  NextRound();
}

bool ScanOperation::TakePage(const std::string& reply, SlotId slot) {
  const auto page = ParseScanReply(reply);
  if (!page) {
    Finish(IsError(reply) ? reply : std::string(kMalformedPage));
    return false;
  }
  keys_.append(page->keys);
  key_count_ += page->count;
  examined_ += page->examined;
  ++visited_;
  position_ =
      page->next_order > 0 ? ScanPosition{slot, page->next_order} : ScanPosition{slot + uint32_t{1}, 0};
  if (only_slot_ && page->next_order == 0) position_.slot = kSlotCount;
  return true;
}

void ScanOperation::FinishScan() {
  if (examined_ > 0)
    environment().scanned_keys_per_slot = static_cast<double>(examined_) / static_cast<double>(visited_);
  std::string reply;
  resp::ReplyWriter writer(&reply, protocol());
  writer.Array(2);
  writer.BulkString(std::to_string(CursorOf(position_)));
  writer.Array(key_count_);
  writer.Raw(keys_);
  Finish(std::move(reply));
}

}  // namespace orrery::commands
