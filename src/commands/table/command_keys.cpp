#include "orrery/commands/command_keys.h"

#include <algorithm>

#include "commands/table/sort_arguments.h"
#include "commands/table/stream_read_arguments.h"
#include "orrery/base/numbers.h"
#include "orrery/commands/migrate_arguments.h"

namespace orrery::commands {
namespace {

constexpr std::string_view kStoreOptions[] = {"STORE", "STOREDIST"};

/// Returns an empty range if the call has no STORE option.
KeyRange StoreKeyOf(const CommandSpec& spec, Args args) {
  if (spec.routing == RoutingPolicy::kPatterns) {
    const auto arg = static_cast<int>(ParseSort(args, true).store_arg);
    return arg == 0 ? KeyRange() : KeyRange{arg, arg, 1};
  }
  for (size_t i = args.size() - 1; i > spec.store_option_arg; --i) {
    const bool is_store =
        std::any_of(std::begin(kStoreOptions), std::end(kStoreOptions),
                    [&](std::string_view option) { return EqualsIgnoringCase(args[i - 1], option); });
    if (is_store) return {static_cast<int>(i), static_cast<int>(i), 1};
  }
  return {};
}

KeyRange StreamKeysOf(const CommandSpec& spec, Args args) {
  const StreamReadArguments read = ParseStreamRead(spec, args);
  return {static_cast<int>(read.first_key), static_cast<int>(read.first_key + read.key_count) - 1, 1};
}

KeyRange MigratedKeysOf(Args args) {
  const MigrateArguments call = ParseMigrate(args);
  return {static_cast<int>(call.first_key), static_cast<int>(call.first_key + call.key_count) - 1, 1};
}

}  // namespace

KeyRange RangeOfCall(const CommandSpec& spec, Args args) {
  if (spec.key_count_arg == 0) return spec.keys;
  const int first = spec.key_count_arg + 1;
  const auto keys = ParseInteger(args[spec.key_count_arg]);
  const int step = spec.counted_key_step;
  const auto room = (static_cast<int64_t>(args.size()) - first) / step;
  const bool has_keys = keys && *keys > 0 && *keys <= room;
  if (!has_keys && (spec.flags & kNoMandatoryKeys) != 0) return {};
  return {first, first + static_cast<int>(has_keys ? *keys - 1 : 0) * step, step};
}

KeyWalk::KeyWalk(const KeyRange& range, size_t argc) {
  if (range.step <= 0 || range.first <= 0) return;
  const auto count = static_cast<int64_t>(argc);
  const int64_t last = range.last < 0 ? count + range.last : range.last;
  position_ = static_cast<size_t>(range.first);
  end_ = static_cast<size_t>(std::clamp<int64_t>(last + 1, 0, count));
  step_ = static_cast<size_t>(range.step);
}

CallKeyWalk::CallKeyWalk(const CommandSpec& spec, Args args)
    : argc_(args.size()), walk_(spec.keys, args.size()) {
  if (spec.key_count_arg != 0) extra_ranges_[0] = RangeOfCall(spec, args);
  if (spec.routing == RoutingPolicy::kStreams) extra_ranges_[0] = StreamKeysOf(spec, args);
  if (spec.store_option_arg != 0) extra_ranges_[1] = StoreKeyOf(spec, args);
  if (spec.role == Role::kMigrate) walk_ = KeyWalk(MigratedKeysOf(args), argc_);
  if (!walk_.valid()) Next();
}

void CallKeyWalk::Next() {
  if (walk_.valid()) walk_.Next();
  while (!walk_.valid() && next_ < extra_ranges_.size()) walk_ = KeyWalk(extra_ranges_[next_++], argc_);
}

std::vector<KeySpec> KeySpecsOf(const CommandSpec& spec) {
  const KeyRange& range = spec.keys;
  const std::string_view flags = spec.key_flags;
  // The shortest call ends with STREAMS, a key and an ID.
  if (spec.routing == RoutingPolicy::kStreams)
    return {{-spec.arity - 3, -1, 1, flags, KeySpec::Search::kOption, "STREAMS", 2}};
  if (spec.role == Role::kMigrate)
    return {{range.first, 0, 1, flags},
            {-2, -1, 1, "RW access delete incomplete", KeySpec::Search::kOption, "KEYS"}};
  const size_t slash = flags.find('/');
  const std::string_view later_flags = slash == std::string_view::npos ? flags : flags.substr(slash + 1);
  const auto relative = [&](int first) { return range.last < 0 ? range.last : range.last - first; };
  std::vector<KeySpec> specs;
  if (range.step > 0) {
    const bool same = slash == std::string_view::npos || range.last == range.first;
    specs.push_back({range.first, same ? relative(range.first) : 0, range.step, flags.substr(0, slash)});
    const int second = range.first + range.step;
    if (!same) specs.push_back({second, relative(second), range.step, later_flags});
  }
  if (spec.key_count_arg != 0) {
    specs.push_back({spec.key_count_arg, 0, spec.counted_key_step, later_flags, KeySpec::Search::kCount});
  }
  if (spec.routing == RoutingPolicy::kPatterns) {
    const KeySpec unknown{0, 0, 0, flags.substr(0, slash), KeySpec::Search::kUnknown};
    specs.push_back(unknown);
    if (spec.store_option_arg == 0) return specs;
    specs.push_back(unknown);
    specs.back().flags = later_flags;
  } else if (spec.store_option_arg != 0) {
    for (std::string_view option : kStoreOptions) {
      specs.push_back({spec.store_option_arg, 0, 1, later_flags, KeySpec::Search::kOption, option});
    }
  }
  return specs;
}

std::vector<KeyUse> KeysOfCall(const CommandSpec& spec, Args args) {
  std::vector<KeyUse> uses;
  const std::vector<KeySpec> specs = KeySpecsOf(spec);
  for (CallKeyWalk walk(spec, args); walk.valid(); walk.Next()) {
    // The first key may have flags of its own.
    const bool has_first_flags = uses.empty() || spec.role == Role::kMigrate;
    const std::string_view flags = has_first_flags ? specs.front().flags : specs.back().flags;
    uses.push_back(
        {args[walk.position()], spec.key_flags_of_call != nullptr ? spec.key_flags_of_call(args) : flags});
  }
  return uses;
}

}  // namespace orrery::commands
