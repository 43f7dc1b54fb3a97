#include "commands/table/stream_read_arguments.h"

#include "commands/table/error_texts.h"
#include "orrery/base/numbers.h"
#include "orrery/commands/command_table.h"

namespace orrery::commands {
namespace {

// Each of these returns an error text, which is empty on success.

std::string_view ParseBlockOption(std::string_view text, StreamReadArguments* read) {
  // Keeps the timers' microseconds from overflowing. This is as good as forever.
  constexpr int64_t kLongestMs = 1'000'000'000'000'000;
  const auto ms = ParseInteger(text);
  if (!ms) return "ERR timeout is not an integer or out of range";
  if (*ms < 0) return "ERR timeout is negative";
  read->block_ms = static_cast<uint64_t>(*ms > kLongestMs ? 0 : *ms);
  return {};
}

std::string_view ParseClaimIdle(std::string_view text, bool takes_group, StreamReadArguments* read) {
  if (!takes_group) return "ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.";
  read->claim_idle_ms = ParseInteger(text);
  if (!read->claim_idle_ms) return "ERR min-idle-time is not an integer or out of range";
  return *read->claim_idle_ms < 0 ? "ERR min-idle-time must be a positive integer" : "";
}

std::string_view ParseReadOptions(Args args, bool takes_group, StreamReadArguments* read) {
  for (size_t i = 1; i < args.size(); ++i) {
    const size_t more = args.size() - i - 1;
    const auto is = [&](std::string_view option, size_t values) {
      return more >= values && EqualsIgnoringCase(args[i], option);
    };
    if (is("streams", 1)) {
      if (more % 2 != 0)
        return "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.";
      if (takes_group && !read->group) return "ERR Missing GROUP option for XREADGROUP";
      read->first_key = i + 1;
      read->key_count = more / 2;
      return {};
    }
    if (is("block", 1)) {
      read->has_block_option = true;
      if (const auto error = ParseBlockOption(args[++i], read); !error.empty()) return error;
    } else if (is("claim", 1)) {
      if (const auto error = ParseClaimIdle(args[++i], takes_group, read); !error.empty()) return error;
    } else if (is("count", 1)) {
      const auto count = ParseInteger(args[++i]);
      if (!count) return kNotInteger;
      read->count = *count > 0 ? static_cast<uint64_t>(*count) : UINT64_MAX;
    } else if (is("group", 2)) {
      if (!takes_group)
        return "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.";
      read->group = args[++i];
      read->consumer = args[++i];
    } else if (is("noack", 0)) {
      if (!takes_group)
        return "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.";
      read->no_ack = true;
    } else {
      break;
    }
  }
  return kSyntaxError;
}

}  // namespace

StreamReadArguments ParseStreamRead(Args args, bool takes_group) {
  StreamReadArguments read;
  read.error = ParseReadOptions(args, takes_group, &read);
  return read;
}

}  // namespace orrery::commands
