#include "orrery/storage/transaction.h"

#include <algorithm>
#include <utility>

#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/slot_row_key.h"
#include "storage/rows/attached_rows.h"
#include "storage/rows/shelf.h"
#include "storage/staged_changes.h"

namespace orrery::storage {

using causality::Cell;
using causality::CellId;
using causality::CellKind;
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
  peeked_.key().clear();
  peeked_.key().append(row_key);
  TouchedRow& touched = peeked_.mapped();
  touched.differs = touched.attached = touched.stood = touched.is_lent = false;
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
  if (!peeked_.empty() && peeked_.key() == row_key) return;
  StoredRow& stored = BeginPeeked(row_key).before;
  const auto bytes = ViewRow(row_key);
  if (!bytes.ok()) status_ = bytes.status();
  const bool exists = bytes.ok() && *bytes && Decode(**bytes, &stored.row);
  exists ? CountBytes((*bytes)->size()) : stored.row.cells.clear();
  stored.hash = exists && context_.expects_changes ? RowHash(row_key, **bytes) : 0;
}

TouchedRow& Transaction::TouchPeeked(TouchedRows::const_iterator next) {
  const auto left = std::exchange(newest_, touched_.insert(next, std::move(peeked_)));
  last_loaded_ = &**newest_;
  peeked_ = {};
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
  constexpr size_t kQuickToSearch = 16;
  if (touched_.size() > kQuickToSearch && newest_ && (*newest_)->first < row_key) {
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

void Transaction::ForgetUnchanged() {
  ForgetPeeked();
  attached_.reset();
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
        status_ = staged_->ChangeRow(row_key, touched.removed, touched.now);
      MayTakeBreak();
    }
  }
  ForgetTouched();
}

size_t Transaction::ChangedBytes() const {
  size_t bytes = staged_ ? staged_->bytes() : 0;
  for (OwnRowCursor own = OwnRows(); own.Valid(); own.Next()) {
    if (own.touched().differs) bytes += StagedChanges::BytesOf(own.key(), own.touched().now);
    MayTakeBreak();
  }
  return bytes;
}

Deck* Transaction::DeckOf(std::string_view prefix) {
  if (seed_ && !ORRERY_MUTATION("guessed-draws-use-a-deck")) return nullptr;
  if (deck_ == nullptr || deck_->prefix != prefix) deck_ = std::make_unique<Deck>(Deck{std::string(prefix)});
  return deck_.get();
}

