#include "storage/resident/patches.h"

#include <algorithm>
#include <cstdint>
#include <cstring>

#include "orrery/base/hash.h"
#include "orrery/base/marks.h"

namespace orrery::storage::resident {
namespace {

constexpr size_t kWord = sizeof(uint64_t);
constexpr size_t kBlock = 128;

// The number of equal bytes at the fronts, rounded down to a multiple of kStep, beginning with `known`.
template <size_t kStep>
size_t EqualAtFront(std::string_view a, std::string_view b, size_t known) {
  const size_t size = std::min(a.size(), b.size());
  while (known + kStep <= size && std::memcmp(&a[known], &b[known], kStep) == 0) known += kStep;
  return known;
}

template <size_t kStep>
size_t EqualAtBack(std::string_view a, std::string_view b, size_t known) {
  const size_t size = std::min(a.size(), b.size());
  while (known + kStep <= size &&
         std::memcmp(&a[a.size() - known - kStep], &b[b.size() - known - kStep], kStep) == 0)
    known += kStep;
  return known;
}

}  // namespace

char* Patch::Write(char* out) const {
  out = varint::WriteSized(middle, out);
  out += varint::Write(kept_front, out);
  return out + varint::Write(kept_back, out);
}

void Patch::ApplyTo(std::string* value) const {
  const size_t front = std::min(kept_front, value->size());
  const size_t rest = value->size() - front;
  value->replace(front, rest - std::min(rest, kept_back), middle);
}

PatchFinder::PatchFinder(std::string_view before, std::string_view after, size_t gap_min)
    : before_(before), after_(after), gap_min_(gap_min), begin_(NextDifference(0)) {
  before.remove_prefix(begin_);
  after.remove_prefix(begin_);
  equal_back_ = EqualAtBack<kWord>(before, after, EqualAtBack<kBlock>(before, after, 0));
}

size_t PatchFinder::NextDifference(size_t from) const {
  return EqualAtFront<kWord>(before_, after_, EqualAtFront<kBlock>(before_, after_, from));
}

// Only the last patch changes the size.
Patch PatchFinder::Next() {
  constexpr size_t kSearchedMax = 256;  // after so many different bytes, the rest probably differs, too
  const size_t begin = begin_;
  const size_t end = std::min(before_.size(), after_.size()) - equal_back_;
  for (size_t at = begin + 2 * kWord; at + kBlock < end && at - begin <= kSearchedMax; at += 2 * kWord) {
    begin_ = std::min(NextDifference(at), end);
    if (begin_ - at > gap_min_) return {after_.substr(begin, at - begin), begin, before_.size() - at};
    at = begin_;
  }
  is_done_ = true;
  return {after_.substr(begin, after_.size() - equal_back_ - begin), begin, equal_back_};
}

std::optional<std::string> EditBetween(std::string_view before, std::string_view after) {
  constexpr size_t kGapMin = 16;
  std::string edit;
  for (PatchFinder finder(before, after, kGapMin); !finder.is_done();) {
    const Patch patch = finder.Next();
    if (edit.size() + patch.middle.size() > after.size() / 4) return std::nullopt;
    if (edit.empty()) Encoder(&edit).PutU64(Hash64(before));
    const size_t size = edit.size();
    edit.resize(size + patch.BytesMax());
    edit.resize(static_cast<size_t>(patch.Write(&edit[size]) - edit.data()));
  }
  return edit;
}

std::optional<std::string> Edited(std::string_view before, std::string_view edit) {
  Decoder in(edit);
  if (in.GetU64() != Hash64(before) && !ORRERY_MUTATION("edit-of-another-value")) return std::nullopt;
  std::string value(before);
  while (in.ok() && in.remaining() > 0) Patch::Read(&in).ApplyTo(&value);
  return in.ok() ? std::optional(std::move(value)) : std::nullopt;
}

}  // namespace orrery::storage::resident
