#pragma once

#include <string>
#include <string_view>

#include "commands/across_slots/request_builder.h"
#include "orrery/base/numbers.h"
#include "orrery/commands/command_keys.h"

namespace orrery::commands {

/// A call of a command that takes from the first of its keys that is not empty. A move has only one such key:
/// its source.
class PopCall {
 public:
  PopCall(const CommandSpec& spec, Args args)
      : spec_(spec), saved_(args), args_(ViewsOf<replication::Arguments>(saved_)) {
    const KeyRange range = RangeOfCall(spec, args);
    first_key_ = static_cast<size_t>(range.first);
    end_key_ = first_key_ + (is_move() ? 1 : KeyWalk(range, args.size()).count());
  }
  PopCall(const PopCall&) = delete;
  PopCall& operator=(const PopCall&) = delete;

  const CommandSpec& spec() const { return spec_; }
  Args args() const { return args_; }
  Args keys() const { return args().subspan(first_key_, end_key_ - first_key_); }
  /// The most elements that it takes. The handler refuses an invalid COUNT.
  uint64_t count() const {
    const bool has_count = spec_.key_count_arg != 0 && args_.size() == end_key_ + 3;  // end, COUNT, number
    return has_count ? static_cast<uint64_t>(ParseInteger(args_.back()).value_or(1)) : 1;
  }
  bool is_move() const { return spec_.moves != MoveKind::kNone; }
  bool moves_across_slots() const {
    return is_move() && SlotOf(args_[first_key_]) != SlotOf(args_[end_key_]);
  }

  /// The call with only some of its keys, which must be in the slot. `place` is the client's place in the
  /// queue, if it has one.
  replication::Request RequestFor(const SessionOptions& session, SlotId slot, Args some,
                                  std::string_view place) const {
    const std::string count = std::to_string(some.size());
    replication::Request request = some.size() == keys().size()
                                       ? WholeRequest(spec_, session, slot, args_)
                                       : WholeRequest(spec_, session, slot, ArgumentsWith(some, count));
    request.place = place;
    return request;
  }

 private:
  ArgViews ArgumentsWith(Args some, std::string_view count) const {
    ArgViews words(args_.begin(), args_.begin() + first_key_);
    words.insert(words.end(), some.begin(), some.end());
    words.insert(words.end(), args_.begin() + end_key_, args_.end());
    if (spec_.key_count_arg != 0) words[spec_.key_count_arg] = count;
    return words;
  }

  const CommandSpec& spec_;
  const replication::Arguments saved_;
  const ArgViews args_;  ///< of saved_
  size_t first_key_ = 0;
  size_t end_key_ = 0;
};

}  // namespace orrery::commands
