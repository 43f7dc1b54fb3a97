#include "replication/coordinator/event_packer.h"

#include <functional>
#include <memory>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

void EventPacker::Check(std::span<const causality::RowChange> changes,
                        std::span<const storage::RowUpdate> rows) {
  for (size_t i = 0; i < changes.size(); ++i, breaks_.AfterRow()) {
    content_bytes_ += ContentBytesOf(changes[i]);
    if (status_.ok() && i < rows.size()) status_ = CheckRowSize(options_, rows[i].after);
  }
  if (status_.ok()) status_ = CheckEventSize(options_, content_bytes_);
}

void EventPacker::Take(std::span<const causality::RowChange> changes,
                       std::span<const storage::RowUpdate> rows) {
  ORRERY_MARK("changes encoded before their event is complete");
  Check(changes, rows);
  if (!status_.ok()) return;
  for (const causality::RowChange& change : changes) {
    taken_.Append(change);
    breaks_.AfterRow(ContentBytesOf(change));
  }
}

Result<causality::EventPtr> EventPacker::Pack(causality::Event* rest, std::vector<storage::RowUpdate>* rows) {
  causality::Event& event = *rest;
  causality::EventPtr packed;
  Check(event.changes, *rows);
  for (; !rows->empty(); breaks_.AfterRow()) rows->pop_back();
  if (status_.ok()) {
    const auto after_row = std::bind_front(&storage::Breaks::AfterRow, &breaks_);
    packed = std::make_shared<const causality::EncodedEvent>(causality::EncodedEvent{
        event.slot, event.dot, causality::EncodeLargeEvent(event, after_row, std::move(taken_))});
    status_ = CheckEventSize(options_, packed->bytes.size());
  }
  for (; !event.changes.empty(); event.changes.pop_back())
    breaks_.AfterRow(ContentBytesOf(event.changes.back()));
  for (; !event.scopes.empty(); breaks_.AfterRow()) event.scopes.pop_back();
  if (!status_.ok()) return status_;
  return packed;
}

}  // namespace orrery::replication
