#include "replication/coordinator/sent_requests.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

RoutedRequest* SentRequests::Find(uint64_t id) {
  if (LoopOf(id) != loop_) return nullptr;
  if (const uint64_t place = (id - first_) & kNumberMask; place < queue_.size())
    return queue_[place].pending ? &queue_[place] : nullptr;
  const auto found = lingering_.find(NumberBeforeQueue(id));
  return found == lingering_.end() ? nullptr : &found->second;
}

RoutedRequest SentRequests::Take(RoutedRequest* sent) {
  RoutedRequest taken = std::move(*sent);
  Count(taken.request(), -1);
  if (((taken.request_id - first_) & kNumberMask) < queue_.size()) {
    --unanswered_in_queue_;
    Trim();
  } else {
    lingering_.erase(NumberBeforeQueue(taken.request_id));
  }
  return taken;
}

std::vector<RoutedRequest> SentRequests::TakeIf(const Condition& condition) {
  std::vector<RoutedRequest> taken;
  for (auto entry = lingering_.begin(); entry != lingering_.end();) {
    const auto current = entry++;
    if (condition(current->second)) taken.push_back(std::move(lingering_.extract(current).mapped()));
  }
  for (RoutedRequest& sent : queue_) {
    if (!sent.pending || !condition(sent)) continue;
    taken.push_back(std::move(sent));
    --unanswered_in_queue_;
  }
  Trim();
  for (const RoutedRequest& sent : taken) Count(sent.request(), -1);
  return taken;
}

bool SentRequests::AnyOf(const Condition& condition) const {
  const auto meets_it = [&](const RoutedRequest& sent) { return sent.pending && condition(sent); };
  return std::ranges::any_of(lingering_, [&](const auto& entry) { return meets_it(entry.second); }) ||
         std::ranges::any_of(queue_, meets_it);
}

void SentRequests::ForEach(const std::function<void(const RoutedRequest&)>& visit) const {
  AnyOf([&](const RoutedRequest& sent) {
    visit(sent);
    return false;
  });
}

void SentRequests::Trim() {
  constexpr size_t kPlacesPerRequestMax = 16;
  for (; !queue_.empty(); queue_.pop_front(), ++first_) {
    if (!queue_.front().pending) continue;
    if (queue_.size() <= kPlacesPerRequestMax * unanswered_in_queue_) return;
    ORRERY_MARK("forwarded request has outlasted many later ones");
    lingering_.emplace_hint(lingering_.end(), first_, std::move(queue_.front()));
    --unanswered_in_queue_;
  }
}

}  // namespace orrery::replication
