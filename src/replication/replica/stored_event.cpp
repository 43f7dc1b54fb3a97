#include "replication/replica/stored_event.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "replication/replica/slice_keys.h"

namespace orrery::replication {
namespace {

bool IsWithinAKey(const causality::ScopeRemoval& scope) {
  return storage::KeyPrefixSize(scope.prefix) > 0;
}

}  // namespace

StoredEvent::StoredEvent(causality::EventPtr encoded, storage::RowStore* store)
    : encoded_(std::move(encoded)),
      store_(*store),
      unstored_(encoded_->bytes, &urgent_),
      done_(unstored_),
      after_slice_(done_) {}

std::unique_ptr<StoredEvent> StoredEvent::Load(SlotId slot, storage::RowStore* store) {
  std::string bytes;
  uint64_t pieces = 0;
  for (;; ++pieces) {
    const auto piece = store->View(storage::Table::kSlots, SliceKey(slot, kMark, pieces));
    if (!piece.ok()) return nullptr;
    if (!*piece) break;
    bytes.append(**piece);
  }
  causality::EventPtr encoded = causality::EventPtrFromBytes(bytes);
  if (encoded == nullptr) return nullptr;
  auto event = std::make_unique<StoredEvent>(std::move(encoded), store);
  event->pieces_ = pieces;
  return event;
}

// ---- pieces ----

void StoredEvent::NoteKeyOf(std::string_view row_key) {
  if (key_prefixes_.empty() || !row_key.starts_with(key_prefixes_.back()))
    key_prefixes_.emplace_back(row_key.substr(0, storage::KeyPrefixSize(row_key)));
}

size_t StoredEvent::CheckNext(causality::RowChange* change) {
  if (const auto scope = unstored_.NextScope()) {
    IsWithinAKey(*scope) ? NoteKeyOf(scope->prefix) : urgent_.scopes.push_back(*scope);
    return scope->steps();
  }
  if (!unstored_.Next(change)) return 0;
  change->row_key == storage::kCommitRecordsRow ? urgent_.changes.push_back(*change)
                                                : NoteKeyOf(change->row_key);
  return 1;
}

bool StoredEvent::StoreNextPiece(const SliceSizes& sizes) {
  if (pieces_ > 0 && unstored_.is_at_end()) return true;
  std::string_view piece = encoded_->bytes;
  if (pieces_ > 0) piece.remove_prefix(piece.size() - unstored_.bytes_left());
  causality::RowChange change;
  for (size_t steps = 0; steps <= sizes.unsliced_max && !unstored_.is_at_end();) {
    steps += CheckNext(&change);
    if (piece.size() - unstored_.bytes_left() >= sizes.slice_bytes) break;
  }
  piece.remove_suffix(unstored_.bytes_left());
  if (!ORRERY_MUTATION("unfinished-events-not-stored"))
    store_.Put(storage::Table::kSlots, SliceKey(encoded_->slot, kMark, pieces_), piece);
  ++pieces_;
  // The removal of a damaged file can bring back the pieces of an earlier event.
  if (unstored_.is_at_end()) store_.Delete(storage::Table::kSlots, SliceKey(encoded_->slot, kMark, pieces_));
  return unstored_.is_at_end();
}

void StoredEvent::DeletePieces() {
  for (uint64_t number = 0; number < pieces_; ++number)
    store_.DeleteOfSize(storage::Table::kSlots, SliceKey(encoded_->slot, kMark, number),
                        encoded_->bytes.size() / pieces_);
}

// ---- slices ----

Result<causality::Event> StoredEvent::NextSlice(const SliceSizes& sizes) {
  causality::Event slice{urgent_.slot, urgent_.dot, urgent_.hlc, {}, {}};
  causality::EventReader& reader = after_slice_ = done_;
  size_t room = sizes.slice;
  while (auto scope = room > 0 ? reader.NextScope() : std::nullopt) {
    room -= std::min(room, scope->steps());
    slice.scopes.push_back(*std::move(scope));
  }
  room = (room + kStepsPerChange - 1) / kStepsPerChange;
  if (index_ahead_ && !ORRERY_MUTATION("slices-pass-the-indexed-stretch"))
    room = std::min(room, reader.changes_left() - index_ahead_->changes_after());
  const size_t scope_bytes = done_.bytes_left() - reader.bytes_left();
  slice.changes = reader.NextChanges(room, sizes.slice_bytes - std::min(sizes.slice_bytes, scope_bytes));
  if (!reader.ok()) return Status::Corruption("an unfinished event does not decode");
  return slice;
}

void StoredEvent::Shorten(causality::Event* slice, size_t changes) {
  ORRERY_MARK("slice shortened for its old rows");
  slice->changes.resize(changes);
  if (ORRERY_MUTATION("shortened-slices-lose-their-rest")) return;
  after_slice_ = done_;
  for (size_t i = 0; i < slice->scopes.size(); ++i) after_slice_.NextScope();
  after_slice_.NextChanges(changes, SIZE_MAX);
}

void StoredEvent::EndScope() {
  ++scopes_done_;
  progress_.done_to.clear();
  progress_.walk.reset();
}

bool StoredEvent::EndSlice() {
  done_ = after_slice_;
  scopes_done_ = 0;
  if (index_ahead_ && done_.changes_left() <= index_ahead_->changes_after()) index_ahead_.reset();
  return done_.is_at_end();
}

}  // namespace orrery::replication
