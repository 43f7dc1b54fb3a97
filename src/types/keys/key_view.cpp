#include "orrery/types/key_view.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "orrery/types/element.h"
#include "orrery/types/expiry.h"
#include "orrery/types/key_summary.h"
#include "types/keys/type_table.h"
#include "types/keys/value_time.h"
#include "types/values/hashes/field_expiry.h"
#include "types/values/strings/chunked_value.h"

namespace orrery::types {

using causality::Cell;
using causality::CellKind;
using causality::HybridTime;
using causality::Row;
using storage::RowTag;

namespace {

// How much to sample when estimating the total size. Redis samples five elements.
constexpr size_t kSampledRowsMin = 5, kSampledRowsMax = 100, kSampledBytes = size_t{64} << 10;

struct ElementCopy {
  std::string element;  // as in the row key
  std::string payload;
  std::optional<uint64_t> deadline_ms;
  causality::Place place;
};

size_t BytesOfRows(storage::Transaction* transaction, std::string_view prefix, uint64_t count) {
  size_t rows = 0, bytes = 0;
  const auto has_enough = [&] { return rows >= (bytes < kSampledBytes ? kSampledRowsMax : kSampledRowsMin); };
  transaction->Scan(prefix, {}, [&](std::string_view row_key, const Row& row) {
    bytes += row_key.size() + causality::EncodeRow(row).size();
    ++rows;
    return !has_enough();
  });
  return has_enough() ? bytes * std::max<uint64_t>(count, rows) / rows : bytes;
}

// A command with very many keys needs most of their rows only once. The reference is valid until the next
// read.
const Row& Glance(storage::Transaction* transaction, std::string_view row_key) {
  return transaction->keeps_many_rows() ? transaction->Peek(row_key, /*may_be_stored=*/true)
                                        : transaction->Get(row_key);
}

}  // namespace

std::string_view TypeName(KeyType type) {
  return InfoOf(TagOfType(type)).name;
}

void NoteEventOfRow(storage::Transaction* transaction, storage::KeyEventClass kind, std::string_view event,
                    std::string_view row_key) {
  if (!transaction->Wants(kind)) return;
  if (const auto parsed = storage::ParseRowKey(row_key))
    transaction->NoteKeyEvent(kind, event, parsed->db, parsed->key);
}

KeyView::KeyView(storage::Transaction* transaction, uint8_t db, std::string_view key)
    : transaction_(transaction),
      stored_key_(storage::StoredTagPrefix(transaction->context().slot, db, key, RowTag::kString)) {}

std::string KeyView::TagPrefix(RowTag tag) const {
  return std::string(storage::WithTag(row_key(), tag));
}

const Row& KeyView::row() const {
  if (row_ == nullptr) row_ = &transaction_->Get(row_key());
  return *row_;
}

void KeyView::Changed() {
  row_ = nullptr;
  collections_.reset();
}

bool KeyView::HasStringExpired(const Row& string) const {
  return HasKeyExpired(*transaction_, row_key(), DeadlineOfKey(*transaction_, string));
}

KeyType KeyView::TypeOfString() const {
  const Row& string =
      row_ == nullptr && transaction_->keeps_many_rows() ? Glance(transaction_, row_key()) : row();
  return string.HasValue() && !HasStringExpired(string) ? KeyType::kString : KeyType::kNone;
}

const KeyView::Collections& KeyView::FindCollections() const {
  Collections& found = collections_.emplace(Collections());
  CountStoredRows(&found);
  CountOwnRows(&found);
  found.elements[static_cast<size_t>(RowTag::kHash)] -= found.expired_fields;
  if (found.has_rows[static_cast<size_t>(RowTag::kHead)]) {
    const HybridTime newest = ReadSummary(transaction_, key_prefix()).newest();
    found.deadline_ms = DeadlineOfKey(*transaction_, Glance(transaction_, TagPrefix(RowTag::kHead)), newest);
    found.expired = HasKeyExpired(*transaction_, row_key(), found.deadline_ms);
  }
  if (found.expired_fields > 0) transaction_->NoteDeadlinePassed(row_key(), transaction_->now_ms());
  found.shown = Resolve(found);
  return found;
}

// Takes the summary, without what this command's scopes remove.
void KeyView::CountStoredRows(Collections* found) const {
  const KeySummary& summary = ReadSummary(transaction_, key_prefix());
  if (summary.empty()) return;
  found->may_have_string = summary.has_string;
  found->stream_id_bound = summary.stream_id_bound;
  for (const RowTag tag : storage::kRowTags) {
    const auto i = static_cast<size_t>(tag);
    const bool any = tag == RowTag::kHead ? summary.has_head : summary.of(tag).rows > 0;
    found->had_rows[i] = any;
    if (!any || (transaction_->changed() && transaction_->IsRemoved(TagPrefix(tag)))) continue;
    found->has_rows[i] = true;
    found->elements[i] = summary.of(tag).elements;
    if (transaction_->changed()) found->elements[i] -= transaction_->RowsRemovedUnder(TagPrefix(tag));
    found->newest[i] = summary.of(tag).newest;
    found->newest_is_exact[i] = summary.of(tag).newest_is_exact;
  }
  if (found->has_rows[static_cast<size_t>(RowTag::kHash)] &&
      summary.first_field_deadline_ms.value_or(UINT64_MAX) <= transaction_->now_ms())
    found->expired_fields = CountStoredExpiredFields();
}

// Applies the command's own changes.
void KeyView::CountOwnRows(Collections* found) const {
  transaction_->VisitOwn(key_prefix(), [this, found](std::string_view own_key, bool stood, const Row& now) {
    const size_t i = static_cast<uint8_t>(own_key[key_prefix().size()]);
    if (i == static_cast<size_t>(RowTag::kString)) found->may_have_string = true;
    if (i >= found->elements.size() || i == static_cast<size_t>(RowTag::kString)) return;
    found->has_rows[i] = found->has_rows[i] || !now.empty();
    found->elements[i] = found->elements[i] + (now.HasValue() ? 1 : 0) - (stood ? 1 : 0);
    found->newest_is_exact[i] = false;
    found->newest[i] = std::max(found->newest[i], NewestValueTime(now));
    if (i == static_cast<size_t>(RowTag::kHash) && now.HasValue() && !IsVisible(now, transaction_->now_ms()))
      ++found->expired_fields;
  });
}

// Leaves out the rows that this command has touched, because the index does not know their current state.
uint64_t KeyView::CountStoredExpiredFields() const {
  const std::string prefix = TagPrefix(RowTag::kHash);
  uint64_t expired = FieldExpiryIndex(transaction_, prefix).CountExpired(transaction_->now_ms());
  transaction_->VisitOwn(prefix, [&](std::string_view own_key, bool stood, const Row&) {
    if (stood && IsExpired(transaction_->GetBefore(own_key), transaction_->now_ms())) --expired;
  });
  return expired;
}

KeyType KeyView::Resolve(const Collections& found) const {
  std::optional<RowTag> shown;
  if (found.may_have_string && TypeOfString() == KeyType::kString) shown = RowTag::kString;
  for (const RowTag tag : storage::kRowTags) {
    const bool is_element = tag != RowTag::kHead && tag != RowTag::kString;
    if (!is_element || found.expired || found.elements[static_cast<size_t>(tag)] == 0) continue;
    if (!shown || !HasNewerValue(*shown, tag, found)) shown = tag;
  }
  return shown ? TypeOfTag(*shown) : KeyType::kNone;
}

// Whether the type has a value that is newer than all of its rival's. The type with the later bound usually
// wins, and its first rows show that.
bool KeyView::HasNewerValue(RowTag tag, RowTag rival, const Collections& found) const {
  const HybridTime rival_bound = found.newest[static_cast<size_t>(rival)];
  const HybridTime bound =
      tag == RowTag::kString ? NewestValueTime(row()) : found.newest[static_cast<size_t>(tag)];
  if (bound > rival_bound) {
    const HybridTime newest = NewestOf(tag, found, rival_bound + 1);
    return newest > rival_bound || newest > NewestOf(rival, found, newest);
  }
  const HybridTime rival_newest = NewestOf(rival, found, bound);
  return bound > rival_newest && NewestOf(tag, found, rival_newest + 1) > rival_newest;
}

// The time of the type's newest value, or of any value that is new enough.
HybridTime KeyView::NewestOf(RowTag tag, const Collections& found, HybridTime enough) const {
  if (tag == RowTag::kString) return NewestValueTime(row());
  const auto i = static_cast<size_t>(tag);
  if (found.newest_is_exact[i]) return found.newest[i];
  HybridTime newest = 0;
  transaction_->Scan(TagPrefix(tag), {}, [&](std::string_view, const Row& element) {
    newest = std::max(newest, NewestValueTime(element));
    return newest < std::min(enough, found.newest[i]);
  });
  return newest;
}

std::optional<uint64_t> KeyView::deadline() const {
  const KeyType shown = type();
  if (shown == KeyType::kNone) return std::nullopt;
  return shown == KeyType::kString ? DeadlineOfKey(*transaction_, row()) : collections().deadline_ms;
}

size_t KeyView::StoredBytes() const {
  const KeyType shown = type();
  if (shown > KeyType::kString) return BytesOfRows(transaction_, TagPrefix(TagOfType(shown)), Elements());
  const size_t bytes = row_key().size() + causality::EncodeRow(row()).size();
  if (!row().HasChunkedValue()) return bytes;
  const uint64_t chunks = ReadSummary(transaction_, key_prefix()).of(RowTag::kChunk).rows;
  return bytes + BytesOfRows(transaction_, TagPrefix(RowTag::kChunk), chunks);
}

uint64_t KeyView::Version() const {
  if (!exists()) return 0;
  uint64_t version = storage::RowHash(row_key(), causality::EncodeRow(row()));
  if (type() == KeyType::kString) return version;
  version += collections().expired_fields;
  const std::string head = TagPrefix(RowTag::kHead);
  version += storage::RowHash(head, causality::EncodeRow(transaction_->Get(head)));
  return version + ReadSummary(transaction_, key_prefix()).of(TagOfType(type())).digest;
}

HybridTime KeyView::WrittenAt() const {
  return type() > KeyType::kString ? collections().newest[static_cast<size_t>(type())] : row().MaxHlc();
}

bool KeyView::HasCollectionRows() const {
  if (!transaction_->MayHaveCollections()) return false;
  const auto& has_rows = collections().has_rows;
  return std::any_of(has_rows.begin(), has_rows.end(), [](bool has) { return has; });
}

// Counts the key only if the expiry hides a value. A head row alone does not count.
void KeyView::NoteIfExpired() const {
  // A value with an expiry takes at least two cells.
  const bool is_expired = row().cells.size() > 1 && row().HasValue() && HasStringExpired(row());
  if (is_expired || (transaction_->MayHaveCollections() && HasExpiredElements())) {
    NoteExpired(transaction_, row_key());
  } else if (HasOnlyExpiredFields()) {
    Notify(storage::KeyEventClass::kHash, "hexpired");
    if (!exists()) Notify(storage::KeyEventClass::kGeneric, "del");
  }
}

bool KeyView::HasOnlyExpiredFields() const {
  return transaction_->MayHaveCollections() && collections().expired_fields > 0 &&
         collections().elements[static_cast<size_t>(RowTag::kHash)] == 0;
}

bool KeyView::HasExpiredElements() const {
  const auto& elements = collections().elements;
  return collections().expired &&
         std::any_of(elements.begin(), elements.end(), [](uint64_t n) { return n > 0; });
}

bool KeyView::HidesOtherRows() const {
  return !row().empty() || std::ranges::any_of(storage::kRowTags, [this](RowTag tag) {
    return collections().has_rows[static_cast<size_t>(tag)] && tag != RowTag::kHead &&
           tag != TagOfType(type());
  });
}

void KeyView::Remove() {
  NoteIfExpired();
  if (HasCollectionRows()) {
    transaction_->RemoveScope(key_prefix());
  } else {
    transaction_->Clear(row_key());
  }
  Changed();
}

void KeyView::RemoveToOverwrite() {
  overwrites_ = transaction_->Wants(storage::KeyEventClass::kNewKey) && exists();
  Remove();
}

void KeyView::RemoveCollections() {
  for (const RowTag tag : storage::kRowTags) {
    if (!collections().has_rows[static_cast<size_t>(tag)] || tag == RowTag::kChunk) continue;
    if (tag == RowTag::kHead) {
      transaction_->Clear(TagPrefix(tag));
    } else {
      transaction_->RemoveScope(TagPrefix(tag));
    }
  }
  Changed();
}

void KeyView::ExpireAt(uint64_t deadline_ms) {
  const bool is_string = type() == KeyType::kString;
  SetDeadline(transaction_, TagPrefix(is_string ? RowTag::kString : RowTag::kHead), deadline_ms);
  Changed();
}

void KeyView::Persist() {
  const bool is_string = type() == KeyType::kString;
  RemoveDeadline(transaction_, TagPrefix(is_string ? RowTag::kString : RowTag::kHead));
  Changed();
}

void KeyView::PrepareWrite() {
  // If the summary rules out a string, its row has at most an expiry, which a collection leaves to the purge.
  const bool is_only_collection =
      transaction_->MayHaveCollections() && !collections().may_have_string && exists();
  const bool string_expired = !is_only_collection && HasStringExpired(row());
  const bool collections_expired = transaction_->MayHaveCollections() && collections().expired;
  const bool fields_expired = HasOnlyExpiredFields();
  if (string_expired || collections_expired || fields_expired) NoteIfExpired();
  if (string_expired) {
    ClearString(transaction_, row_key());
    Changed();
  }
  if (collections_expired || (fields_expired && !exists())) {
    RemoveCollections();
  } else if (fields_expired) {
    transaction_->RemoveScope(TagPrefix(RowTag::kHash));
    Changed();
  }
}

void KeyView::KeepDeadline() {
  // The key has not expired, so its deadline is not in the past.
  if (!WouldOutlive(*transaction_, transaction_->now_ms())) return;
  const std::optional<uint64_t> kept = deadline();
  if (!kept || !WouldOutlive(*transaction_, *kept)) return;
  SetDeadline(transaction_, TagPrefix(type() == KeyType::kString ? RowTag::kString : RowTag::kHead), *kept);
  row_ = nullptr;
}

void KeyView::Recount(RowTag tag, int64_t difference) {
  if (!collections_) return;
  uint64_t& elements = collections_->elements[static_cast<size_t>(tag)];
  elements += static_cast<uint64_t>(difference);
  if (elements == 0) return Changed();
  collections_->has_rows[static_cast<size_t>(tag)] = true;
  if (difference >= 0) collections_->shown = TypeOfTag(tag);
}

void KeyView::CopyElementsOf(const KeyView& from) {
  NoteIfNew();
  const RowTag tag = TagOfType(from.type());
  std::deque<ElementCopy> copies;  // a vector would move them all between two breaks
  const std::string source = from.TagPrefix(tag);
  transaction_->Scan(source, {}, [&](std::string_view element_key, const Row& element) {
    if (IsVisible(element, transaction_->now_ms()))
      copies.push_back({std::string(element_key.substr(source.size())), CopiedPayload(tag, element),
                        DeadlineOf(element), element.FirstPlace()});
    return true;
  });
  // The copies get new places, because those of another slot may be later than the next ones here.
  const bool has_places = InfoOf(tag).has_fields && copies.size() <= kOrderedFieldsMax;
  if (has_places) std::ranges::stable_sort(copies, {}, &ElementCopy::place);
  const bool is_new = !HadRows(tag);
  std::string row_key = TagPrefix(tag);
  const size_t prefix_size = row_key.size();
  for (; !copies.empty(); copies.pop_front()) {
    ElementCopy& copy = copies.front();
    transaction_->MayTakeBreak();
    if (transaction_->is_overfull()) continue;
    row_key.replace(prefix_size, std::string::npos, copy.element);
    if (is_new) transaction_->NoteAbsent(row_key);
    transaction_->AddValue(row_key, std::move(copy.payload), {},
                           has_places ? transaction_->NextPlace() : causality::Place());
    if (copy.deadline_ms) AddDeadline(transaction_, row_key, *copy.deadline_ms);
  }
  if (const auto deadline_ms = from.deadline())
    AddDeadline(transaction_, TagPrefix(RowTag::kHead), *deadline_ms);
  Changed();
}

}  // namespace orrery::types
