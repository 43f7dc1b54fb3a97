#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/key_view.h"
#include "orrery/types/stream_value.h"

namespace orrery::types {

/// Redis packs this many entries into a node, and approximate trimming removes only whole nodes.
inline constexpr uint64_t kStreamNodeEntries = 100;

/// Trimming removes the oldest entries, as far as all of these bounds allow.
struct TrimRule {
  uint64_t keep = 0;
  std::optional<StreamId> min_id;
  uint64_t limit = UINT64_MAX;  ///< the most entries to remove
  bool is_approximate = false;
};

/// A stream inside one command's transaction (docs/internals/data-model.md). Each entry is a row. Another row
/// holds the stream's state, so an empty stream exists. Reads include the command's own changes.
///
/// All functions but Create and Import require that the key holds a stream.
class StreamKey : public KeyView {
 public:
  StreamKey(storage::Transaction* transaction, uint8_t db, std::string_view key)
      : StreamKey(KeyView(transaction, db, key)) {}
  explicit StreamKey(KeyView key);

  /// Makes an empty stream. REQUIRES: !exists().
  void Create();
  StreamState State() const;
  void SetState(const StreamState& state);
  /// O(1).
  uint64_t Length() const;

  /// The entry's fields (see StreamEntry). Valid until the transaction's next read or change.
  std::optional<std::string_view> Find(StreamId id) const;
  bool Contains(StreamId id) const;
  /// These call visit for each entry until it returns false. visit must not change the key.
  using Visitor = std::function<bool(StreamId id, std::string_view fields)>;
  void Ascend(StreamRange range, const Visitor& visit) const;
  void Descend(StreamRange range, const Visitor& visit) const;
  /// These return 0-0 if there is no such entry.
  StreamId FirstId(StreamRange range = {}) const;
  StreamId TopId() const;

  /// Adds an entry, and generates the parts of its ID that are not given. Returns nullopt, and changes
  /// nothing, unless the ID can be greater than the last one.
  std::optional<StreamId> Append(std::optional<uint64_t> ms, std::optional<uint64_t> sequence,
                                 std::string fields);
  /// Returns whether the entry existed.
  bool Erase(StreamId id);
  /// Removes the entry as trimming does: the greatest deleted ID stays.
  void TrimEntry(StreamId id);
  /// Returns the number of removed entries. Reads these, or the entries that stay if there are far fewer.
  uint64_t Trim(const TrimRule& rule);

  /// In lexical order.
  std::vector<std::string> GroupNames() const;

  /// Also works on rows that were fetched from another slot.
  StreamValue Export();
  /// REQUIRES: !exists().
  void Import(StreamValue value);

 private:
  friend class GroupCursor;
  friend class ConsumerGroup;

  bool Bisect(StreamRange range, const Visitor& visit) const;
  void KeepState();
  /// Replaces the row's cells with one value.
  void Overwrite(const std::string& key, std::string payload);

  std::string prefix_;  // of all rows of the stream
  std::string state_key_;
};

}  // namespace orrery::types
