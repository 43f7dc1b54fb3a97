#include "replication/replica/image_join.h"

#include <utility>

#include "orrery/causality/merge.h"

namespace orrery::replication {
namespace {

using causality::Knowledge;
using causality::Row;

// REQUIRES: the image has no earlier row.
const Row* FirstRowIfAt(const SlotImage& image, const std::string& row_key) {
  return !image.rows.empty() && image.rows.begin()->first == row_key ? &image.rows.begin()->second : nullptr;
}

void ApplyToRow(const causality::Event& event, const std::string& row_key, const Knowledge& before,
                Row* row) {
  for (const auto& scope : event.scopes) {
    if (scope.Contains(row_key)) causality::ApplyScope(scope, row);
  }
  for (const auto& change : event.changes) {
    if (change.row_key == row_key) causality::ApplyChange(change, before, row);
  }
}

}  // namespace

ImageJoin::ImageJoin(std::vector<Input> inputs, std::vector<causality::Event> events, DoubtfulRows doubtful)
    : inputs_(std::move(inputs)), events_(std::move(events)), doubtful_(doubtful) {
  for (const auto& [image, is_left_out] : inputs_) {
    if (is_left_out) continue;
    joined_.clock.Join(image.clock);
    joined_.voided.Join(image.voided);
  }
  joined_.voided.Prune(joined_.clock);
  std::erase_if(events_, [this](const causality::Event& event) { return !joined_.clock.Covers(event.dot); });
  for (const auto& event : events_) {
    for (const auto& change : event.changes) rows_of_events_.insert(change.row_key);
  }
}

const std::string* ImageJoin::NextRowKey() const {
  const std::string* least = rows_of_events_.empty() ? nullptr : &*rows_of_events_.begin();
  for (const Input& input : inputs_) {
    const auto& rows = input.image.rows;
    if (!rows.empty() && (least == nullptr || rows.begin()->first < *least)) least = &rows.begin()->first;
  }
  return least;
}

std::vector<KeyedUpdate> ImageJoin::Next(RowBudget budget) {
  std::vector<KeyedUpdate> updates;
  while (!budget.is_spent() && !done()) {
    KeyedUpdate keyed{*NextRowKey(), {}};
    keyed.update.after = JoinRow(keyed.row_key);
    rows_of_events_.erase(keyed.row_key);
    for (auto& [image, is_left_out] : inputs_) {
      if (FirstRowIfAt(image, keyed.row_key) != nullptr) image.rows.erase(image.rows.begin());
    }
    budget.Spend(keyed.update.after.PayloadBytes(), kStepsPerChange);
    if (!keyed.update.after.empty()) updates.push_back(std::move(keyed));
  }
  return updates;
}

Row ImageJoin::JoinRow(const std::string& row_key) const {
  static const Row kNone;
  Row row;
  causality::SlotClock clock;
  causality::VoidedSet voided;
  const auto merge = [&](const SlotImage& image) {
    const Row* const theirs = FirstRowIfAt(image, row_key);
    row = causality::MergeRows(row_key, row, Knowledge{clock, voided}, theirs == nullptr ? kNone : *theirs,
                               Knowledge{image.clock, image.voided});
    clock.Join(image.clock);
    voided.Join(image.voided);
    voided.Prune(clock);
  };
  for (const auto& [image, is_left_out] : inputs_) {
    if (!is_left_out && !image.HasHoleAt(row_key)) merge(image);
  }
  for (const auto& [image, is_left_out] : inputs_) {
    // Only an image with a hole here can be ahead now.
    if (doubtful_ == DoubtfulRows::kLastResort && !is_left_out && FirstRowIfAt(image, row_key) != nullptr &&
        !clock.CoversEveryDotOf(image.clock))
      merge(image);
  }
  for (const auto& event : events_) {
    if (!IsNextEvent(event.dot, clock)) continue;
    ApplyToRow(event, row_key, Knowledge{clock, voided}, &row);
    causality::VoidUnseen(event, clock, &voided);
    clock.Advance(event.dot);
    voided.Prune(clock);
  }
  return row;
}

}  // namespace orrery::replication
