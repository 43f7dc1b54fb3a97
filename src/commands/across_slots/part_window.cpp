#include "commands/across_slots/part_window.h"

#include <algorithm>

#include "orrery/replication/request.h"

namespace orrery::commands {

PartWindow::PartWindow(size_t parts, size_t bytes_max, Repeats repeats)
    : parts_(parts), bytes_max_(std::min<size_t>(bytes_max, UINT32_MAX)) {
  if (repeats == Repeats::kAllowed)
    share_ = std::max<size_t>(bytes_max_ / std::clamp<size_t>(parts, 1, kPartsAtOnce), 1);
}

std::optional<PartWindow::Part> PartWindow::TakeNext() {
  const bool must_wait = has_shares() && in_flight_ > 0 && shares_in_flight_ + share_ > room();
  if (must_wait || !has_unsent()) return std::nullopt;
  // A part that runs alone gets what is left. A share of 0 would mean no limit.
  Part part{.share = static_cast<uint32_t>(std::min(share_, std::max<size_t>(room(), 1)))};
  if (again_.empty()) {
    part.index = static_cast<uint32_t>(next_++);
  } else {
    part.index = again_.back();
    again_.pop_back();
  }
  ++in_flight_;
  shares_in_flight_ += part.share;
  return part;
}

bool PartWindow::OnReply(Part part, std::string_view reply) {
  constexpr size_t kGrowth = 8;
  --in_flight_;
  shares_in_flight_ -= part.share;
  const bool was_cut = has_shares() && replication::LimitOfTooLargeReply(reply) == part.share;
  if (is_over_limit_ || (was_cut ? part.share >= room() : reply.size() > room())) {
    is_over_limit_ = true;
    again_.clear();
    if (has_shares()) SkipRest();
  } else if (was_cut) {
    share_ = std::max(share_, kGrowth * part.share);
    again_.push_back(part.index);
    return false;
  } else {
    bytes_ += reply.size();
  }
  return true;
}

}  // namespace orrery::commands
