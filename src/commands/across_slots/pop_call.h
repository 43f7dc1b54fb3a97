#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "commands/across_slots/request_builder.h"
#include "orrery/commands/command_keys.h"

namespace orrery::commands {

/// A call of a command that takes from the first of its keys that is not empty. A move has only one such key:
/// its source.
class PopCall {
 public:
  using Keys = std::vector<std::string>;

  PopCall(const CommandSpec& spec, Args args) : spec_(spec) {
    const KeyRange range = RangeOfCall(spec, args);
    const auto first = static_cast<size_t>(range.first);
    const size_t end = first + (is_move() ? 1 : KeyWalk(range, args.size()).count());
    for (size_t i = 0; i < args.size(); ++i)
      (i < first ? before_ : i < end ? keys_ : after_).emplace_back(args[i]);
  }

  const CommandSpec& spec() const { return spec_; }
  const Keys& keys() const { return keys_; }
  bool is_move() const { return spec_.moves != MoveKind::kNone; }
  bool moves_across_slots() const { return is_move() && SlotOf(keys_.front()) != SlotOf(after_.front()); }

  std::vector<std::string_view> Arguments() const { return ArgumentsWith(keys_); }
  /// REQUIRES: the keys are in the slot. `place` is the client's place in the queue, if it has one.
  replication::Request RequestFor(const SessionOptions& session, SlotId slot, const Keys& some,
                                  std::string_view place) const {
    std::vector<std::string_view> args = ArgumentsWith(some);
    const std::string count = std::to_string(some.size());
    if (spec_.key_count_arg != 0 && some.size() != keys_.size()) args[spec_.key_count_arg] = count;
    replication::Request request = WholeRequest(spec_, session, slot, args);
    request.place = place;
    return request;
  }

 private:
  std::vector<std::string_view> ArgumentsWith(const Keys& keys) const {
    std::vector<std::string_view> args(before_.begin(), before_.end());
    args.append_range(keys);
    args.append_range(after_);
    return args;
  }

  const CommandSpec& spec_;
  std::vector<std::string> before_;  ///< with the command's name
  Keys keys_;
  std::vector<std::string> after_;  ///< of a move: first its destination
};

}  // namespace orrery::commands
