#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orrery/rdb/reader.h"

namespace orrery::rdb {

/// The time at which the command makes its whole key expire, if it does.
std::optional<int64_t> KeyDeadlineIn(const Item& command);

/// Keeps keys and fields from expiring while a log is replayed. A later command may extend a deadline that
/// has long passed, or change the value and rely on the deadline to stay.
///
/// All deadlines move into the far future by the same amount, so they keep their order. After the replay, the
/// caller asks for each remaining deadline and moves it back. Holds the names of what expires. Pure.
class PostponedDeadlines {
 public:
  /// Call this for every command, in order.
  void Postpone(Item* command);

  /// Returns commands that each ask for one deadline, or none when all have been asked for.
  std::vector<Item> TakeQuestions(size_t count_max);
  /// The command that moves the deadline back, if it is still postponed.
  static std::optional<Item> Correction(Item question, int64_t answer);

 private:
  using Key = std::pair<uint32_t, std::string>;

  void NoteNames(const std::string& name, const Item& command);
  void PostponeInDump(Item* restore);
  void FollowKeys(const std::string& name, const Item& command);

  std::map<Key, std::set<std::string>> fields_by_key_;
};

}  // namespace orrery::rdb
