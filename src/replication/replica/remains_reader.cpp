#include "replication/replica/remains_reader.h"

#include <utility>

namespace orrery::replication {

Status RemainsReader::ReadOn(RowBudget budget) {
  if (rows_) {
    rows_->Reopen();
  } else {
    rows_.emplace(replica_.RowsOfImage());
  }
  for (; rows_->Valid(); rows_->Next()) {
    causality::Row row;
    if (causality::DecodeRow(rows_->bytes(), &row))
      image_.rows.emplace_hint(image_.rows.end(), rows_->row_key(), std::move(row));
    budget.Spend(rows_->bytes().size());
    if (budget.is_spent()) {
      rows_->CloseAfterRow();
      return Status::Ok();
    }
  }
  Status status = rows_->status();
  image_.holes = rows_->TakeHoles();
  done_ = status.ok();
  rows_.reset();
  return status;
}

}  // namespace orrery::replication
