#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "commands/handlers/handler_support.h"
#include "orrery/base/marks.h"
#include "orrery/commands/command.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/element.h"
#include "orrery/types/expiry.h"

namespace orrery::commands {

/// Writes the reply of a fetch: an array of row keys and rows.
class RowsReply {
 public:
  using RowKeys = std::set<std::string, std::less<>>;

  explicit RowsReply(CommandContext& context) : context_(context), start_(context.reply.Position()) {}

  void Add(std::string_view row_key, const causality::Row& row) {
    if (context_.request.is_guess && MayDifferAtCoordinator(row) && !ORRERY_MUTATION("own-cells-guessed"))
      return context_.transaction.Fail(Status::Unavailable(storage::kMadeUpDot));
    context_.reply.BulkString(row_key);
    causality::EncodeRow(row, &encoded_);
    context_.reply.BulkString(encoded_);
    ++rows_;
  }
  const causality::Row& Pick(std::string_view key, storage::RowTag tag, std::string_view element = {}) {
    const std::string row_key = storage::EncodeRowKey({context_.db(), key, tag, element});
    const causality::Row& row = context_.transaction.Get(row_key);
    if (!row.empty()) Add(row_key, row);
    return row;
  }
  void AddAllUnder(std::string_view prefix) {
    context_.transaction.Scan(prefix, {}, [this](std::string_view row_key, const causality::Row& row) {
      Add(row_key, row);
      return !context_.reply.has_overflowed();
    });
  }
  /// Adds visible rows with this prefix until the reply has that many rows. `added` has their keys so far.
  void FillUp(std::string_view prefix, size_t rows, const RowKeys& added = {}) {
    if (rows_ >= rows) return;
    context_.transaction.Scan(prefix, {}, [&](std::string_view row_key, const causality::Row& row) {
      if (types::IsVisible(row, context_.transaction.now_ms()) && !added.contains(row_key)) Add(row_key, row);
      return rows_ < rows;
    });
  }
  void End() { context_.reply.InsertArray(start_, 2 * rows_, BreaksInPieces(context_)); }

 private:
  // Only the coordinator knows which increments it may fold.
  bool MayDifferAtCoordinator(const causality::Row& row) const {
    const storage::Transaction::Context& guess = context_.transaction.context();
    if (!std::ranges::contains(row.cells, guess.dot, &causality::Cell::dot)) return false;
    const auto increments =
        std::ranges::count(row.cells, causality::CellKind::kIncrement, &causality::Cell::kind);
    return guess.has_made_up_dot || increments > 1;
  }

  CommandContext& context_;
  const size_t start_;
  size_t rows_ = 0;
  std::string encoded_;
};

}  // namespace orrery::commands
