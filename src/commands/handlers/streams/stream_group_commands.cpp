// XGROUP (https://redis.io/commands/xgroup/).

#include "commands/handlers/streams/stream_support.h"
#include "commands/table/command_families.h"

namespace orrery::commands {
namespace {

struct GroupOptions {
  bool makes_stream = false;
  std::optional<uint64_t> entries_read;
};

bool ParseGroupOptions(CommandContext& context, bool is_create, GroupOptions* options) {
  for (size_t i = 5; i < context.argc(); ++i) {
    if (is_create && Is(context.arg(i), "mkstream")) {
      options->makes_stream = true;
      continue;
    }
    if (!Is(context.arg(i), "entriesread") || i + 1 == context.argc())
      return ReplyBadSubcommand(context, "XGROUP"), false;
    const auto read = IntegerArg(context, ++i);
    if (!read) return false;
    if (*read < -1) return context.reply.Error("ERR value for ENTRIESREAD must be positive or -1"), false;
    options->entries_read = *read < 0 ? std::nullopt : std::optional(static_cast<uint64_t>(*read));
  }
  return true;
}

bool HasStreamForGroup(CommandContext& context, const StreamKey& key) {
  if (!IsStream(context, key)) return false;
  if (key.exists()) return true;
  context.reply.Error(
      "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the "
      "MKSTREAM option to create an empty stream automatically.");
  return false;
}

std::optional<StreamId> PositionArg(CommandContext& context, const StreamKey& key) {
  if (context.arg(4) != "$") return IdArg(context, 4);
  return key.exists() ? key.State().last_id : StreamId();
}

// XGROUP CREATE key group id|$ [MKSTREAM] [ENTRIESREAD count]
void XGroupCreate(CommandContext& context) {
  GroupOptions options;
  if (!ParseGroupOptions(context, /*is_create=*/true, &options)) return;
  StreamKey key = StreamAt(context, 2);
  if (!(options.makes_stream ? IsStream(context, key) : HasStreamForGroup(context, key))) return;
  const auto id = PositionArg(context, key);
  if (!id) return;
  if (!key.exists()) {
    if (!MayCreateStream(context)) return;
    key.Create();
  }
  ConsumerGroup group(&key, context.arg(3));
  if (group.exists()) return context.reply.Error("BUSYGROUP Consumer Group name already exists");
  group.Create({*id, options.entries_read});
  context.Notify(KeyEventClass::kStream, "xgroup-create", context.arg(2));
  context.reply.Ok();
}

// XGROUP SETID key group id|$ [ENTRIESREAD count]
void XGroupSetId(CommandContext& context) {
  GroupOptions options;
  if (!ParseGroupOptions(context, /*is_create=*/false, &options)) return;
  StreamKey key = StreamAt(context, 2);
  ConsumerGroup group(&key, context.arg(3));
  if (!HasStreamForGroup(context, key) || !GroupOfSubcommandExists(context, group)) return;
  const bool is_extreme = context.arg(4) == "-" || context.arg(4) == "+";
  const auto id = is_extreme ? BoundArg(context, 4, /*is_end=*/false) : PositionArg(context, key);
  if (!id) return;
  group.cursor().MoveTo({*id, options.entries_read});
  context.Notify(KeyEventClass::kStream, "xgroup-setid", context.arg(2));
  context.reply.Ok();
}

// XGROUP DESTROY key group
void XGroupDestroy(CommandContext& context) {
  StreamKey key = StreamAt(context, 2);
  if (!HasStreamForGroup(context, key)) return;
  ConsumerGroup group(&key, context.arg(3));
  if (!group.exists()) return context.reply.Integer(0);
  group.Destroy();
  context.Notify(KeyEventClass::kStream, "xgroup-destroy", context.arg(2));
  context.reply.Integer(1);
}

// XGROUP CREATECONSUMER key group consumer
void XGroupCreateConsumer(CommandContext& context) {
  StreamKey key = StreamAt(context, 2);
  ConsumerGroup group(&key, context.arg(3));
  if (!HasStreamForGroup(context, key) || !GroupOfSubcommandExists(context, group)) return;
  if (group.HasConsumer(context.arg(4))) return context.reply.Integer(0);
  TouchConsumer(context, context.arg(2), &group, context.arg(4), /*is_active=*/false);
  context.reply.Integer(1);
}

// XGROUP DELCONSUMER key group consumer
void XGroupDelConsumer(CommandContext& context) {
  StreamKey key = StreamAt(context, 2);
  ConsumerGroup group(&key, context.arg(3));
  if (!HasStreamForGroup(context, key) || !GroupOfSubcommandExists(context, group)) return;
  if (group.HasConsumer(context.arg(4)))
    context.Notify(KeyEventClass::kStream, "xgroup-delconsumer", context.arg(2));
  context.reply.Integer(static_cast<int64_t>(group.RemoveConsumer(context.arg(4))));
}

constexpr CommandSpec kXGroupSubcommands[] = {
    Command("create", -5, kWrite | kDenyOom, XGroupCreate)
        .Keys({2, 2, 1}, "RW insert")
        .Syntax("key groupname (id=id|$) [MKSTREAM] [ENTRIESREAD entries_read:i]")
        .Docs("stream", "5.0.0", "O(1)", "Creates a consumer group"),
    Command("createconsumer", 5, kWrite | kDenyOom, XGroupCreateConsumer)
        .Keys({2, 2, 1}, "RW insert")
        .Syntax("key groupname consumername")
        .Docs("stream", "6.2.0", "O(1)", "Adds a consumer to a group"),
    Command("delconsumer", 5, kWrite, XGroupDelConsumer)
        .Keys({2, 2, 1}, "RW delete")
        .Syntax("key groupname consumername")
        .Docs("stream", "5.0.0", "O(N) with N pending entries in the group",
              "Removes a consumer and its pending entries"),
    Command("destroy", 4, kWrite, XGroupDestroy)
        .Keys({2, 2, 1}, "RW delete")
        .Syntax("key groupname")
        .Docs("stream", "5.0.0", "O(N) with N pending entries in the group", "Removes a consumer group"),
    Command::Help().Docs("stream", "5.0.0", "O(1)", "Lists the subcommands of XGROUP"),
    Command("setid", -5, kWrite, XGroupSetId)
        .Keys({2, 2, 1}, "RW update")
        .Syntax("key groupname (id=id|$) [ENTRIESREAD entries_read:i]")
        .Docs("stream", "5.0.0", "O(1)", "Sets the ID after which a group continues"),
};

}  // namespace

std::span<const CommandSpec> StreamGroupCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Container("xgroup", "stream", "5.0.0", "Manages consumer groups", kXGroupSubcommands),
  };
  return kSpecs;
}

}  // namespace orrery::commands