void Transaction::Discard() {
  deck_.reset();
  key_events_.clear();
  store_ = &stored_;
  if (const auto staged = std::move(staged_)) staged->Discard([this] { MayTakeBreak(); });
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
  if (own != touched_.end() && own->first == row_key) return own->second.row();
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

bool Transaction::HasValue(std::string_view row_key) {
  MayTakeBreak();
  if (shelf_ == nullptr && !touched_.contains(row_key) && !IsInScope(row_key)) {
    if (context_.breaks != nullptr) context_.breaks->CountLookup(row_key);
    const auto bytes = ViewRow(row_key);
    if (bytes.ok() && (!*bytes || causality::SoleValue(**bytes))) return bytes->has_value();
  }
  return Peek(row_key, /*may_be_stored=*/true).HasValue();
}

TouchedRow* Transaction::Find(std::string_view row_key, IfAbsent if_absent) {
  if (last_loaded_ != nullptr && last_loaded_->first == row_key) return &last_loaded_->second;
  MayTakeBreak();
  const auto it = LowerBound(row_key);
  if (it != touched_.end() && it->first == row_key) return &(last_loaded_ = &*it)->second;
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

void Transaction::VisitOwn(std::string_view prefix, const OwnVisitor& visit) const {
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

void Transaction::AddValue(std::string_view row_key, std::string payload, causality::VersionVector past,
                           const causality::Place& place) {
  AddCell(row_key, {CellKind::kValue, context_.dot, context_.dot.counter, context_.hlc, std::move(payload),
                    std::move(past), place});
}

void Transaction::AddChunkedValue(std::string_view row_key, uint64_t birth, std::string layout,
                                  causality::VersionVector past) {
  AddCell(
      row_key,
      {CellKind::kValue, context_.dot, birth, context_.hlc, std::move(layout), std::move(past), {}, true});
}

void Transaction::AddChunk(std::string_view row_key, std::string payload) {
  AddCell(row_key,
          {CellKind::kChunk, context_.dot, context_.dot.counter, context_.hlc, std::move(payload), {}});
}

// The event's hybrid time is later than that of every cell in the slot.
causality::Place Transaction::NextPlace() {
  if (context_.feature_level < kPlacesLevel) return {};
  return {context_.hlc, places_given_++};
}

void Transaction::AddExpiry(std::string_view row_key, std::string payload) {
  AddCell(row_key,
          {CellKind::kExpiry, context_.dot, context_.dot.counter, context_.hlc, std::move(payload), {}});
}

// The increment that will be continued, if there is one.
const Cell* Transaction::LatestOwnIncrement(const Row& row) const {
  const Cell* latest = nullptr;
  for (const Cell& own : row.cells) {
    if (own.kind == CellKind::kIncrement && MayContinue(own) &&
        (latest == nullptr || own.birth > latest->birth)) {
      latest = &own;
    }
  }
  return latest;
}

void Transaction::FoldIncrements(std::string_view row_key, const Add& add) {
  const Row& row = Load(row_key).row();
  const Cell* latest = LatestOwnIncrement(row);
  const auto may_be_folded = [&](const Cell& cell) {
    const bool mine =
        cell.dot.actor.node == context_.dot.actor.node || ORRERY_MUTATION("increments-of-others-folded");
    return cell.kind == CellKind::kIncrement && mine && &cell != latest;
  };
  if (context_.folding == nullptr || latest == nullptr) return;
  if (std::none_of(row.cells.begin(), row.cells.end(), may_be_folded)) return;
  const FoldRule::Foldable foldable = context_.folding->FoldableIn(context_.slot);
  if (latest->birth > foldable.births_everywhere) return;
  std::vector<CellId> folded;
  Cell sum = *latest;
  for (const Cell& cell : row.cells) {
    if (!may_be_folded(cell)) continue;
    const bool ended = cell.dot.actor != context_.dot.actor;
    if (ended && !(foldable.pruned_incarnations && context_.clock->IsPruned(cell.dot.actor)) &&
        !ORRERY_MUTATION("increments-of-unpruned-incarnations-folded")) {
      ORRERY_MARK("increments of an unpruned incarnation stay");
      continue;
    }
    sum.payload = add(sum.payload, cell.payload);
    folded.push_back(cell.id());
    if (ended) ORRERY_MARK("increments of a pruned incarnation folded");
    if (!ended) ORRERY_MARK("increments of an earlier birth folded");
  }
  for (const CellId& id : folded) Remove(row_key, id);
  sum.dot = context_.dot;
  sum.hlc = context_.hlc;
  if (!folded.empty()) AddCell(row_key, std::move(sum));
}

void Transaction::AddIncrement(std::string_view row_key, const Combine& combine,
                               const causality::Place& place) {
  const Row& row = Load(row_key).row();
  Cell cell{CellKind::kIncrement, context_.dot, context_.dot.counter, context_.hlc, {}, {}, place};
  const Cell* latest = LatestOwnIncrement(row);
  if (latest != nullptr) cell.birth = latest->birth;
  cell.payload = combine(latest != nullptr ? std::string_view(latest->payload) : std::string_view());
  AddCell(row_key, std::move(cell));
}

void Transaction::AddCell(std::string_view row_key, Cell&& cell) {
  TouchedRow& touched = Load(row_key);
  ORRERY_CHECK(!touched.attached);
  has_changes_ = true;
  NoteCollection(row_key);
  if (deck_ != nullptr && row_key.starts_with(deck_->prefix) && !ORRERY_MUTATION("decks-lack-new-elements"))
    deck_.reset();
  const size_t payload_bytes = cell.payload.size();
  touched.Modify().Upsert(std::move(cell));
  touched.is_lent = false;
  CountChange(row_key, payload_bytes);
}

void Transaction::CountChange(std::string_view row_key, size_t payload_bytes) {
  const size_t bytes = row_key.size() + payload_bytes;
  CountBytes(bytes);
  bytes_until_check_ -= std::min(bytes_until_check_, bytes);
  if (bytes_until_check_ == 0 && !is_overfull_) CheckSize();
}

// CountChange counts a row each time that it changes, so only this sum decides.
void Transaction::CheckSize() {
  constexpr size_t kChecksPerLimitMax = 8;
  size_t bytes = 0;
  for (OwnRowCursor own = OwnRows(); own.Valid(); own.Next()) {
    MayTakeBreak();
    const TouchedRow& touched = own.touched();
    if (!touched.differs) continue;
    bool has_new_cell = false;
    for (const Cell& cell : touched.now.cells) {
      if (cell.dot != context_.dot) continue;
      has_new_cell = true;
      bytes += cell.payload.size();
    }
    if (has_new_cell || !touched.removed.empty()) bytes += own.key().size();
  }
  const size_t limit = context_.command_bytes_max;
  is_overfull_ = bytes > limit;
  if (is_overfull_ && status_.ok()) status_ = Status::Refused(kOverfull);
  bytes_until_check_ = std::max(limit - std::min(limit, bytes), limit / kChecksPerLimitMax);
}

void Transaction::Remove(std::string_view row_key, const CellId& id) {
  TouchedRow& touched = Load(row_key);
  ORRERY_CHECK(!touched.attached);
  if (!touched.Modify().Erase(id)) return;
  touched.is_lent = false;
  // A cell that this event itself has added exists nowhere else, so the event need not remove it.
  if (id.dot == context_.dot) return;
  touched.removed.push_back(id);
  has_changes_ = true;
}

void Transaction::Clear(std::string_view row_key) {
  TouchedRow& touched = Load(row_key);
  ORRERY_CHECK(!touched.attached);
  for (const Cell& cell : touched.row().cells) {
    if (cell.id().dot != context_.dot) touched.removed.push_back(cell.id());
  }
  has_changes_ = has_changes_ || !touched.removed.empty();
  touched.now.cells.clear();
  touched.differs = true;
  touched.is_lent = false;
  CountChange(row_key, 0);
}

void Transaction::RemoveScope(std::string_view prefix) {
  AddScope({std::string(prefix), *context_.clock});
}

void Transaction::RemoveUpTo(std::string_view prefix, std::string end, uint64_t shown) {
  AddScope({std::string(prefix), *context_.clock, std::move(end), shown});
}

void Transaction::RemoveAllBut(std::string_view prefix, std::vector<std::string> spared) {
  std::ranges::sort(spared);
  AddScope({std::string(prefix), *context_.clock, {}, 0, std::move(spared)});
  Stage();  // reads cannot correct an index for such a scope
}

// Changes scope.rows from the rows that are shown to those that are stored.
void Transaction::AddScope(causality::ScopeRemoval scope) {
  if (shelf_ != nullptr && !ORRERY_MUTATION("scopes-miss-shelved-rows")) {
    for (size_t i = shelf_->LowerBound(scope.prefix); i < shelf_->size() && scope.Spans(shelf_->KeyAt(i));
         ++i)
      Load(shelf_->KeyAt(i));
  }
  for (auto it = touched_.lower_bound(scope.prefix); it != touched_.end() && scope.Spans(it->first); ++it) {
    if (it->second.attached || !scope.Contains(it->first)) continue;
    if (!scope.end.empty())
      scope.rows = scope.rows + (it->second.stood ? 1 : 0) - (it->second.row().HasValue() ? 1 : 0);
    it->second.Modify().cells.clear();
    it->second.removed.clear();
    it->second.stood = false;
  }
  scopes_.Add(std::move(scope));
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

causality::Event Transaction::TakeEvent(std::vector<RowUpdate>* rows) {
  causality::Event event;
  std::vector<RowUpdate> unwanted;
  TakeEvent(&event, rows != nullptr ? rows : &unwanted);
  return event;
}

void Transaction::TakeEvent(causality::Event* event, std::vector<RowUpdate>* rows, ChangeSink* sink) {
  event->slot = context_.slot;
  event->dot = context_.dot;
  event->hlc = context_.hlc;
  event->scopes.clear();
  deck_.reset();
  attached_.reset();
  if (staged_) {
    Stage();
    event->changes.clear();
    rows->clear();
    if (status_.ok())
      status_ = staged_->MoveInto(event, rows, sink, std::bind_front(&Transaction::MayTakeBreakAfter, this));
    std::vector<KeyEvent> kept = std::move(key_events_);
    Discard();
    key_events_ = std::move(kept);
    return;
  }
  event->scopes.reserve(scopes_.size());
  for (; !scopes_.empty(); MayTakeBreak()) event->scopes.push_back(scopes_.TakeFirst());
  const size_t batch_size = sink != nullptr ? sink->batch_size() : SIZE_MAX;
  const size_t count_max = std::min(touched_.size() + (shelf_ ? shelf_->size() : 0), batch_size);
  event->changes.reserve(count_max);
  rows->reserve(count_max);
  size_t count = 0;
  // The changes of a large event reuse the memory of the entries before them.
  for (; BringFirstRow(); Forget(touched_.begin())) {
    MayTakeBreak();
    auto& [row_key, touched] = *touched_.begin();
    if (!touched.differs) continue;
    if (count == event->changes.size()) event->changes.emplace_back();
    if (count == rows->size()) rows->emplace_back();
    if (TakeChange(row_key, &touched, &event->changes[count], &(*rows)[count])) ++count;
    if (sink == nullptr || count < batch_size) continue;
    sink->Take(std::span(event->changes).first(count), std::span(*rows).first(count));
    count = 0;
  }
  event->changes.resize(count);
  rows->resize(count);
  ForgetTouched();
  has_changes_ = false;
}

// Returns false if the row ends as it began. *touched gets the old memory of *change and *update.
bool Transaction::TakeChange(std::string_view row_key, TouchedRow* touched, causality::RowChange* change,
                             RowUpdate* update) const {
  CountBytes(row_key.size() + touched->now.PayloadBytes());
  touched->now.CopyCellsOf(context_.dot, &change->added);
  if (change->added.empty() && touched->removed.empty()) return false;
  change->row_key.clear();
  change->row_key.append(row_key);
  change->removed.swap(touched->removed);
  update->after.cells.swap(touched->now.cells);
  update->before.row.cells.swap(touched->before.row.cells);
  const bool lacks_hash = !context_.expects_changes && !update->before.row.empty();
  update->before.hash =
      lacks_hash ? RowHash(row_key, causality::EncodeRow(update->before.row)) : touched->before.hash;
  return true;
}

}  // namespace orrery::storage
