#include "commands/handlers/internal_commands.h"

#include <string>
#include <utility>
#include <vector>

#include "commands/handlers/bookmark.h"
#include "commands/handlers/handler_support.h"
#include "commands/handlers/keys/dump_commands.h"
#include "commands/handlers/keys/key_walk.h"
#include "orrery/base/codec.h"
#include "orrery/base/glob.h"
#include "orrery/commands/databases.h"
#include "orrery/rdb/writer.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/derived_index.h"
#include "orrery/types/expiry.h"
#include "orrery/types/string_type.h"

namespace orrery::commands {
namespace {

using causality::Row;
using storage::RowTag;

constexpr size_t kUsualPurgeRows = 1000;
constexpr size_t kExportPageBytes = size_t{64} << 10;
// KEYS and DBSIZE ask for pages of this size. For the small pages of a usual SCAN, a recount costs too much.
constexpr int64_t kRecountedPageKeysMin = 1000;

struct KeyFilter {
  std::string_view pattern = "*";
  std::optional<std::string_view> type;
};

bool IsWanted(CommandContext& context, const KeyFilter& filter, const std::string& key) {
  if (filter.pattern != "*" && !GlobMatches(filter.pattern, key)) return false;
  const types::KeyType type = types::KeyView(&context.transaction, context.db(), key).type();
  context.transaction.ForgetReads();  // a page may have a thousand large strings
  return type != types::KeyType::kNone && (!filter.type || Is(*filter.type, types::TypeName(type)));
}

bool SlotHasExpiringField(storage::Transaction* transaction) {
  if (!transaction->MayHaveCollections()) return false;
  constexpr size_t kEntriesAtOnce = 2048;
  for (std::string from; transaction->status().ok(); transaction->TakeBreak()) {
    const auto cursor = transaction->ScanDerived(storage::Table::kExpiry, "", from);
    for (size_t count = 0; count < kEntriesAtOnce && cursor->Valid(); ++count, cursor->Next()) {
      const auto entry = storage::ParseExpiryKey(cursor->key());
      const auto row = entry ? storage::SplitRowKey(entry->row_key) : std::nullopt;
      if (row && row->tag == RowTag::kHash) return true;
    }
    if (!cursor->Valid()) break;
    from = cursor->key().substr(storage::kSlotPrefixBytes);
  }
  return false;
}

// Returns the order at which the next page starts, or 0.
uint64_t EncodePage(CommandContext& context, uint64_t order, rdb::ExportFormat format,
                    rdb::EncodedKeys* encoded) {
  const KeyPage page = WalkKeys(&context.transaction, context.db(), order, kExportPageKeys);
  for (size_t i = 0; i < page.keys.size(); ++i) {
    const std::string& name = page.keys[i];
    // Redis refuses a file that has a key twice, so a page never ends between keys of the same order.
    if (encoded->bytes.size() >= kExportPageBytes &&
        storage::KeyOrder(name) != storage::KeyOrder(page.keys[i - 1]))
      return storage::KeyOrder(name);
    const types::StringKey key(&context.transaction, context.db(), name);
    if (!key.exists()) continue;
    encoded->Add(name, DumpValueOf(context, key, name), key.deadline(), format, BreaksOf(context));
  }
  if (order != 0 && page.next_order == 0) RecountKeys(&context.transaction, context.db());
  return page.next_order;
}

// The slot's hidden rows lie among the keys of the last database, so one scope cannot remove just the keys.
void RemoveAroundHiddenRows(storage::Transaction* transaction, std::string_view db_prefix) {
  const std::string_view near_hidden = storage::kCommitRecordsRow.substr(0, db_prefix.size() + 1);
  std::vector<std::string> scopes;
  transaction->Scan(db_prefix, {}, [&](std::string_view row_key, const Row&) {
    if (storage::IsHiddenRow(row_key)) return true;
    const std::string_view scope = row_key.substr(
        0, row_key.starts_with(near_hidden) ? storage::KeyPrefixSize(row_key) : near_hidden.size());
    if (scopes.empty() || scopes.back() != scope) scopes.emplace_back(scope);
    return true;
  });
  for (const std::string& scope : scopes) transaction->RemoveScope(scope);
}

}  // namespace

void ScanSlot(CommandContext& context) {
  const auto order = IntegerArg(context, 1);
  if (!order) return;
  const auto count = IntegerArg(context, 2);
  if (!count) return;
  KeyFilter filter;
  for (size_t i = 3; i + 1 < context.argc(); i += 2) {
    if (Is(context.arg(i), "match")) filter.pattern = context.arg(i + 1);
    if (Is(context.arg(i), "type")) filter.type = context.arg(i + 1);
    // A transaction's own changes are not in the counts.
    if (Is(context.arg(i), "accept") && !context.transaction.changed())
      return context.reply.Integer(
          static_cast<int64_t>(types::CountKeys(&context.transaction, context.db()).keys));
  }
  KeyPage page = WalkKeys(&context.transaction, context.db(), static_cast<uint64_t>(*order),
                          static_cast<uint64_t>(*count));
  if (*order != 0 && page.next_order == 0 && *count >= kRecountedPageKeysMin)
    RecountKeys(&context.transaction, context.db());
  const size_t examined = page.keys.size();
  std::erase_if(page.keys, [&](const std::string& key) { return !IsWanted(context, filter, key); });
  context.reply.Array(3);
  context.reply.Integer(static_cast<int64_t>(page.next_order));
  context.reply.Integer(static_cast<int64_t>(examined));
  context.reply.Array(page.keys.size());
  for (const std::string& key : page.keys) context.reply.BulkString(key);
}

void ExportKeys(CommandContext& context) {
  const auto order = IntegerArg(context, 1);
  const auto format_number = order ? IntegerArg(context, 2) : std::nullopt;
  if (!format_number) return;
  const auto format = static_cast<rdb::ExportFormat>(*format_number);
  rdb::EncodedKeys encoded;
  uint64_t next_order = 0;
  if (format == rdb::ExportFormat::kAuto) {
    encoded.hidden_deadlines = SlotHasExpiringField(&context.transaction) ? 1 : 0;
  } else {
    next_order = EncodePage(context, static_cast<uint64_t>(*order), format, &encoded);
  }
  std::string header;
  Encoder out(&header);
  for (const uint64_t number : {next_order, encoded.keys, encoded.hidden_deadlines, encoded.bytes.size()})
    out.PutVarint(number);
  context.reply.BulkString(header.size() + encoded.bytes.size(), [&](std::string* reply) {
    types::AppendInPieces(encoded.bytes, BreaksOf(context), &reply->append(header));
  });
}

void ListDatabases(CommandContext& context) {
  std::string found;
  for (uint32_t next = 0; next < kDatabasesMax;) {
    const std::string from = storage::DbPrefix(static_cast<uint8_t>(std::exchange(next, kDatabasesMax)));
    context.transaction.Scan({}, from, [&](std::string_view row_key, const Row&) {
      const auto parsed = storage::ParseRowKey(row_key);
      if (!parsed) return true;
      found.push_back(static_cast<char>(parsed->db));
      next = parsed->db + 1U;
      return false;
    });
  }
  context.reply.BulkString(found);
}

void FlushSlot(CommandContext& context) {
  const bool all = context.argc() > 1;
  const std::string prefix = all ? std::string() : storage::DbPrefix(context.db());
  if (!all && storage::kCommitRecordsRow.starts_with(prefix)) {
    RemoveAroundHiddenRows(&context.transaction, prefix);
    return context.reply.Ok();
  }
  bool any = false;
  context.transaction.Scan(prefix, {}, [&](std::string_view row_key, const Row&) {
    any = row_key != storage::kBookmarkRow;
    return !any;
  });
  // If the counts know keys that the walk has missed, these must still go.
  if (!any && !context.transaction.ScanDerived(storage::Table::kCounts, prefix, "")->Valid())
    return context.reply.Ok();
  const std::optional<Bookmark> bookmark = ReadBookmark(&context.transaction);
  context.transaction.RemoveScope(prefix);
  if (all && bookmark) WriteBookmark(&context.transaction, *bookmark);
  context.reply.Ok();
}

void PurgeSlot(CommandContext& context) {
  // A command that extends a key's life may still be on its way from the source.
  if (const auto bookmark = ReadBookmark(&context.transaction); bookmark && !bookmark->is_sealed())
    return context.reply.Error("ERR the slot follows another server");
  const int64_t more = context.argc() > 1 ? ParseInteger(context.arg(1)).value_or(0) : 0;
  const size_t purged = types::PurgeExpired(&context.transaction, kUsualPurgeRows, static_cast<size_t>(more));
  context.reply.Integer(static_cast<int64_t>(purged));
}

void FindReadyKey(CommandContext& context) {
  for (size_t i = replication::Request::kBlockedKeys; i < context.argc(); ++i) {
    const std::string_view key = context.arg(i);
    const types::KeyView view(&context.transaction, context.db(), key);
    if (types::TypeName(view.type()) != context.arg(1) || !context.request.MayTake(key, view.Elements()))
      continue;
    return context.reply.BulkString(key);
  }
}

void ConfirmArrival(CommandContext& context) {
  context.reply.Ok();
}

void RunInnerCommand(replication::CommandExecutor* executor, const replication::Request& command,
                     storage::Transaction* transaction, std::string* reply) {
  if (IsInternalRequest(InternalRequest::kBatch, command) ||
      IsInternalRequest(InternalRequest::kReplay, command))
    return resp::ReplyWriter(reply).Error(kUnknownRequest);
  transaction->NextCommand();
  executor->Execute(command, transaction, reply);
}

}  // namespace orrery::commands
