#include "commands/handlers/lists/list_support.h"

namespace orrery::commands {

using types::ListKey;

namespace {

void NotifyPush(const ListKey& key, ListKey::End end) {
  key.Notify(KeyEventClass::kList, end == ListKey::End::kHead ? "lpush" : "rpush");
}

void NotifyPop(CommandContext& context, const ListKey& key, ListKey::End end) {
  NotifyRemoval(context, key, KeyEventClass::kList, end == ListKey::End::kHead ? "lpop" : "rpop");
}

}  // namespace

std::optional<ListKey::End> EndOf(std::string_view option) {
  if (Is(option, "left")) return ListKey::End::kHead;
  if (Is(option, "right")) return ListKey::End::kTail;
  return std::nullopt;
}

bool ListEndArg(CommandContext& context, size_t arg, ListKey::End* end) {
  const auto named = arg < context.argc() ? EndOf(context.arg(arg)) : std::nullopt;
  if (!named) return context.reply.Error(kSyntaxError), false;
  *end = *named;
  return true;
}

void PushElements(ListKey* key, ListKey::End end, std::span<const std::string_view> values) {
  key->Push(end, values);
  NotifyPush(*key, end);
}

std::vector<std::string> PopElements(CommandContext& context, ListKey* key, ListKey::End end,
                                     uint64_t count) {
  std::vector<std::string> popped = key->Pop(end, count);
  if (!popped.empty()) NotifyPop(context, *key, end);
  return popped;
}

void MoveElement(CommandContext& context, ListKey::End from, ListKey::End to) {
  ListKey source = ListAt(context, 1);
  if (!IsList(context, source)) return;
  if (source.empty()) return context.reply.Null();
  ListKey target = ListAt(context, 2);
  if (!IsList(context, target)) return;
  // A damaged list gives no element. The reply is then dropped.
  if (SlotOf(context.arg(1)) == context.request.slot) {
    context.reply.BulkString(source.Move(from, &target, to).value_or(""));
    NotifyPush(target, to);
    return NotifyPop(context, source, from);
  }
  const std::string value = source.At(ListKey::IndexOf(from)).value_or("");
  const std::string_view moved[] = {value};
  PushElements(&target, to, moved);
  context.reply.BulkString(value);
}

bool ParseMultiPop(CommandContext& context, size_t count_arg, MultiPop* pop) {
  const auto keys = PositiveArg(context, count_arg, kBadKeyCount);
  if (!keys) return false;
  pop->first_key = count_arg + 1;
  if (*keys > context.argc() - pop->first_key) return context.reply.Error(kSyntaxError), false;
  pop->end_key = pop->first_key + static_cast<size_t>(*keys);
  if (!ListEndArg(context, pop->end_key, &pop->end)) return false;
  return ParsePopCount(context, pop->end_key + 1, &pop->count);
}

void PopFirst(CommandContext& context, const MultiPop& pop) {
  for (size_t i = pop.first_key; i < pop.end_key; ++i) {
    ListKey key = ListAt(context, i);
    if (!IsList(context, key)) return;
    if (key.empty() || !context.request.MayTake(context.arg(i), key.Count())) continue;
    context.reply.Array(2);
    context.reply.BulkString(context.arg(i));
    const auto popped = PopElements(context, &key, pop.end, pop.count);
    context.reply.Array(popped.size());
    ReplyEach(context, popped);
    return;
  }
  context.reply.NullArray();
}

}  // namespace orrery::commands
