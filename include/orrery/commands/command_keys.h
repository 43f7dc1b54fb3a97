#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/commands/command_table.h"

namespace orrery::commands {

/// Finds the keys among a command's arguments. All functions are pure.

/// Iterates over the key positions of a KeyRange in order, without allocating:
///
///     for (KeyWalk walk(spec.keys, args.size()); walk.valid(); walk.Next()) Use(args[walk.position()]);
class KeyWalk {
 public:
  KeyWalk(const KeyRange& range, size_t argc);
  bool valid() const { return position_ < end_; }
  size_t position() const { return position_; }
  void Next() { position_ += step_; }
  /// The number of remaining positions.
  size_t count() const { return valid() ? (end_ - position_ + step_ - 1) / step_ : 0; }

 private:
  size_t position_ = 0;
  size_t end_ = 0;
  size_t step_ = 1;
};

/// The range given by the call's numkeys argument, or the spec's range if it has none. An invalid numkeys
/// yields only the first key, so that the call reaches a handler, which reports the error.
KeyRange RangeOfCall(const CommandSpec& spec, Args args);

/// Like KeyWalk, but covers all keys of a call: the spec's range, the keys after numkeys, and the key of a
/// STORE option.
class CallKeyWalk {
 public:
  CallKeyWalk(const CommandSpec& spec, Args args);
  bool valid() const { return walk_.valid(); }
  size_t position() const { return walk_.position(); }
  void Next();

 private:
  size_t argc_;
  std::array<KeyRange, 2> extra_ranges_;  // empty ranges are skipped
  size_t next_ = 0;
  KeyWalk walk_;
};

/// A key specification of Redis 7.0: where a group of keys is and how the command uses them
/// (https://redis.io/docs/reference/key-specs/).
struct KeySpec {
  int first = 0;  ///< position of the first key
  int last = 0;   ///< position of the last key, relative to the first, or to the end if negative
  int step = 1;
  std::string_view flags;  ///< "RW access update", as COMMAND INFO prints them
  /// How to find the keys: by position, by the count at `first`, or by searching for `option` from `first`
  /// on. With kUnknown, only the command itself can tell.
  enum class Search : uint8_t { kRange, kCount, kOption, kUnknown };
  Search search = Search::kRange;
  std::string_view option = {};
  int limit = 0;  ///< 2 if only the first half of the range holds keys
};

std::vector<KeySpec> KeySpecsOf(const CommandSpec& spec);

/// A key of one particular call.
struct KeyUse {
  std::string_view key;
  std::string_view flags;  ///< how this call uses the key; static storage
};

/// Returns nothing if the call has too few arguments to hold a key. REQUIRES: args satisfy the arity.
std::vector<KeyUse> KeysOfCall(const CommandSpec& spec, Args args);

}  // namespace orrery::commands
