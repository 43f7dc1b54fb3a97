#include "replication/slots/slot_image.h"

#include <algorithm>

namespace orrery::replication {
namespace {

bool KnowsRange(const SlotImage& image, const KeyRange& range) {
  return std::none_of(image.holes.begin(), image.holes.end(),
                      [&](const KeyRange& hole) { return hole.Meets(range); });
}

}  // namespace

bool SlotImage::HasHoleAt(std::string_view row_key) const {
  return std::any_of(holes.begin(), holes.end(),
                     [&](const KeyRange& hole) { return hole.Contains(row_key); });
}

bool FillEachOthersHoles(const std::vector<const SlotImage*>& images,
                         const std::vector<causality::Event>& events) {
  for (const SlotImage* image : images) {
    for (const KeyRange& hole : image->holes) {
      causality::SlotClock others;
      for (const SlotImage* other : images) {
        if (other != image && KnowsRange(*other, hole)) others.Join(other->clock);
      }
      for (const auto& event : events) {
        if (IsNextEvent(event.dot, others)) others.Advance(event.dot);
      }
      if (!others.CoversEveryDotOf(image->clock)) return false;
    }
  }
  return true;
}

}  // namespace orrery::replication
