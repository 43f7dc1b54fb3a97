#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "orrery/types/consumer_group.h"
#include "types/keys/type_table.h"

namespace orrery::types {

// Which pending entries each consumer has, and how many, in Table::kIndex (docs/internals/storage.md). The
// readers include the command's own changes. `pending_prefix` is the prefix of one group's pending entries.

/// Names the CountedIndex that has the IDs of the consumer's entries.
std::string OwnedIdsPrefix(std::string_view pending_prefix, std::string_view consumer);

[[nodiscard]] Status IndexPendingRow(const ElementChange& change, std::string_view pending_prefix);

/// See ConsumerGroup.
void VisitPendingCounts(storage::Transaction* transaction, std::string_view pending_prefix,
                        const ConsumerGroup::CountVisitor& visit);

/// The pending entries of one consumer. Valid until the command changes a pending entry.
class OwnedPending {
 public:
  /// The name of the consumer must outlive this object.
  OwnedPending(storage::Transaction* transaction, std::string_view pending_prefix, std::string_view consumer);

  std::string_view consumer() const { return consumer_; }
  uint64_t count() const { return count_; }
  /// False if only a walk over the group's entries can find them.
  bool has_ids() const { return has_ids_; }
  /// The least ID at or after `from` that may be the consumer's.
  std::optional<StreamId> NextFrom(StreamId from) const;

 private:
  std::optional<StreamId> NextStoredFrom(StreamId from) const;

  storage::Transaction& transaction_;
  const std::string_view consumer_;
  std::string ids_prefix_;  // empty if the consumer had no entry before this command
  bool has_ids_ = true;
  std::set<StreamId> gained_;  // in this command
  uint64_t count_ = 0;
};

}  // namespace orrery::types
