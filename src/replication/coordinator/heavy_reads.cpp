#include "replication/coordinator/heavy_reads.h"

#include <algorithm>

#include "orrery/base/marks.h"
#include "replication/protocol/step.h"

namespace orrery::replication {
namespace {

// A later step is not put off, because others wait for its hold.
bool MayBePutOff(const Request& request) {
  return !request.step || request.step->takes_hold();
}

}  // namespace

void HeavyReads::OnHeavyRead(const Request& request, size_t rows) {
  if (!MayBePutOff(request)) return;
  rows_ += rows;
  if (!IsLikeAHeavyOne(request)) names_.emplace_back(request.args[0]);
}

bool HeavyReads::IsLikeAHeavyOne(const Request& request) const {
  return MayBePutOff(request) && std::ranges::contains(names_, request.args[0]) &&
         !ORRERY_MUTATION("reads-never-put-off");
}

std::optional<SlotId> HeavyReads::TakeNext() {
  if (put_off_.empty() || is_share_used_up()) return std::nullopt;
  const SlotId slot = put_off_.Next();
  put_off_.Erase(slot);
  return slot;
}

}  // namespace orrery::replication
