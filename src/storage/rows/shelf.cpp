#include "storage/rows/shelf.h"

#include <algorithm>

#include "orrery/base/check.h"
#include "orrery/base/codec.h"
#include "orrery/base/marks.h"
#include "orrery/causality/voided_set.h"

namespace orrery::storage {

// One row far off must not close the shelf for all the others.
bool Shelf::Takes(std::string_view row_key, const TouchedRow& row, std::string_view next_key) const {
  constexpr size_t kPayloadBytesMax = 1024;  // a copy of more would cost more than it saves
  if (row.before.row.PayloadBytes() + row.now.PayloadBytes() > kPayloadBytesMax) return false;
  if (records_.empty()) return true;
  return row_key < next_key ? KeyOf(records_.back()) < row_key : row_key < KeyOf(records_.front());
}

void Shelf::Add(std::string_view row_key, const TouchedRow& row) {
  record_.clear();
  Encoder out(&record_);
  out.PutBytes(row_key);
  out.PutU8(row.stood ? 1 : 0);
  out.PutU64(row.before.hash);
  out.PutVarint(row.before.dropped_bytes);
  for (const causality::Row* const state : {&row.before.row, &row.now}) {
    state->empty() ? row_.clear() : causality::EncodeRow(*state, &row_);
    out.PutBytes(row_);
  }
  if (!ORRERY_MUTATION("shelved-rows-lose-their-removals")) {
    for (const causality::CellId& id : row.removed) causality::EncodeCellId(id, &out);
  }

  constexpr size_t kFirstPieceBytes = 4096, kDoublingsMax = 6;
  if (pieces_.empty() || pieces_.back().size() + record_.size() > pieces_.back().capacity()) {
    const size_t bytes = kFirstPieceBytes << std::min(pieces_.size(), kDoublingsMax);
    pieces_.emplace_back().reserve(std::max(bytes, record_.size()));
  }
  const std::string_view piece = pieces_.back().append(record_);
  const std::string_view record = piece.substr(piece.size() - record_.size());
  const bool is_first = !records_.empty() && row_key < KeyOf(records_.front());
  is_first ? records_.push_front(record) : records_.push_back(record);
}

std::string_view Shelf::KeyOf(std::string_view record) {
  return Decoder(record).GetBytes();
}

// The command mostly asks for its next row, which is beyond one of the ends.
size_t Shelf::LowerBound(std::string_view row_key) const {
  if (records_.empty() || KeyOf(records_.back()) < row_key) return size();
  if (row_key <= KeyOf(records_.front())) return 0;
  return static_cast<size_t>(std::ranges::lower_bound(records_, row_key, {}, KeyOf) - records_.begin());
}

void Shelf::Read(size_t index, TouchedRow* row) const {
  Decoder in(records_[index]);
  in.GetBytes();
  row->differs = true;
  row->stood = in.GetU8() != 0;
  row->before.hash = in.GetU64();
  row->before.dropped_bytes = in.GetVarint();
  for (causality::Row* const state : {&row->before.row, &row->now}) {
    const std::string_view bytes = in.GetBytes();
    if (bytes.empty()) state->cells.clear();
    ORRERY_CHECK(bytes.empty() || causality::DecodeRow(bytes, state));
  }
  row->removed.clear();
  while (in.ok() && in.remaining() > 0) row->removed.push_back(causality::DecodeCellId(&in));
  ORRERY_CHECK(in.ok());
}

bool OwnRowCursor::TryNextShelved() {
  if (next_shelved_ == shelf_->size() || ORRERY_MUTATION("walks-miss-shelved-rows")) return false;
  key_ = shelf_->KeyAt(next_shelved_);
  if (next_touched_ != touched_.end() && next_touched_->first <= key_) {
    if (next_touched_->first == key_) ++next_shelved_;
    return false;
  }
  if (!key_.starts_with(prefix_)) return false;
  shelf_->Read(next_shelved_++, &decoded_);
  row_ = &decoded_;
  return true;
}

}  // namespace orrery::storage
