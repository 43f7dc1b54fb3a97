#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/group_cursor.h"

namespace orrery::types {

/// The pending entries of a consumer or a group.
struct PendingSummary {
  uint64_t total = 0;
  std::vector<PendingEntry> first;
};

/// A consumer group of a stream: its cursor, a row for each consumer, and a row for each pending entry. Lives
/// on a command's stack; the stream must outlive it. All functions but Create require exists().
class ConsumerGroup {
 public:
  ConsumerGroup(StreamKey* stream, std::string_view name);

  bool exists() const { return cursor_.exists(); }
  GroupCursor& cursor() { return cursor_; }
  const GroupCursor& cursor() const { return cursor_; }
  void Create(const GroupPosition& position);
  /// The object must not be used afterwards.
  void Destroy();

  ConsumerTimes Consumers() const;
  uint64_t ConsumerCount() const;
  bool HasConsumer(std::string_view consumer) const;
  struct Activity {
    uint64_t seen_ms = 0;               ///< when the consumer last asked for entries
    std::optional<uint64_t> active_ms;  ///< when it last got one
  };
  /// nullopt if there is no such consumer.
  std::optional<Activity> ActivityOf(std::string_view consumer) const;
  /// Also creates the consumer.
  void SetActivity(std::string_view consumer, const Activity& activity);
  /// Also drops the consumer's pending entries, and returns their number.
  uint64_t RemoveConsumer(std::string_view consumer);

  /// Visits each consumer that has pending entries, in order, with their number. Does not read these entries.
  using CountVisitor = std::function<void(const std::string& consumer, uint64_t count)>;
  void VisitPendingCounts(const CountVisitor& visit) const;
  std::map<std::string, uint64_t> PendingCounts() const;
  uint64_t PendingCount() const;
  std::optional<PendingEntry> FindPending(StreamId id) const;
  /// Calls visit for each pending entry until it returns false. visit must not change the key.
  using Visitor = std::function<bool(const PendingEntry& pending)>;
  void VisitPending(StreamRange range, const Visitor& visit) const;
  void VisitPendingOf(std::string_view consumer, StreamRange range, const Visitor& visit) const;
  /// The first `count` of one consumer's pending entries in the range. REQUIRES: count > 0.
  std::deque<PendingEntry> PendingOf(std::string_view consumer, StreamRange range, uint64_t count) const;
  /// For each consumer that has pending entries, with the first `count` of them. REQUIRES: count > 0.
  std::map<std::string, PendingSummary> PendingOfEach(uint64_t count) const;
  /// The least and the greatest pending ID. REQUIRES: there is one.
  StreamRange PendingRange() const;

  /// Records a delivery of a due entry.
  void AddPending(const PendingEntry& pending);
  /// Records that these entries are delivered now, for the first time. ids: in ascending order.
  void AddPending(const std::vector<StreamId>& ids, std::string_view consumer);
  /// Changes an entry that is already pending. A concurrent Acknowledge wins over this.
  void UpdatePending(const PendingEntry& pending);
  /// Returns whether the entry was pending.
  bool Acknowledge(StreamId id);

 private:
  void ClearRows(const std::string& prefix);
  uint64_t CountPendingRows(uint64_t limit) const;
  bool IsWorthARange(uint64_t rows) const;
  void RemoveAllPending(uint64_t rows);

  StreamKey& stream_;
  storage::Transaction& transaction_;
  std::string name_;
  std::string consumers_prefix_;
  std::string pending_prefix_;
  GroupCursor cursor_;
};

}  // namespace orrery::types
