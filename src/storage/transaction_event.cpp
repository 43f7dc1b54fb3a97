// How a Transaction turns its changes into an event.

#include <algorithm>
#include <functional>
#include <utility>

#include "orrery/base/short_bytes.h"
#include "orrery/storage/transaction.h"
#include "storage/rows/attached_rows.h"
#include "storage/rows/shelf.h"
#include "storage/staged_changes.h"

namespace orrery::storage {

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
  const bool may_have_temporary_keys = command_index_ > 1 && context_.observer != nullptr;
  for (; !scopes_.empty(); MayTakeBreak()) {
    causality::ScopeRemoval scope = scopes_.TakeFirst();
    if (!may_have_temporary_keys || !IsOfTemporaryKey(scope, *context_.observer, context_.slot, stored_))
      event->scopes.push_back(std::move(scope));
  }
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
  AssignBytes(row_key, &change->row_key);
  change->removed.swap(touched->removed);
  update->after.cells.swap(touched->now.cells);
  update->before.row.cells.swap(touched->before.row.cells);
  update->before.dropped_bytes = touched->before.dropped_bytes;
  const bool lacks_hash = !context_.expects_changes && !update->before.row.empty();
  update->before.hash =
      lacks_hash ? RowHash(row_key, causality::EncodeRow(update->before.row)) : touched->before.hash;
  return true;
}

}  // namespace orrery::storage
