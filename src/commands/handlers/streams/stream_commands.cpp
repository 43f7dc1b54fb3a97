// Commands that add, remove and list the entries of a stream (https://redis.io/commands/?group=stream).

#include <algorithm>
#include <string>

#include "commands/handlers/streams/stream_references.h"
#include "commands/handlers/streams/stream_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

// The options of XTRIM and XADD.
struct TrimOptions {
  std::optional<types::TrimRule> rule;
  std::optional<uint64_t> limit;
  std::optional<ReferencePolicy> policy;
  bool has_operator = false;  // "=" or "~"
  bool may_create = true;
  size_t end = 2;  // the first argument that is not an option
};

std::optional<uint64_t> NonNegativeArg(CommandContext& context, size_t arg, std::string_view error) {
  const auto number = IntegerArg(context, arg);
  if (!number) return std::nullopt;
  if (*number < 0) return context.reply.Error(error), std::nullopt;
  return static_cast<uint64_t>(*number);
}

// MAXLEN|MINID [=|~] threshold
bool ParseTrimThreshold(CommandContext& context, TrimOptions* options) {
  if (options->rule)
    return context.reply.Error(
               "ERR syntax error, MAXLEN and MINID options at the same time are not compatible"),
           false;
  size_t& i = options->end;
  types::TrimRule& rule = options->rule.emplace();
  const bool by_id = Is(context.arg(i++), "minid");
  options->has_operator = i + 1 < context.argc() && (context.arg(i) == "~" || context.arg(i) == "=");
  if (options->has_operator) rule.is_approximate = context.arg(i++) == "~";
  if (by_id) {
    rule.min_id = IdArg(context, i);
    return rule.min_id.has_value();
  }
  const auto keep = NonNegativeArg(context, i, "ERR The MAXLEN argument must be >= 0.");
  rule.keep = keep.value_or(0);
  return keep.has_value();
}

bool ParseTrimOptions(CommandContext& context, bool is_add, TrimOptions* options) {
  for (size_t& i = options->end; i < context.argc(); ++i) {
    const std::string_view option = context.arg(i);
    const bool has_value = i + 1 < context.argc();
    if (has_value && (Is(option, "maxlen") || Is(option, "minid"))) {
      if (!ParseTrimThreshold(context, options)) return false;
    } else if (has_value && Is(option, "limit")) {
      options->limit = NonNegativeArg(context, ++i, "ERR The LIMIT argument must be >= 0.");
      if (!options->limit) return false;
    } else if (is_add && Is(option, "nomkstream")) {
      options->may_create = false;
    } else if (!ParseReferencePolicy(option, &options->policy)) {
      return is_add || (context.reply.Error(kSyntaxError), false);
    }
  }
  return true;
}

// Checks that the options fit together, and sets the rule's limit.
bool CompleteTrimRule(CommandContext& context, bool is_add, TrimOptions* options) {
  const auto fail = [&](const std::string& why) {
    return context.reply.Error("ERR syntax error, " + why), false;
  };
  if (!options->rule && options->limit.value_or(0) > 0)
    return fail("LIMIT cannot be used without specifying a trimming strategy");
  if (!options->rule && !is_add) return fail("XTRIM must be called with a trimming strategy");
  const bool is_approximate = options->rule && options->rule->is_approximate;
  // Redis logs and replicates "~" as "=" with an exact threshold. It leaves LIMIT in, which must be ignored.
  if (options->limit && !options->has_operator)
    return fail("LIMIT cannot be used without the special ~ option");
  const uint64_t limit = options->limit.value_or(100 * types::kStreamNodeEntries);
  if (is_approximate && limit > 0) options->rule->limit = limit;
  return true;
}

uint64_t TrimStream(CommandContext& context, StreamKey* key, const TrimOptions& options) {
  const uint64_t removed =
      options.policy ? StreamReferences(key, *options.policy).Trim(*options.rule) : key->Trim(*options.rule);
  if (removed > 0) context.Notify(KeyEventClass::kStream, "xtrim", context.arg(1));
  return removed;
}

// XTRIM key MAXLEN|MINID [=|~] threshold [LIMIT count]
void XTrim(CommandContext& context) {
  TrimOptions options;
  if (!ParseTrimOptions(context, false, &options) || !CompleteTrimRule(context, false, &options)) return;
  StreamKey key = StreamAt(context, 1);
  if (!IsStream(context, key)) return;
  context.reply.Integer(key.exists() ? static_cast<int64_t>(TrimStream(context, &key, options)) : 0);
}

