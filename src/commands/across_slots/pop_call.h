#pragma once

#include <string>
#include <vector>

#include "orrery/commands/command_keys.h"

namespace orrery::commands {

/// The arguments of a command that takes from the first of its keys that is not empty. A move has only one
/// such key: its source.
class PopCall {
 public:
  using Keys = std::vector<std::string>;

  PopCall() = default;
  PopCall(const CommandSpec& spec, Args args) : count_at_(spec.key_count_arg) {
    const KeyRange range = RangeOfCall(spec, args);
    const auto first = static_cast<size_t>(range.first);
    const size_t end = first + (spec.moves != MoveKind::kNone ? 1 : KeyWalk(range, args.size()).count());
    for (size_t i = 0; i < args.size(); ++i)
      (i < first ? before_ : i < end ? keys_ : after_).emplace_back(args[i]);
  }

  const Keys& keys() const { return keys_; }
  /// Builds the command for some of its keys.
  std::vector<std::string> ArgumentsFor(const Keys& some) const {
    std::vector<std::string> args = before_;
    if (count_at_ != 0 && some.size() != keys_.size()) args[count_at_] = std::to_string(some.size());
    args.insert(args.end(), some.begin(), some.end());
    args.insert(args.end(), after_.begin(), after_.end());
    return args;
  }

 private:
  std::vector<std::string> before_;  ///< with the command's name
  Keys keys_;
  std::vector<std::string> after_;
  size_t count_at_ = 0;  ///< the index of numkeys, or 0 if there is none
};

}  // namespace orrery::commands
