#include "commands/handlers/fetch_commands.h"

#include <string>

#include "commands/handlers/handler_support.h"
#include "commands/handlers/rows_reply.h"
#include "orrery/commands/command_table.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/element.h"
#include "orrery/types/list_type.h"

namespace orrery::commands {
namespace {

using causality::Row;
using storage::RowTag;
using types::KeyType;
using types::ListKey;

// Reports what a move has done to its source.
void NotifyDropped(CommandContext& context, std::string_view row_key, std::string_view event) {
  const auto parsed = storage::ParseRowKey(row_key);
  if (!parsed) return;
  const types::KeyView key(&context.transaction, parsed->db, parsed->key);
  if (event == "rename_from") key.Notify(KeyEventClass::kGeneric, "rename_from");
  if (event == "srem") NotifyRemoval(context, key, KeyEventClass::kSet, "srem");
  if (event == "lpop") NotifyRemoval(context, key, KeyEventClass::kList, "lpop");
  if (event == "rpop") NotifyRemoval(context, key, KeyEventClass::kList, "rpop");
}

}  // namespace

void FetchRows(CommandContext& context) {
  RowsReply rows(context);
  for (size_t i = 1; i < context.argc(); ++i)
    rows.AddAllUnder(storage::KeyPrefix(context.db(), context.arg(i)));
  rows.End();
}

void PickRows(CommandContext& context) {
  RowsReply rows(context);
  for (size_t i = 1; i + 1 < context.argc(); i += 2) {
    const std::string_view key = context.arg(i), field = context.arg(i + 1);
    const KeyType type = AnyKeyAt(context, i).type();
    if (type == KeyType::kString && field.empty() && rows.Pick(key, RowTag::kString).HasChunkedValue())
      rows.AddAllUnder(storage::TagPrefix(context.db(), key, RowTag::kChunk));
    if (type != KeyType::kHash || field.empty()) continue;
    rows.Pick(key, RowTag::kHead);
    rows.Pick(key, RowTag::kHash, types::ElementBytes(RowTag::kHash, field));
  }
  rows.End();
}

void FetchListEnd(CommandContext& context) {
  const ListKey list(&context.transaction, context.db(), context.arg(2));
  if (!list.exists() || !context.request.MayTake(context.arg(2), list.Count())) return context.reply.Array(0);
  RowsReply rows(context);
  const std::string prefix = storage::TagPrefix(context.db(), context.arg(2), types::TagOfType(list.type()));
  const auto end = list.Outermost(Is(context.arg(1), "left") ? ListKey::End::kHead : ListKey::End::kTail);
  // If an indexed row cannot be read, the command fails regardless of this reply.
  if (!end) {
    rows.FillUp(prefix, 1);
  } else if (const Row* row = list.Find(*end)) {
    rows.Add(prefix + *end, *row);
  }
  rows.End();
}

void FetchMembers(CommandContext& context) {
  const auto rows_min = IntegerArg(context, 2);
  if (!rows_min) return;
  const KeyType type = AnyKeyAt(context, 1).type();
  if (type == KeyType::kNone) return context.reply.Array(0);
  RowsReply rows(context);
  const RowTag tag = types::TagOfType(type);
  const std::string prefix = storage::TagPrefix(context.db(), context.arg(1), tag);
  RowsReply::RowKeys added;
  if (type == KeyType::kSet || type == KeyType::kZset) {
    const types::CollectionKey key(&context.transaction, context.db(), context.arg(1), type);
    for (size_t i = 3; i < context.argc(); ++i) {
      const Row* const row = key.Find(context.arg(i));
      if (row == nullptr) continue;
      const auto [row_key, is_new] = added.insert(prefix + types::ElementBytes(tag, context.arg(i)));
      if (is_new) rows.Add(*row_key, *row);
    }
  }
  rows.FillUp(prefix, static_cast<size_t>(*rows_min), added);
  rows.End();
}

void FetchSources(CommandContext& context) {
  const CommandSpec* spec = context.argc() > 2 ? CommandTable::Get().Find(context.arg(2)) : nullptr;
  if (spec == nullptr || !spec->gives_sources() || !ArityAllows(*spec, context.argc() - 2))
    return context.reply.Error(kUnknownRequest);
  replication::Request command(context.request, context.request.slot);
  for (size_t i = 2; i < context.argc(); ++i) command.args.Append(context.arg(i));
  CommandContext of_command{command, context.transaction, context.reply};
  of_command.gives_sources = true;
  spec->handler(of_command);
}

void CountElements(CommandContext& context) {
  context.reply.Array(context.argc() - 1);
  for (size_t i = 1; i < context.argc(); ++i) {
    const types::KeyView key = AnyKeyAt(context, i);
    context.reply.Integer(key.type() == KeyType::kString ? 1 : static_cast<int64_t>(key.Elements()));
  }
}

void DropRows(CommandContext& context) {
  bool removed = false;
  for (size_t i = 1; i + 1 < context.argc(); i += 2) {
    if (const auto whole = context.arg(i + 1).empty() ? storage::ParseRowKey(context.arg(i)) : std::nullopt) {
      types::KeyView(&context.transaction, whole->db, whole->key).Remove();
      removed = true;
      continue;
    }
    Row row;
    if (!causality::DecodeRow(context.arg(i + 1), &row)) return context.reply.Error("ERR malformed row");
    removed = types::RemoveSeen(&context.transaction, context.arg(i), row) || removed;
  }
  if (removed && context.argc() % 2 == 0 && context.transaction.context().wanted_key_events != 0)
    NotifyDropped(context, context.arg(1), context.arg(context.argc() - 1));
  context.reply.Ok();
}

}  // namespace orrery::commands
