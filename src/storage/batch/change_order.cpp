#include "storage/batch/change_order.h"

#include <algorithm>

#include "orrery/base/big_endian.h"
#include "orrery/base/marks.h"
#include "orrery/base/prefetch.h"
#include "orrery/storage/row_key.h"

namespace orrery::storage {
namespace {

constexpr size_t kPrefetchedChanges = 8;

// In tables without rows, the tail means nothing. That costs only time.
WantedKey<uint64_t> Wanted(std::string_view key) {
  const std::string_view row_key = key.substr(std::min(kSlotPrefixBytes, key.size()));
  const size_t tag_at = KeyPrefixSize(row_key);
  return {{ReadBigEndian64(key), tag_at > 0 ? ReadBigEndian64(row_key.substr(tag_at)) : 0}, key};
}

}  // namespace

ChangeOrder::Walk::Walk(const ChangeOrder* order, std::string_view from)
    : order_(order), at_(order->Seek(Wanted(from))) {
  Settle();
}

void ChangeOrder::Walk::Next() {
  if (version_ != order_->version_) at_ = order_->Seek(Wanted(change_->key));
  if (at_ != order_->tree_.end() && at_->change == change_) ++at_;
  if (++steps_ % kPrefetchedChanges == 0) Prefetch();
  Settle();
}

void ChangeOrder::Walk::Settle() {
  version_ = order_->version_;
  change_ = at_ != order_->tree_.end() ? at_->change : nullptr;
}

// Asks for the texts of the next changes, which the last call has prefetched, and for the changes after them.
void ChangeOrder::Walk::Prefetch() const {
  Tree::const_iterator ahead = at_;
  for (size_t i = 0; i < 2 * kPrefetchedChanges && ahead != order_->tree_.end(); ++i, ++ahead) {
    if (i >= kPrefetchedChanges) {
      PrefetchBytes(ahead->change, 2 * kCacheLineBytes);
    } else {
      PrefetchBytes(ahead->change->key.data(), 1);
      PrefetchBytes(ahead->change->value.data(), 1);
    }
  }
}

ChangeOrder::Tree::const_iterator ChangeOrder::Seek(const WantedKey<uint64_t>& wanted) const {
  const auto found = tree_.lower_bound(wanted);
  return ORRERY_MUTATION("tails-of-changes-trusted") ? found : CheckedLowerBound(&tree_, wanted, found);
}

void ChangeOrder::Insert(PendingChange* change) {
  const WantedKey<uint64_t> wanted = Wanted(change->key);
  // The tree checks a hint against both neighbors, so a misled search does no harm.
  tree_.insert(tree_.lower_bound(wanted), {wanted.rank, change});
  ++version_;
}

void ChangeOrder::Erase(const PendingChange& change) {
  const auto at = Seek(Wanted(change.key));
  if (at != tree_.end() && at->change == &change) tree_.erase(at);
  ++version_;
}

void ChangeOrder::EraseRange(std::string_view begin, std::string_view end) {
  tree_.erase(Seek(Wanted(begin)), end.empty() ? tree_.cend() : Seek(Wanted(end)));
  ++version_;
}

void ChangeOrder::Clear() {
  tree_.clear();
  ++version_;
}

}  // namespace orrery::storage
