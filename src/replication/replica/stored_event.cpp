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
      done_{0, unstored_},
      after_slice_(done_) {
  if (std::ranges::all_of(urgent_.scopes, IsWithinAKey)) scopes_.swap(urgent_.scopes);
  for (const causality::ScopeRemoval& scope : scopes_) NoteKeyOf(scope.prefix);
}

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

bool StoredEvent::StoreNextPiece(const SliceSizes& sizes) {
  const auto is_at_end = [this] { return unstored_.changes_left() == 0 || !unstored_.ok(); };
  if (pieces_ > 0 && is_at_end()) return true;
  std::string_view piece = encoded_->bytes;
  if (pieces_ > 0) piece.remove_prefix(piece.size() - unstored_.bytes_left());
  causality::RowChange change;
  for (size_t changes = 0; changes <= sizes.unsliced_max && unstored_.Next(&change); ++changes) {
    change.row_key == storage::kCommitRecordsRow ? urgent_.changes.push_back(change)
                                                 : NoteKeyOf(change.row_key);
    if (piece.size() - unstored_.bytes_left() >= sizes.slice_bytes) break;
  }
  piece.remove_suffix(unstored_.bytes_left());
  if (!ORRERY_MUTATION("unfinished-events-not-stored"))
    store_.Put(storage::Table::kSlots, SliceKey(encoded_->slot, kMark, pieces_), piece);
  ++pieces_;
  // The removal of a damaged file can bring back the pieces of an earlier event.
  if (is_at_end()) store_.Delete(storage::Table::kSlots, SliceKey(encoded_->slot, kMark, pieces_));
  return is_at_end();
}

void StoredEvent::DeletePieces() {
  for (uint64_t number = 0; number < pieces_; ++number)
    store_.DeleteOfSize(storage::Table::kSlots, SliceKey(encoded_->slot, kMark, number),
                        encoded_->bytes.size() / pieces_);
}

// ---- slices ----

Result<causality::Event> StoredEvent::NextSlice(const SliceSizes& sizes) {
  causality::Event slice{urgent_.slot, urgent_.dot, urgent_.hlc, {}, {}};
  auto& [scope, changes] = after_slice_ = done_;
  size_t room = sizes.slice;
  for (; room > 0 && scope < scopes_.size(); --room) slice.scopes.push_back(scopes_[scope++]);
  room = std::min(room, changes.changes_left());
  slice.changes.reserve(room);
  for (; room > 0 && done_.changes.bytes_left() - changes.bytes_left() < sizes.slice_bytes; --room)
    changes.Next(&slice.changes.emplace_back());
  if (!changes.ok()) return Status::Corruption("an unfinished event does not decode");
  return slice;
}

bool StoredEvent::EndSlice() {
  done_ = after_slice_;
  return done_.scope == scopes_.size() && done_.changes.changes_left() == 0;
}

}  // namespace orrery::replication