// The parts of an ID that the client has given.
struct WantedId {
  std::optional<uint64_t> ms;
  std::optional<uint64_t> sequence;
};

std::optional<WantedId> ParseWantedId(std::string_view text) {
  if (text == "*") return WantedId();
  const bool has_star = text.ends_with("-*") && text.find('-') == text.size() - 2;
  const auto id = StreamId::Parse(has_star ? text.substr(0, text.size() - 2) : text);
  if (!id) return std::nullopt;
  return WantedId{id->ms, has_star ? std::nullopt : std::optional(id->sequence)};
}

std::string PackFields(const CommandContext& context, size_t first_arg) {
  size_t bytes = 1;
  for (size_t i = first_arg; i < context.argc(); ++i) bytes += context.arg(i).size() + 2;
  std::string fields;
  fields.reserve(bytes);
  Encoder out(&fields);
  out.PutVarint(context.argc() - first_arg);
  for (size_t i = first_arg; i < context.argc(); ++i) out.PutBytes(context.arg(i));
  return fields;
}

// XADD key [NOMKSTREAM] [MAXLEN|MINID [=|~] threshold [LIMIT count]] *|id field value [field value...]
void XAdd(CommandContext& context) {
  TrimOptions options;
  if (!ParseTrimOptions(context, true, &options)) return;
  const size_t rest = context.argc() - options.end;
  const auto wanted = ParseWantedId(rest > 0 ? context.arg(options.end) : "*");
  if (!wanted) return context.reply.Error(kBadStreamId);
  if (!CompleteTrimRule(context, true, &options)) return;
  if (rest < 3 || rest % 2 == 0) return context.reply.Error(WrongArityText("xadd"));
  if (wanted->ms == 0U && wanted->sequence == 0U)
    return context.reply.Error("ERR The ID specified in XADD must be greater than 0-0");
  StreamKey key = StreamAt(context, 1);
  if (!IsStream(context, key)) return;
  if (!key.exists()) {
    if (!options.may_create) return context.reply.Null();
    if (!MayCreateStream(context)) return;
    key.Create();
  }
  const auto id = key.Append(wanted->ms, wanted->sequence, PackFields(context, options.end + 1));
  if (!id) {
    return context.reply.Error(
        key.State().last_id == StreamId::Max()
            ? "ERR The stream has exhausted the last possible ID, unable to add more items"
            : "ERR The ID specified in XADD is equal or smaller than the target stream top item");
  }
  context.reply.BulkString(id->ToText());
  context.Notify(KeyEventClass::kStream, "xadd", context.arg(1));
  if (options.rule) TrimStream(context, &key, options);
}

// XDEL key id [id...]
void XDel(CommandContext& context) {
  StreamKey key = StreamAt(context, 1);
  if (!IsStream(context, key)) return;
  if (!key.exists()) return context.reply.Integer(0);
  const auto ids = IdArgs(context, 2);
  if (!ids) return;
  int64_t removed = 0;
  for (const StreamId id : *ids) removed += key.Erase(id) ? 1 : 0;
  if (removed > 0) context.Notify(KeyEventClass::kStream, "xdel", context.arg(1));
  context.reply.Integer(removed);
}

void XLen(CommandContext& context) {
  const StreamKey key = StreamAt(context, 1);
  if (IsStream(context, key)) context.reply.Integer(key.exists() ? static_cast<int64_t>(key.Length()) : 0);
}

// XRANGE key start end [COUNT count]
template <bool kReverse>
void XRange(CommandContext& context) {
  const auto range = IdRangeArgs(context, kReverse ? 3 : 2, kReverse ? 2 : 3);
  if (!range) return;
  std::optional<int64_t> count = INT64_MAX;
  for (size_t i = 4; i < context.argc(); i += 2) {
    if (!Is(context.arg(i), "count") || i + 1 == context.argc()) return context.reply.Error(kSyntaxError);
    count = IntegerArg(context, i + 1);
    if (!count) return;
  }
  const StreamKey key = StreamAt(context, 1);
  if (!IsStream(context, key)) return;
  if (!key.exists()) return context.reply.Array(0);
  if (*count <= 0) return context.reply.NullArray();
  ReplyEntries(context, key, *range, static_cast<uint64_t>(*count), kReverse);
}

