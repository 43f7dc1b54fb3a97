#include "orrery/storage/transaction.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/base/short_bytes.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/slot_row_key.h"
#include "storage/rows/attached_rows.h"
#include "storage/rows/shelf.h"
#include "storage/staged_changes.h"

namespace orrery::storage {

using causality::Row;

Transaction::Transaction(const RowStore& store, const Context& context)
    : stored_(store), store_(&store), context_(context) {}
Transaction::Transaction(Transaction&&) noexcept = default;
Transaction::~Transaction() {
  context_.breaks = nullptr;
  ForgetTouched();
}

std::vector<TouchedRows::node_type>& Transaction::SpareEntries() {
  static thread_local std::vector<TouchedRows::node_type> spare;
  return spare;
}

TouchedRow& Transaction::BeginPeeked(std::string_view row_key) {
  if (context_.breaks != nullptr) context_.breaks->CountLookup(row_key);
  if (std::vector<TouchedRows::node_type>& spare = SpareEntries(); peeked_.empty() && !spare.empty()) {
    peeked_ = std::move(spare.back());
    spare.pop_back();
  } else if (peeked_.empty()) {
    TouchedRows maker;
    peeked_ = maker.extract(maker.try_emplace(std::string(row_key)).first);
    return peeked_.mapped();
  }
  AssignBytes(row_key, &peeked_.key());
  TouchedRow& touched = peeked_.mapped();
  touched.differs = touched.attached = touched.stood = touched.is_lent = false;
  touched.before.dropped_bytes = 0;
  touched.removed.clear();
  return touched;
}

bool Transaction::Decode(std::string_view bytes, Row* row) {
  if (causality::DecodeRow(bytes, row)) return true;
  status_ = Status::Corruption("row does not decode");
  return false;
}

std::optional<std::string_view> Transaction::FindAttached(std::string_view row_key) const {
  return attached_ != nullptr ? attached_->Find(row_key) : std::nullopt;
}

// A key is in one slot, so it has either attached rows or others. A walk over many keys stays in our slot.
std::span<const EncodedRows::KeyAndRow> Transaction::AttachedUnder(std::string_view prefix) const {
  if (attached_ == nullptr || KeyPrefixSize(prefix) == 0) return {};
  return attached_->Under(prefix);
}

Result<std::optional<std::string_view>> Transaction::ViewRow(std::string_view row_key) const {
  if (const auto attached = FindAttached(row_key)) return attached;
  return store_->View(Table::kRows, SlotRowKey(context_.slot, row_key).view());
}

void Transaction::ReadPeeked(std::string_view row_key) {
  if (!peeked_.empty() && EqualBytes(peeked_.key(), row_key))
    return CountReadAgain(peeked_.mapped().before.row);
  StoredRow& stored = BeginPeeked(row_key).before;
  const auto bytes = ViewRow(row_key);
  if (!bytes.ok()) status_ = bytes.status();
  const bool exists = bytes.ok() && *bytes && Decode(**bytes, &stored.row);
  exists ? CountBytes((*bytes)->size()) : stored.row.cells.clear();
  read_bytes_ += exists ? (*bytes)->size() : 0;
  stored.hash = exists && context_.expects_changes ? RowHash(row_key, **bytes) : 0;
}

TouchedRow& Transaction::TouchPeeked(TouchedRows::const_iterator next) {
  const auto left = std::exchange(newest_, touched_.insert(next, std::move(peeked_)));
  last_loaded_ = &**newest_;
  peeked_ = {};
  if (!keeps_old_rows() && left && (*left)->second.differs && open_cursors_ == 0)
    (*left)->second.before.Drop();
  if (touched_.size() > context_.unshelved_rows && left) MayShelve(*left, last_loaded_->first);
  return last_loaded_->second;
}

// A change ends all references to its row.
void Transaction::MayShelve(TouchedRows::const_iterator left, std::string_view next_key) {
  const auto& [row_key, touched] = *left;
  if (!touched.differs || open_cursors_ > 0) return;
  if (touched.is_lent && !ORRERY_MUTATION("lent-rows-shelved")) return;
  if (shelf_ == nullptr) shelf_ = std::make_unique<Shelf>();
  if (!shelf_->Takes(row_key, touched, next_key)) return;
  ORRERY_MARK("changed row shelved");
  shelf_->Add(row_key, touched);
  Recycle(touched_.extract(left));
}

// Returns null if the shelf lacks the row. REQUIRES: so does `touched_`, whose next row is `next`.
TouchedRow* Transaction::Unshelve(std::string_view row_key, TouchedRows::const_iterator next) {
  if (shelf_ == nullptr || ORRERY_MUTATION("reads-miss-shelved-rows")) return nullptr;
  const size_t index = shelf_->LowerBound(row_key);
  return index < shelf_->size() && shelf_->KeyAt(index) == row_key ? &Unshelve(index, next) : nullptr;
}

// The shelf keeps its copy. So the row is never shelved again, and `newest_` need not know of it.
TouchedRow& Transaction::Unshelve(size_t index, TouchedRows::const_iterator next) {
  shelf_->Read(index, &BeginPeeked(shelf_->KeyAt(index)));
  return touched_.insert(next, std::exchange(peeked_, {}))->second;
}

// For taking all rows in order. Makes the first one that of `touched_`. Returns false if there is none.
bool Transaction::BringFirstRow() {
  if (shelf_ == nullptr || shelf_->size() == 0) return !touched_.empty();
  const auto order =
      touched_.empty() ? std::strong_ordering::less : shelf_->KeyAt(0) <=> touched_.begin()->first;
  if (std::is_lt(order)) Unshelve(size_t{0}, touched_.begin());
  if (std::is_lteq(order)) shelf_->RemoveFirst();
  return true;
}

OwnRowCursor Transaction::OwnRows(std::string_view prefix, std::string_view from) const {
  return {touched_, shelf_.get(), prefix, std::max(prefix, from)};
}

void Transaction::Recycle(TouchedRows::node_type entry) {
  constexpr size_t kSpareMax = 64;
  std::vector<TouchedRows::node_type>& spare = SpareEntries();
  if (spare.size() < kSpareMax && IsWorthReusing(entry.key(), entry.mapped().before.row, entry.mapped().now))
    spare.push_back(std::move(entry));
}

void Transaction::Forget(TouchedRows::const_iterator row) {
  last_loaded_ = nullptr;
  newest_.reset();
  Recycle(touched_.extract(row));
}

// A command with many rows touches them in order, so the place is mostly right after the newest one.
TouchedRows::iterator Transaction::LowerBound(std::string_view row_key) {
  if (keeps_many_rows() && newest_ && (*newest_)->first < row_key) {
    const auto next = *newest_ == std::prev(touched_.end()) ? touched_.end() : std::next(*newest_);
    if (next == touched_.end() || row_key <= next->first) return next;
  }
  return touched_.lower_bound(row_key);
}

void Transaction::ForgetPeeked() {
  if (!peeked_.empty()) Recycle(std::exchange(peeked_, {}));
}

void Transaction::ForgetTouched() {
  ForgetPeeked();
  attached_.reset();
  shelf_.reset();
  for (; !touched_.empty(); MayTakeBreak()) Forget(touched_.begin());
}

void Transaction::Pause() const {
  context_.breaks->Take();
  if (after_break_ != nullptr) (*after_break_)();
}

void Transaction::ForgetUnchanged() {
  attached_.reset();
  ForgetReads();
}

void Transaction::ForgetReads() {
  ForgetPeeked();
  for (auto next = touched_.begin(); next != touched_.end(); MayTakeBreak()) {
    if (const auto row = next++; !row->second.differs) Forget(row);
  }
}

void Transaction::NextCommand() {
  ++command_index_;
  bytes_until_check_ = context_.command_bytes_max;
  last_loaded_ = nullptr;
  expired_keys_ = 0;
  if (attached_ != nullptr) ForgetUnchanged();
  if (SlowsDownReads()) Stage();
}

// A read corrects the derived tables for each touched row, or even builds an order from scratch.
// Staging ends that, but costs as much as applying the changes. Most scripts end before it pays. The rest
// will stage most of their rows anyway, so they do it early.
bool Transaction::SlowsDownReads() const {
  constexpr size_t kTouchedMax = 32, kTouchedMaxOnceStaged = 8;
  if (shelf_ != nullptr) return true;
  if (touched_.size() + scopes_.size() > (staged_ ? kTouchedMaxOnceStaged : kTouchedMax)) return true;
  if (!MayHaveCollections() || context_.observer == nullptr) return false;
  return std::ranges::any_of(touched_, [this](const auto& entry) {
    return entry.second.differs && context_.observer->IsSlowUntilIndexed(entry.first);
  });
}

void Transaction::Stage() {
  if (changed()) {
    ORRERY_CHECK(context_.observer != nullptr);
    if (!staged_)
      staged_ = std::make_unique<StagedChanges>(stored_, context_.observer, context_.slot, context_.dot);
    store_ = &staged_->view();
    has_changes_ = true;
    for (; !scopes_.empty(); MayTakeBreak()) {
      causality::ScopeRemoval scope = scopes_.TakeFirst();
      if (status_.ok()) status_ = staged_->RemoveScope(std::move(scope), [this] { TakeBreak(); });
    }
    for (; BringFirstRow(); Forget(touched_.begin())) {
      const auto& [row_key, touched] = *touched_.begin();
      CountBytes(row_key.size() + touched.row().PayloadBytes());
      if (status_.ok() && touched.differs)
        status_ = staged_->ChangeRow(row_key, touched.removed, touched.now, keeps_old_rows());
      MayTakeBreak();
    }
  }
  ForgetTouched();
}

void Transaction::AddKeyEvent(KeyEvent event) {
  // The vector may have twice the room that it needs.
  if (!ORRERY_MUTATION("notifications-are-free")) key_event_bytes_ += 2 * sizeof(event) + event.key.size();
  key_events_.push_back(std::move(event));
}

size_t Transaction::ChangedBytes() const {
  size_t bytes = key_event_bytes_ + (staged_ ? staged_->bytes() : 0);
  for (OwnRowCursor own = OwnRows(); own.Valid(); own.Next()) {
    if (own.touched().differs) bytes += StagedChanges::BytesOf(own.key(), own.touched().now);
    MayTakeBreak();
  }
  return bytes;
}

Deck* Transaction::DeckOf(std::string_view prefix) {
  if (deck_ == nullptr || deck_->prefix != prefix || deck_->now_ms != now_ms())
    deck_ = std::make_unique<Deck>(Deck{std::string(prefix), now_ms()});
  return deck_.get();
}

void Transaction::Discard() {
  deck_.reset();
  key_events_.clear();
  key_event_bytes_ = 0;
  store_ = &stored_;
  staged_.reset();
  for (; !scopes_.empty(); MayTakeBreak()) scopes_.TakeFirst();
  ForgetTouched();
  has_changes_ = false;
  expired_keys_ = 0;
}

const Row& Transaction::Lend(TouchedRow* touched) {
  touched->is_lent = true;
  return touched->row();
}

const Row& Transaction::Get(std::string_view row_key) {
  return Lend(&Load(row_key));
}

const Row& Transaction::Peek(std::string_view row_key, bool may_be_stored) {
  MayTakeBreak();
  const auto own = LowerBound(row_key);
  if (own != touched_.end() && own->first == row_key)
    return CountReadAgain(own->second.row()), own->second.row();
  if (const TouchedRow* const shelved = Unshelve(row_key, own)) return shelved->row();
  if ((!may_be_stored && !FindAttached(row_key)) || IsInScope(row_key)) return kNoRow;
  ReadPeeked(row_key);
  return peeked_.mapped().before.row;
}

const Row& Transaction::GetIfAny(std::string_view row_key) {
  last_loaded_ = nullptr;  // a command that names one element again and again must take breaks, too
  TouchedRow* const touched = Find(row_key, IfAbsent::kReturnNull);
  return touched != nullptr ? Lend(touched) : kNoRow;
}

// Empty if the row does not exist. nullopt if only Peek can tell what the command sees.
std::optional<std::string_view> Transaction::ViewIfUntouched(std::string_view row_key) {
  MayTakeBreak();
  if (shelf_ != nullptr || touched_.contains(row_key) || IsInScope(row_key)) return std::nullopt;
  if (context_.breaks != nullptr) context_.breaks->CountLookup(row_key);
  const auto bytes = ViewRow(row_key);
  if (!bytes.ok() || (*bytes && (*bytes)->empty())) return std::nullopt;
  return bytes->value_or("");
}

bool Transaction::HasValue(std::string_view row_key) {
  if (const auto bytes = ViewIfUntouched(row_key); bytes && (bytes->empty() || causality::SoleValue(*bytes)))
    return !bytes->empty();
  return Peek(row_key, /*may_be_stored=*/true).HasValue();
}

// Only one actor writes the chunks of a value, so a row has one cell.
std::string_view Transaction::PeekChunk(std::string_view row_key) {
  if (const auto bytes = ViewIfUntouched(row_key)) {
    if (bytes->empty()) return {};
    CountBytes(bytes->size());  // it may have come from the disk
    if (const auto payload = causality::SoleChunk(*bytes)) return *payload;
  }
  const Row& row = Peek(row_key, /*may_be_stored=*/true);
  return row.empty() ? std::string_view() : row.cells.front().payload;
}

TouchedRow* Transaction::Find(std::string_view row_key, IfAbsent if_absent) {
  if (last_loaded_ != nullptr && EqualBytes(last_loaded_->first, row_key)) return &last_loaded_->second;
  MayTakeBreak();
  const auto it = LowerBound(row_key);
  if (it != touched_.end() && it->first == row_key)
    return CountReadAgain(it->second.row()), &(last_loaded_ = &*it)->second;
  if (TouchedRow* const shelved = Unshelve(row_key, it)) return shelved;
  // A scope removes everything that the clock before this event covers, which includes all stored cells.
  const bool is_removed = IsInScope(row_key);
  if (is_removed && if_absent == IfAbsent::kReturnNull) return nullptr;
  ReadPeeked(row_key);
  if (peeked_.mapped().before.row.empty() && if_absent == IfAbsent::kReturnNull) return nullptr;
  TouchedRow& touched = TouchPeeked(it);
  if (is_removed) touched.Modify().cells.clear();
  touched.attached = FindAttached(row_key).has_value();
  touched.stood = !touched.attached && touched.row().HasValue();
  return &touched;
}

void Transaction::NoteAbsent(std::string_view row_key) {
  MayTakeBreak();
  const auto next = LowerBound(row_key);
  // After RemoveScope, rows may seem absent although the store has them.
  if (!scopes_.empty() || (next != touched_.end() && next->first == row_key)) return;
  if (Unshelve(row_key, next) != nullptr) return;
  Prefetch(row_key);  // it is about to be added
  BeginPeeked(row_key).before.Clear();
  TouchPeeked(next);
}

void Transaction::Prefetch(std::string_view row_key) const {
  store_->PrefetchKey(store_->HintFor(Table::kRows, SlotRowKey(context_.slot, row_key)));
}

Row Transaction::GetBefore(std::string_view row_key) {
  StoredRow stored;
  if (Status s = ReadStoredRow(*store_, context_.slot, row_key, &stored); !s.ok()) status_ = s;
  return std::move(stored.row);
}

void Transaction::VisitOwn(std::string_view prefix, OwnVisitor visit) const {
  if (is_untouched()) return;
  if (const auto rows = AttachedUnder(prefix); !rows.empty()) {
    Row row;
    for (const auto& [row_key, bytes] : rows) {
      if (causality::DecodeRow(bytes, &row)) visit(row_key, /*stood=*/false, row);
      MayTakeBreakAfter(bytes.size());
    }
    return;
  }
  for (OwnRowCursor own = OwnRows(prefix); own.Valid(); own.Next()) {
    visit(own.key(), own.touched().stood, own.touched().row());
    MayTakeBreak();
  }
}

void Transaction::NoteCollection(std::string_view row_key) {
  if (!MayHaveCollections()) own_collections_ = IsCollectionRow(row_key);
}

bool Transaction::Attach(const EncodedRows& rows) {
  if (rows.empty()) return true;
  Row decoded;
  for (const auto& [row_key, bytes] : rows) {
    if (!causality::DecodeRow(bytes, &decoded)) return false;
    NoteCollection(row_key);
    MayTakeBreakAfter(bytes.size());
  }
  attached_ = std::make_unique<AttachedRows>(rows, std::bind_front(&Transaction::MayTakeBreakAfter, this));
  // An earlier command may have found some of these rows absent. ForgetUnchanged keeps those in a scope.
  ForgetPeeked();
  for (auto next = touched_.begin(); next != touched_.end();) {
    if (const auto row = next++; FindAttached(row->first)) Forget(row);
  }
  return true;
}

}  // namespace orrery::storage
