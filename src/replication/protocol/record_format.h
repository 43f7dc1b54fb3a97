#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/slot.h"
#include "orrery/causality/row.h"

// The bytes of a commit record (docs/internals/storage.md). A small record is one value that has all parts. A
// large one is stored in *pieces*, and its value is an *outline*: it only names the parts.

namespace orrery::replication {

/// The slot and dot of a part, or of its entry in an outline.
std::pair<SlotId, causality::Dot> IdOfPart(std::string_view event);

void AppendPart(std::string_view event, std::string* record);
using Parts = absl::InlinedVector<std::string_view, 16>;
/// For an outline, the results serve only for IdOfPart.
Parts PartsOf(std::string_view record);

/// If the value is an outline: at most how large its record is.
std::optional<uint64_t> BytesInPieces(std::string_view value);

/// Builds a large record and its outline. It copies the parts only as their pieces are due.
class RecordCutter {
 public:
  /// bytes: see BytesInPieces.
  RecordCutter(std::vector<std::string> parts, size_t bytes);

  /// Empty after the last one. Valid until the next call.
  std::string_view NextPiece(size_t piece_bytes);
  /// REQUIRES for both: all pieces are cut.
  const std::string& outline() const { return outline_; }
  std::string TakeRecord() { return std::move(record_); }

 private:
  std::vector<std::string> parts_;
  size_t next_part_ = 0;
  size_t copied_bytes_ = 0;  ///< of that part
  std::string record_;
  size_t cut_bytes_ = 0;
  std::string outline_;
};

/// The hidden key that has the pieces of the record with this dot.
std::string PiecesPrefix(const causality::Dot& record);
/// Pieces are numbered from 0.
std::string RowOfPiece(const causality::Dot& record, uint64_t number);

}  // namespace orrery::replication
