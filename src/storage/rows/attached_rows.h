#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "orrery/base/long_insert.h"
#include "orrery/storage/encoded_rows.h"

namespace orrery::storage {

/// The rows of other slots that a command may read, sorted by row key. They stay encoded, in the memory of
/// the request. Owned by the Transaction.
class AttachedRows {
 public:
  using KeyAndRow = EncodedRows::KeyAndRow;

  /// Of several rows with the same key, the last one counts. after_row may pause.
  AttachedRows(EncodedRows rows, const AfterPiece& after_row);

  std::optional<std::string_view> Find(std::string_view row_key) const;
  /// The rows whose keys begin with the prefix and are not less than `from`.
  std::span<const KeyAndRow> Under(std::string_view prefix, std::string_view from = {}) const;

 private:
  using Run = std::span<const KeyAndRow>;

  static std::vector<KeyAndRow> Merge(std::vector<Run> runs, const AfterPiece& after_row);
  /// The rows whose keys are not less than this one.
  Run From(std::string_view row_key) const;

  EncodedRows memory_;
  std::vector<KeyAndRow> sorted_;
  mutable size_t last_found_ = 0;  ///< the index at which the last result of From began
};

}  // namespace orrery::storage
