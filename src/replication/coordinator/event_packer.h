#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "orrery/causality/event.h"
#include "orrery/storage/breaks.h"
#include "orrery/storage/stored_row.h"
#include "replication/context/shard_options.h"
#include "replication/coordinator/request_rows.h"

namespace orrery::replication {

/// Checks and encodes one event that needs slices. Its changes take several times less memory once they are
/// encoded, so it takes them while the transaction still makes the rest.
class EventPacker final : public storage::ChangeSink {
 public:
  /// Both must outlive this object.
  EventPacker(const ShardOptions& options, storage::Breaks* breaks)
      : ChangeSink(options.slices.unsliced_max + 1), options_(options), breaks_(*breaks) {}

  void Take(std::span<const causality::RowChange> changes, std::span<const storage::RowUpdate> rows) override;
  /// The sum of ContentBytesOf for the changes that it has taken.
  size_t content_bytes() const { return content_bytes_; }
  /// Whether the event needs slices, given the rest that it has not taken.
  bool IsLarge(const causality::Event& rest) const {
    return content_bytes_ > 0 || NeedsSlices(options_.slices, rest);
  }

  /// Encodes the event, and frees its scopes, changes and rows. Fails if it is too large.
  Result<causality::EventPtr> Pack(causality::Event* rest, std::vector<storage::RowUpdate>* rows);

 private:
  void Check(std::span<const causality::RowChange> changes, std::span<const storage::RowUpdate> rows);

  const ShardOptions& options_;
  storage::Breaks& breaks_;
  size_t content_bytes_ = 0;
  Status status_;
  causality::EncodedChanges taken_;
};

}  // namespace orrery::replication
