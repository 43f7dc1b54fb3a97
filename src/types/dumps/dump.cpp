#include "orrery/types/dump.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "orrery/base/codec.h"
#include "orrery/base/pausing_less.h"
#include "orrery/types/crc64.h"
#include "orrery/types/list_position.h"
#include "orrery/types/rdb_codec.h"
#include "orrery/types/rdb_value.h"
#include "orrery/types/stream_dump.h"

namespace orrery::types {
namespace {

uint16_t VersionOfDump(std::string_view dump) {
  return Decoder(dump.substr(dump.size() - kDumpFooterBytes)).GetU16();
}

void PutForm(RdbForm form, Encoder* out) {
  out->PutU8(static_cast<uint8_t>(form));
}

/// 0 if no field expires.
uint64_t EarliestFieldDeadline(const DumpValue& value) {
  uint64_t earliest_ms = 0;
  for (const uint64_t deadline_ms : value.field_deadlines_ms) {
    if (deadline_ms != 0 && (earliest_ms == 0 || deadline_ms < earliest_ms)) earliest_ms = deadline_ms;
  }
  return earliest_ms;
}

// A body that outgrew its buffer would be copied in one step.
std::string BufferForElements(const DumpValue& value, const AfterElement& after_element) {
  constexpr size_t kFramingBytes = 16, kPendingEntryBytes = 48;
  size_t bytes = 0;
  const auto add = [&](std::string_view text) {
    bytes += text.size() + kFramingBytes;
    after_element();
  };
  for (const std::string& element : value.elements) add(element);
  for (const ScoredMember& scored : value.scored) add(scored.member);
  for (const StreamEntry& entry : value.stream.entries) add(entry.fields);
  for (const auto& [name, group] : value.stream.groups) {
    bytes += kPendingEntryBytes * group.pending.size();
    for (const auto& [consumer, seen_ms] : group.consumers) add(consumer);
  }
  std::string body;
  body.reserve(bytes + bytes / 16);  // the margin is for headers, such as those of a stream's nodes
  return body;
}

std::string WriteExpiringHash(const DumpValue& value, uint64_t earliest_ms,
                              const AfterElement& after_element) {
  std::string body = BufferForElements(value, after_element);
  Encoder out(&body);
  PutForm(RdbForm::kExpiringHash, &out);
  out.PutU64(earliest_ms);
  PutRdbLength(value.field_deadlines_ms.size(), &out);
  for (size_t i = 0; i < value.field_deadlines_ms.size(); ++i) {
    const uint64_t deadline_ms = value.field_deadlines_ms[i];
    PutRdbLength(deadline_ms == 0 ? 0 : deadline_ms - earliest_ms + 1, &out);
    AppendRdbString(value.elements[2 * i], after_element, &body);
    AppendRdbString(value.elements[2 * i + 1], after_element, &body);
  }
  return body;
}

bool HasTwice(std::vector<std::string_view> names, const AfterElement& after_element) {
  size_t calls = 0;
  const auto is_less = PausingLess(std::cref(after_element), &calls, std::less());
  std::sort(names.begin(), names.end(), is_less);
  return std::adjacent_find(names.begin(), names.end(), std::not_fn(is_less)) != names.end();
}

/// A collection must not be empty, members and fields must be distinct, and scores must be numbers.
bool MakesSense(const DumpValue& value, const AfterElement& after_element) {
  std::vector<std::string_view> names;
  names.reserve(value.scored.size() + value.elements.size());
  switch (value.type) {
    case KeyType::kString:
      return true;
    case KeyType::kList:
      return !value.elements.empty();
    case KeyType::kZset:
      for (const ScoredMember& scored : value.scored) {
        if (std::isnan(scored.score)) return false;
        names.push_back(scored.member);
      }
      break;
    default:
      const size_t step = value.type == KeyType::kHash ? 2 : 1;
      for (size_t i = 0; i < value.elements.size(); i += step) names.push_back(value.elements[i]);
      break;
  }
  return !names.empty() && !HasTwice(std::move(names), after_element);
}

}  // namespace

std::string SealDump(std::string body, uint16_t version, const AfterElement& after_element) {
  Encoder out(&body);
  out.PutU16(version);
  uint64_t crc = 0;
  VisitInPieces(body, after_element, [&crc](std::string_view piece) { crc = Crc64Jones(piece, crc); });
  out.PutU64(crc);
  return body;
}

std::string WriteDump(const DumpValue& value, const AfterElement& after_element) {
  const uint16_t version = EarliestFieldDeadline(value) != 0 ? kFieldExpiryDumpVersion : kDumpVersion;
  return SealDump(WriteDumpBody(value, after_element), version, after_element);
}

std::string WriteDumpBody(const DumpValue& value, const AfterElement& after_element) {
  if (const uint64_t earliest_ms = EarliestFieldDeadline(value))
    return WriteExpiringHash(value, earliest_ms, after_element);
  std::string body = BufferForElements(value, after_element);
  Encoder out(&body);
  if (value.type == KeyType::kString) {
    PutForm(RdbForm::kString, &out);
    AppendRdbString(value.text, after_element, &body);
  } else if (value.type == KeyType::kStream) {
    PutForm(RdbForm::kStream2, &out);
    PutRdbStream(value.stream, after_element, &out);
  } else if (value.type == KeyType::kZset) {
    PutForm(RdbForm::kZset, &out);
    PutRdbLength(value.scored.size(), &out);
    for (const ScoredMember& scored : value.scored) {
      AppendRdbString(scored.member, after_element, &body);
      PutRdbScore(scored.score, &out);
    }
  } else {
    const bool is_hash = value.type == KeyType::kHash;
    PutForm(is_hash ? RdbForm::kHash : value.type == KeyType::kSet ? RdbForm::kSet : RdbForm::kList, &out);
    PutRdbLength(value.elements.size() / (is_hash ? 2 : 1), &out);
    for (const std::string& element : value.elements) AppendRdbString(element, after_element, &body);
  }
  return body;
}

bool DumpIsSound(std::string_view dump) {
  if (dump.size() < kDumpFooterBytes) return false;
  Decoder footer(dump.substr(dump.size() - kDumpFooterBytes));
  return footer.GetU16() <= kRdbVersionMax && footer.GetU64() == Crc64Jones(dump.substr(0, dump.size() - 8));
}

std::optional<DumpValue> ReadDump(std::string_view dump) {
  DumpBudget unlimited;
  return ReadDump(dump, &unlimited);
}

std::optional<DumpValue> ReadDump(std::string_view dump, DumpBudget* budget) {
  Decoder in(dump.substr(0, dump.size() - kDumpFooterBytes));
  const RdbForm form = FormOf(in.GetU8(), VersionOfDump(dump));
  if (IsStreamForm(form)) {
    DumpValue value{KeyType::kStream, {}, {}, {}, {}, GetRdbStream(form, budget, &in)};
    return in.done() ? std::optional(std::move(value)) : std::nullopt;
  }
  const HashTemplates no_templates;
  auto decoder = RdbValueDecoder::For(form, &no_templates, budget);
  if (!decoder) return std::nullopt;
  DumpValue value;
  value.type = decoder->type();
  const size_t position_bytes = value.type == KeyType::kList ? kListPositionBytesMin : 0;
  const auto count = [&](size_t bytes) { budget->Count(position_bytes + bytes, &in); };
  const bool is_hash = value.type == KeyType::kHash;
  for (uint64_t left = decoder->ReadHead(&in); left > 0 && in.ok(); --left) {
    const size_t elements = value.elements.size(), members = value.scored.size();
    decoder->ReadRecord(&in, &value);
    for (size_t i = elements; i < value.elements.size(); i += is_hash ? 2 : 1)
      count(value.elements[i].size() + (is_hash ? value.elements[i + 1].size() : 0));
    for (const ScoredMember& scored : std::span(value.scored).subspan(members)) count(scored.member.size());
  }
  if (!in.done()) return std::nullopt;
  const AfterElement& after_element = budget->after_element();
  if (MakesSense(value, after_element)) return value;
  // Redis never writes a repeat in a plain hash. The importer passes hashes on in that form, to get them
  // checked.
  if (form != RdbForm::kHash && decoder->DropRepeats(&value) && MakesSense(value, after_element))
    return value;
  return std::nullopt;
}

std::optional<std::string> ForeignTypeIn(std::string_view dump) {
  Decoder in(dump.substr(0, dump.size() - kDumpFooterBytes));
  const uint16_t version = VersionOfDump(dump);
  const RdbForm form = FormOf(in.GetU8(), version);
  const bool is_module = form == RdbForm::kModule || form == RdbForm::kEarlyModule;
  // In an old version, an unknown type byte can only be damage.
  const bool is_new =
      version > kDumpVersion && form > RdbForm::kStream5 && !RdbValueDecoder::For(form, nullptr, nullptr);
  if (!is_module && !is_new) return std::nullopt;
  return ForeignTypeName(form, in);
}

}  // namespace orrery::types
