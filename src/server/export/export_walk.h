#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string_view>

#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/rdb/writer.h"

namespace orrery::server {

/// Decides what to read next to visit every key of the cluster once. It first searches for the databases that
/// have keys, because even a round for an empty one would wait for every slot that is at long work. For each
/// of them, it asks which slots have keys, and then reads these slots page by page, several at a time. At its
/// end, it searches again, because MOVE may have taken keys to another database.
///
/// Databases beyond this node's setting may have keys, too: other nodes may allow more, or it was higher
/// before. The walk reads them like the others. Pure.
class ExportWalk {
 public:
  struct Read {
    uint32_t database = 0;
    std::optional<SlotId> slot = {};  ///< nullopt: asks for the slots
    uint64_t order = 0;               ///< where the page starts
    int failures = 0;
    bool is_search = false;  ///< asks for the databases with keys
  };

  /// databases: the setting, or 0 for no keys at all. The keys go to `writer`, which must outlive the walk.
  ExportWalk(uint32_t databases, rdb::Writer* writer);

  /// nullopt: wait for a reply or a tick.
  std::optional<Read> Next();
  /// Fails if the read has failed too often. The file must then stay unfinished.
  Status OnReply(Read read, std::string_view reply);
  /// Lets failed reads start again.
  void OnTick() { is_paused_ = false; }

  bool done() const { return rounds_.empty() && reads_.empty() && in_flight_ == 0; }
  uint64_t keys() const { return keys_; }
  uint64_t hidden_deadlines() const { return hidden_deadlines_; }
  /// The databases beyond the setting in which the walk has found keys.
  const std::set<uint32_t>& databases_beyond() const { return databases_beyond_; }

 private:
  bool Take(const Read& read, std::string_view reply);
  bool TakeDatabases(std::string_view reply);
  bool TakeSlots(const Read& read, std::string_view reply);
  bool TakePage(const Read& read, std::string_view reply);

  uint32_t databases_;
  rdb::Writer* writer_;
  std::deque<Read> rounds_;  ///< each starts when all earlier reads have ended
  std::deque<Read> reads_;
  size_t in_flight_ = 0;
  size_t window_ = 1;
  bool is_paused_ = false;
  uint64_t keys_ = 0;
  uint64_t hidden_deadlines_ = 0;
  std::set<uint32_t> databases_found_;
  std::set<uint32_t> databases_beyond_;
};

}  // namespace orrery::server
