#include "orrery/types/key_summary.h"

#include <algorithm>

namespace orrery::types {

namespace {

constexpr uint8_t kStringFlag = 1;
constexpr uint8_t kHeadFlag = 2;
constexpr uint8_t kFieldDeadlineFlag = 4;
constexpr auto kStreamIndex = static_cast<size_t>(storage::RowTag::kStream);

}  // namespace

// flags | first field deadline, if flagged | for each tag with rows: tag, elements, rows, digest, newest,
// whether it is exact, a stream's entries and the bound of their IDs.
PieceEncoder<kSummaryBytesMax> EncodeSummary(const KeySummary& summary) {
  PieceEncoder<kSummaryBytesMax> out;
  out.PutU8(static_cast<uint8_t>((summary.has_string ? kStringFlag : 0) | (summary.has_head ? kHeadFlag : 0) |
                                 (summary.first_field_deadline_ms ? kFieldDeadlineFlag : 0)));
  if (summary.first_field_deadline_ms) out.PutVarint(*summary.first_field_deadline_ms);
  for (size_t i = 0; i < summary.tags.size(); ++i) {
    const TagSummary& tag = summary.tags[i];
    if (tag.rows == 0) continue;
    out.PutU8(static_cast<uint8_t>(i));
    out.PutVarint(tag.elements);
    out.PutVarint(tag.rows);
    out.PutU64(tag.digest);
    out.PutU64(tag.newest);
    out.PutU8(tag.newest_is_exact ? 1 : 0);
    if (i != kStreamIndex) continue;
    out.PutVarint(tag.entries);
    out.PutU64(summary.stream_id_bound.ms);
    out.PutVarint(summary.stream_id_bound.sequence);
  }
  return out;
}

Status DecodeSummary(std::string_view bytes, KeySummary* summary) {
  Decoder in(bytes);
  const uint8_t flags = in.GetU8();
  summary->has_string = (flags & kStringFlag) != 0;
  summary->has_head = (flags & kHeadFlag) != 0;
  if ((flags & kFieldDeadlineFlag) != 0) summary->first_field_deadline_ms = in.GetVarint();
  while (in.ok() && in.remaining() > 0) {
    const uint8_t index = in.GetU8();
    if (index >= summary->tags.size()) return Status::Corruption("key summary of an unknown type");
    TagSummary& tag = summary->tags[index];
    tag.elements = in.GetVarint();
    tag.rows = in.GetVarint();
    tag.digest = in.GetU64();
    tag.newest = in.GetU64();
    tag.newest_is_exact = in.GetU8() != 0;
    if (index != kStreamIndex) continue;
    tag.entries = in.GetVarint();
    summary->stream_id_bound = in.remaining() == 0 ? StreamId::Max() : StreamId{in.GetU64(), in.GetVarint()};
  }
  if (!in.ok()) return Status::Corruption("key summary does not decode");
  return Status::Ok();
}

uint64_t KeySummary::elements() const {
  uint64_t sum = 0;
  for (const TagSummary& tag : tags) sum += tag.elements;
  return sum;
}

causality::HybridTime KeySummary::newest() const {
  return std::ranges::max(tags, {}, &TagSummary::newest).newest;
}

bool KeySummary::empty() const {
  return !has_head &&
         std::all_of(tags.begin(), tags.end(), [](const TagSummary& tag) { return tag.rows == 0; });
}

}  // namespace orrery::types
