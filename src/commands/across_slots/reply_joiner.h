#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/commands/dispatcher.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::commands {

/// Makes one reply of several, a turn's share at a time.
class ReplyJoiner {
 public:
  /// bytes: of all the elements.
  explicit ReplyJoiner(size_t bytes) {
    constexpr size_t kHeaderBytesMax = 24;
    joined_.reserve(kHeaderBytesMax + bytes);
  }

  void BeginArray(size_t count) { resp::ReplyWriter(&joined_).Array(count); }
  /// Returns whether it has reached the end. Otherwise call it again in the next turn, with the same
  /// elements.
  template <typename Element>
  bool JoinOn(const std::vector<Element>& elements) {
    constexpr size_t kBytesPerElement = 128;  // what it costs to reach one
    for (size_t room = kReplyBytesPerTurn; next_ < elements.size(); ++next_, offset_ = 0) {
      const std::string_view piece = std::string_view(elements[next_]).substr(offset_, room);
      joined_.append(piece);
      offset_ += piece.size();
      if (offset_ < elements[next_].size()) return false;
      room -= std::min(room, piece.size() + kBytesPerElement);
    }
    return true;
  }
  std::string Take() { return std::move(joined_); }

 private:
  std::string joined_;
  size_t next_ = 0;
  size_t offset_ = 0;  ///< in that element
};

}  // namespace orrery::commands