struct SetIdOptions {
  std::optional<uint64_t> entries_added;
  StreamId max_deleted_id;
};

bool ParseSetIdOptions(CommandContext& context, StreamId last_id, SetIdOptions* options) {
  for (size_t i = 3; i < context.argc(); i += 2) {
    const bool has_value = i + 1 < context.argc();
    if (has_value && Is(context.arg(i), "entriesadded")) {
      options->entries_added = NonNegativeArg(context, i + 1, "ERR entries_added must be positive");
      if (!options->entries_added) return false;
      continue;
    }
    if (!has_value || !Is(context.arg(i), "maxdeletedid")) return context.reply.Error(kSyntaxError), false;
    const auto id = IdArg(context, i + 1);
    if (!id) return false;
    if (*id > last_id)
      return context.reply.Error(
                 "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id"),
             false;
    options->max_deleted_id = *id;
  }
  return true;
}

// XSETID key last-id [ENTRIESADDED count] [MAXDELETEDID id]
void XSetId(CommandContext& context) {
  const auto id = IdArg(context, 2);
  SetIdOptions options;
  if (!id || !ParseSetIdOptions(context, *id, &options)) return;
  StreamKey key = StreamAt(context, 1);
  if (!StreamExists(context, key)) return;
  if (key.FirstId(StreamRange::After(*id)) != StreamId())
    return context.reply.Error("ERR The ID specified in XSETID is smaller than the target stream top item");
  if (options.entries_added && *options.entries_added < key.Length())
    return context.reply.Error(
        "ERR The entries_added specified in XSETID is smaller than the target stream length");
  const types::StreamState old = key.State();
  key.SetState({*id, options.max_deleted_id == StreamId() ? old.max_deleted_id : options.max_deleted_id,
                options.entries_added.value_or(old.entries_added)});
  context.Notify(KeyEventClass::kStream, "xsetid", context.arg(1));
  context.reply.Ok();
}

}  // namespace

std::span<const CommandSpec> StreamCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("xadd", -5, kWrite | kDenyOom | kFast, XAdd)
          .Keys(kFirstKey, "RW update")
          .Syntax("key [NOMKSTREAM] [trim=(strategy=MAXLEN|MINID) [operator==|~] threshold [LIMIT count:i]] "
                  "(id_or_auto=*|id) (field_value=field value)...")
          .Tips(kNondeterministic)
          .Docs("stream", "5.0.0", "O(1), plus O(N) with N entries trimmed", "Appends an entry to a stream"),
      Command("xdel", -3, kWrite | kFast, XDel)
          .Keys(kFirstKey, "RW delete")
          .Syntax("key id...")
          .Docs("stream", "5.0.0", "O(1) for each ID", "Removes entries from a stream"),
      Command("xlen", 2, kReadonly | kFast, XLen)
          .Keys(kFirstKey, "RO")
          .Syntax("key")
          .Docs("stream", "5.0.0", "O(1)", "The number of entries in a stream"),
      Command("xrange", -4, kReadonly, XRange<false>)
          .Keys(kFirstKey, "RO access")
          .Syntax("key start end [COUNT count:i]")
          .Docs("stream", "5.0.0", "O(N) with N entries returned", "The entries between two IDs"),
      Command("xrevrange", -4, kReadonly, XRange<true>)
          .Keys(kFirstKey, "RO access")
          .Syntax("key end start [COUNT count:i]")
          .Docs("stream", "5.0.0", "O(log(L)+N) with N entries returned and L in the stream",
                "The entries between two IDs, newest first"),
      Command("xsetid", -3, kWrite | kDenyOom | kFast, XSetId)
          .Keys(kFirstKey, "RW update")
          .Syntax("key last-id [ENTRIESADDED entries_added:i] [MAXDELETEDID max_deleted_entry_id]")
          .Docs("stream", "5.0.0", "O(1)", "Sets the last ID and the counters of a stream"),
      Command("xtrim", -4, kWrite, XTrim)
          .Keys(kFirstKey, "RW delete")
          .Syntax("key (trim=(strategy=MAXLEN|MINID) [operator==|~] threshold [LIMIT count:i])")
          .Tips(kNondeterministic)
          .Docs("stream", "5.0.0", "O(N) with N entries trimmed", "Removes the oldest entries of a stream"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
