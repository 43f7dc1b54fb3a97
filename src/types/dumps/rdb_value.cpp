#include "orrery/types/rdb_value.h"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "orrery/base/numbers.h"
#include "orrery/types/element.h"
#include "orrery/types/rdb_codec.h"
#include "types/dumps/packed_list.h"

namespace orrery::types {

struct RdbValueDecoder::Layout {
  RdbForm form;
  KeyType type;
  std::string_view head;
  std::string_view record;
  std::optional<Entries> (*unpack)(std::string_view, DumpBudget*) = nullptr;
};

namespace {

constexpr RdbValueDecoder::Layout kLayouts[] = {
    {RdbForm::kString, KeyType::kString, "", "s"},
    {RdbForm::kList, KeyType::kList, "l", "s"},
    {RdbForm::kListZiplist, KeyType::kList, "", "s", ReadZiplist},
    {RdbForm::kListOfZiplists, KeyType::kList, "l", "s", ReadZiplist},
    {RdbForm::kListOfListpacks, KeyType::kList, "l", "ls", ReadListpack},
    {RdbForm::kSet, KeyType::kSet, "l", "s"},
    {RdbForm::kSetIntset, KeyType::kSet, "", "s", ReadIntset},
    {RdbForm::kSetListpack, KeyType::kSet, "", "s", ReadListpack},
    {RdbForm::kZsetOfTexts, KeyType::kZset, "l", "st"},
    {RdbForm::kZset, KeyType::kZset, "l", "s8"},
    {RdbForm::kZsetZiplist, KeyType::kZset, "", "s", ReadZiplist},
    {RdbForm::kZsetListpack, KeyType::kZset, "", "s", ReadListpack},
    {RdbForm::kHash, KeyType::kHash, "l", "ss"},
    {RdbForm::kHashZipmap, KeyType::kHash, "", "s", ReadZipmap},
    {RdbForm::kHashZiplist, KeyType::kHash, "", "s", ReadZiplist},
    {RdbForm::kHashListpack, KeyType::kHash, "", "s", ReadListpack},
    {RdbForm::kEarlyExpiringHash, KeyType::kHash, "l", "lss"},
    {RdbForm::kEarlyExpiringListpack, KeyType::kHash, "", "s", ReadListpack},
    {RdbForm::kExpiringHash, KeyType::kHash, "8l", "lss"},
    {RdbForm::kExpiringListpack, KeyType::kHash, "8", "s", ReadListpack},
    {RdbForm::kValkeyExpiringHash, KeyType::kHash, "l", "ss8"},
    {RdbForm::kTemplateListpack, KeyType::kHash, "f", "s", ReadListpack},
    {RdbForm::kSharedTemplateListpack, KeyType::kHash, "", "s", ReadListpack},
    {RdbForm::kTemplateHash, KeyType::kHash, "f", "s"},
    {RdbForm::kSharedTemplateHash, KeyType::kHash, "l", "s"},
};

/// A node in a list of listpacks holds either a single element or a listpack.
constexpr uint64_t kPlainNode = 1;
constexpr uint64_t kPackedNode = 2;

/// The id of a module's type is nine letters of six bits, then ten bits of version.
std::string ModuleTypeName(uint64_t id) {
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string name;
  for (int shift = 58; shift >= 10; shift -= 6) name += kLetters[(id >> shift) & 63];
  return name;
}

void AddFieldAndValue(Decoder* in, DumpValue* value) {
  value->elements.push_back(GetRdbString(in));
  value->elements.push_back(GetRdbString(in));
}

/// Valkey allows later deadlines than Redis does. They become the latest possible one.
void AddFieldDeadline(uint64_t deadline_ms, DumpValue* value) {
  value->field_deadlines_ms.push_back(std::min(deadline_ms, kDumpFieldDeadlineMaxMs));
}

void AddScoredEntries(Entries entries, const AfterElement& after_element, Decoder* in, DumpValue* value) {
  if (entries.size() % 2 != 0) return in->Fail();
  value->scored.reserve(entries.size() / 2);
  for (size_t i = 0; i < entries.size(); i += 2, after_element()) {
    const auto score = ParseDouble(entries[i + 1]);
    if (!score) return in->Fail();
    value->scored.push_back({std::move(entries[i]), *score});
  }
}

void AddExpiringEntries(Entries entries, const AfterElement& after_element, Decoder* in, DumpValue* value) {
  if (entries.size() % 3 != 0) return in->Fail();
  value->elements.reserve(entries.size() / 3 * 2);
  for (size_t i = 0; i < entries.size(); i += 3, after_element()) {
    const auto deadline_ms = ParseInteger(entries[i + 2]);
    if (!deadline_ms || *deadline_ms < 0) return in->Fail();
    value->elements.push_back(std::move(entries[i]));
    value->elements.push_back(std::move(entries[i + 1]));
    AddFieldDeadline(static_cast<uint64_t>(*deadline_ms), value);
  }
}

/// Says of each member or field whether an earlier one has its name.
std::vector<bool> FindRepeats(const DumpValue& value, size_t step) {
  std::unordered_set<std::string_view> seen;
  std::vector<bool> repeats;
  for (size_t i = 0; i < value.elements.size(); i += step)
    repeats.push_back(!seen.insert(value.elements[i]).second);
  for (const ScoredMember& scored : value.scored) repeats.push_back(!seen.insert(scored.member).second);
  return repeats;
}

/// There is one mark for every `step` items.
template <typename T>
void EraseMarked(const std::vector<bool>& marks, size_t step, std::vector<T>* items) {
  std::vector<T> kept;
  for (size_t i = 0; i < items->size(); ++i) {
    if (!marks[i / step]) kept.push_back(std::move((*items)[i]));
  }
  *items = std::move(kept);
}

}  // namespace

RdbForm FormOf(uint8_t type_byte, uint16_t version) {
  const bool is_shared = version < kValkeyRdbVersion || type_byte <= static_cast<uint8_t>(RdbForm::kStream3);
  return static_cast<RdbForm>(is_shared ? type_byte : 256 + type_byte);
}

std::string ForeignTypeName(RdbForm form, Decoder in) {
  if (form == RdbForm::kModule || form == RdbForm::kEarlyModule)
    return "the module type " + ModuleTypeName(GetRdbLength(&in));
  if (form == RdbForm::kArray) return "the type array";
  if (form == RdbForm::kValkeyPathHash) return "the type path hash";
  return "the RDB type " + std::to_string(static_cast<uint8_t>(form));
}

std::optional<RdbValueDecoder> RdbValueDecoder::For(RdbForm form, const HashTemplates* templates,
                                                    DumpBudget* budget) {
  for (const Layout& layout : kLayouts) {
    if (layout.form == form) return RdbValueDecoder(&layout, templates, budget);
  }
  return std::nullopt;
}

KeyType RdbValueDecoder::type() const {
  return layout_->type;
}
std::string_view RdbValueDecoder::head_shape() const {
  return layout_->head;
}
std::string_view RdbValueDecoder::record_shape() const {
  return layout_->record;
}

uint64_t RdbValueDecoder::ReadHead(Decoder* in) {
  switch (layout_->form) {
    case RdbForm::kTemplateListpack:
      ReadOwnTemplate(in);
      return 1;
    case RdbForm::kTemplateHash:
      ReadOwnTemplate(in);
      return fields_.size();
    case RdbForm::kSharedTemplateHash:
      UseTemplate(GetRdbLength(in), in);
      return fields_.size();
    default:
      if (layout_->head.starts_with('8')) earliest_deadline_ms_ = in->GetU64();
      return layout_->head.ends_with('l') ? GetRdbLength(in) : 1;
  }
}

void RdbValueDecoder::ReadOwnTemplate(Decoder* in) {
  constexpr uint64_t kAsListpack = 0, kAsStrings = 1;
  const uint64_t kind = GetRdbLength(in);
  if (kind == kAsListpack) fields_ = ReadListpack(GetRdbString(in), budget_).value_or(Entries());
  if (kind == kAsStrings) fields_ = GetRdbTemplate(budget_, in);
  if (fields_.empty()) in->Fail();
}

void RdbValueDecoder::UseTemplate(uint64_t number, Decoder* in) {
  const auto found = templates_->find(number);
  if (found == templates_->end()) return in->Fail();
  fields_ = found->second;
}

void RdbValueDecoder::ReadRecord(Decoder* in, DumpValue* value) {
  MakeRoomInPieces(2, budget_->after_element(), &value->elements);
  MakeRoomInPieces(1, budget_->after_element(), &value->scored);
  if (layout_->unpack != nullptr) return ReadPacked(in, value);
  switch (layout_->form) {
    case RdbForm::kString:
      value->text = GetRdbString(in);
      return;
    case RdbForm::kZset:
      return value->scored.push_back({GetRdbString(in), GetRdbScore(in)});
    case RdbForm::kZsetOfTexts:
      return value->scored.push_back({GetRdbString(in), GetRdbTextScore(in)});
    case RdbForm::kHash:
      return AddFieldAndValue(in, value);
    case RdbForm::kEarlyExpiringHash:
    case RdbForm::kExpiringHash: {
      const uint64_t distance_ms = GetRdbLength(in);
      AddFieldDeadline(distance_ms == 0 ? 0 : earliest_deadline_ms_ + distance_ms - 1, value);
      return AddFieldAndValue(in, value);
    }
    case RdbForm::kValkeyExpiringHash: {
      AddFieldAndValue(in, value);
      const uint64_t deadline_ms = in->GetU64();
      return AddFieldDeadline(deadline_ms == UINT64_MAX ? 0 : std::max<uint64_t>(deadline_ms, 1), value);
    }
    case RdbForm::kTemplateHash:
    case RdbForm::kSharedTemplateHash:
      value->elements.push_back(std::move(fields_[next_field_++]));
      [[fallthrough]];
    default:
      return value->elements.push_back(GetRdbString(in));
  }
}

// Redis notices a repeat only while it builds a hash table or converts an old encoding.
bool RdbValueDecoder::DropRepeats(DumpValue* value) const {
  const size_t step = type() == KeyType::kHash ? 2 : 1;
  const bool is_listpack = layout_->unpack == ReadListpack && type() != KeyType::kList;
  const bool becomes_listpack =
      layout_->form == RdbForm::kHash && value->elements.size() <= step * kOrderedFieldsMax;
  if (!is_listpack && !becomes_listpack) return false;
  const std::vector<bool> repeats = FindRepeats(*value, step);
  if (!std::ranges::contains(repeats, true)) return false;
  EraseMarked(repeats, step, &value->elements);
  EraseMarked(repeats, 1, &value->scored);
  EraseMarked(repeats, 1, &value->field_deadlines_ms);
  return true;
}

void RdbValueDecoder::ReadPacked(Decoder* in, DumpValue* value) {
  const RdbForm form = layout_->form;
  const uint64_t kind = form == RdbForm::kListOfListpacks ? GetRdbLength(in) : kPackedNode;
  if (kind == kPlainNode) return value->elements.push_back(GetRdbString(in));
  std::optional<Entries> entries = layout_->unpack(GetRdbString(in), budget_);
  if (kind != kPackedNode || !entries) return in->Fail();
  const AfterElement& after_element = budget_->after_element();
  after_element();  // the record may have no entries
  if (type() == KeyType::kZset) return AddScoredEntries(std::move(*entries), after_element, in, value);
  if (form == RdbForm::kExpiringListpack || form == RdbForm::kEarlyExpiringListpack)
    return AddExpiringEntries(std::move(*entries), after_element, in, value);
  if (form == RdbForm::kTemplateListpack || form == RdbForm::kSharedTemplateListpack)
    return AddTemplateValues(std::move(*entries), in, value);
  if (type() == KeyType::kHash && entries->size() % 2 != 0) return in->Fail();
  if (value->elements.empty()) return value->elements.swap(*entries);
  MakeRoomInPieces(entries->size(), after_element, &value->elements);
  for (size_t i = 0; i < entries->size(); ++i, after_element())
    value->elements.push_back(std::move((*entries)[i]));
}

// The first entry is the number of the template.
void RdbValueDecoder::AddTemplateValues(Entries entries, Decoder* in, DumpValue* value) {
  const auto number = entries.empty() ? std::nullopt : ParseInteger(entries[0]);
  if (!number) return in->Fail();
  if (layout_->form == RdbForm::kSharedTemplateListpack) UseTemplate(static_cast<uint64_t>(*number), in);
  if (entries.size() != fields_.size() + 1) return in->Fail();
  for (size_t i = 0; i < fields_.size(); ++i) {
    value->elements.push_back(std::move(fields_[i]));
    value->elements.push_back(std::move(entries[i + 1]));
  }
}

}  // namespace orrery::types
