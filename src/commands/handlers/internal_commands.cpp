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
#include "orrery/types/element.h"
#include "orrery/types/expiry.h"
#include "orrery/types/list_type.h"
#include "orrery/types/string_type.h"

namespace orrery::commands {
namespace {

using causality::Row;
using storage::RowTag;
using types::ListKey;

constexpr size_t kPurgeRowsMax = 1000;
constexpr uint64_t kExportPageKeys = 128;
constexpr size_t kExportPageBytes = size_t{64} << 10;
// KEYS and DBSIZE ask for pages of this size. For the small pages of a usual SCAN, a recount costs too much.
constexpr int64_t kRecountedPageKeysMin = 1000;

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

struct KeyFilter {
  std::string_view pattern = "*";
  std::optional<std::string_view> type;
};

bool IsWanted(CommandContext& context, const KeyFilter& filter, const std::string& key) {
  if (filter.pattern != "*" && !GlobMatches(filter.pattern, key)) return false;
  const types::KeyType type = types::KeyView(&context.transaction, context.db(), key).type();
  return type != types::KeyType::kNone && (!filter.type || Is(*filter.type, types::TypeName(type)));
}

bool SlotHasExpiringField(storage::Transaction* transaction) {
  if (!transaction->MayHaveCollections()) return false;
  for (auto cursor = transaction->ScanDerived(storage::Table::kExpiry, "", ""); cursor->Valid();
       cursor->Next()) {
    const auto entry = storage::ParseExpiryKey(cursor->key());
    const auto row = entry ? storage::ParseRowKey(entry->row_key) : std::nullopt;
    if (row && row->tag == RowTag::kHash) return true;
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
    if (row_key == storage::kCommitRecordsRow || row_key == storage::kBookmarkRow) return true;
    const std::string_view scope = row_key.substr(
        0, row_key.starts_with(near_hidden) ? storage::KeyPrefixSize(row_key) : near_hidden.size());
    if (scopes.empty() || scopes.back() != scope) scopes.emplace_back(scope);
    return true;
  });
  for (const std::string& scope : scopes) transaction->RemoveScope(scope);
}

// Writes an array of row keys and rows.
class RowsReply {
 public:
  explicit RowsReply(CommandContext& context) : context_(context), start_(context.reply.Position()) {}

  const Row& Pick(std::string_view key, RowTag tag, std::string_view element = {}) {
    const std::string row_key = storage::EncodeRowKey({context_.db(), key, tag, element});
    const Row& row = context_.transaction.Get(row_key);
    if (!row.empty()) Add(row_key, row);
    return row;
  }
  void AddAllUnder(std::string_view prefix) {
    context_.transaction.Scan(prefix, {}, [this](std::string_view row_key, const Row& row) {
      Add(row_key, row);
      return true;
    });
  }
  void End() {
    context_.reply.InsertArray(start_, elements_,
                               [this](size_t bytes) { context_.transaction.MayTakeBreakAfter(bytes); });
  }

 private:
  void Add(std::string_view row_key, const Row& row) {
    context_.reply.BulkString(row_key);
    causality::EncodeRow(row, &encoded_);
    context_.reply.BulkString(encoded_);
    elements_ += 2;
  }

  CommandContext& context_;
  const size_t start_;
  size_t elements_ = 0;
  std::string encoded_;
};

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
    const types::KeyType type = AnyKeyAt(context, i).type();
    if (type == types::KeyType::kString && field.empty() && rows.Pick(key, RowTag::kString).HasChunkedValue())
      rows.AddAllUnder(storage::TagPrefix(context.db(), key, RowTag::kChunk));
    if (type != types::KeyType::kHash || field.empty()) continue;
    rows.Pick(key, RowTag::kHead);
    rows.Pick(key, RowTag::kHash, types::ElementBytes(RowTag::kHash, field));
  }
  rows.End();
}

void FetchListEnd(CommandContext& context) {
  const types::ListKey list(&context.transaction, context.db(), context.arg(2));
  const auto reply_row = [&](std::string_view row_key, const Row& row) {
    context.reply.Array(2);
    context.reply.BulkString(row_key);
    context.reply.BulkString(causality::EncodeRow(row));
  };
  const RowTag tag = types::TagOfType(list.type());
  if (!list.exists() || !context.request.MayTake(context.arg(2))) return context.reply.Array(0);
  const std::string prefix = storage::TagPrefix(context.db(), context.arg(2), tag);
  if (const auto end =
          list.Outermost(Is(context.arg(1), "left") ? ListKey::End::kHead : ListKey::End::kTail)) {
    // If an indexed row cannot be read, the command fails regardless of this reply.
    const Row* row = list.Find(*end);
    return row == nullptr ? context.reply.Array(0) : reply_row(prefix + *end, *row);
  }
  context.transaction.Scan(prefix, {}, [&](std::string_view row_key, const Row& row) {
    if (!types::IsVisible(row, context.transaction.now_ms())) return true;
    reply_row(row_key, row);
    return false;
  });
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

void ScanSlot(CommandContext& context) {
  const auto order = IntegerArg(context, 1);
  if (!order) return;
  const auto count = IntegerArg(context, 2);
  if (!count) return;
  KeyFilter filter;
  for (size_t i = 3; i + 1 < context.argc(); i += 2) {
    if (Is(context.arg(i), "match")) filter.pattern = context.arg(i + 1);
    if (Is(context.arg(i), "type")) filter.type = context.arg(i + 1);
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
  for (uint32_t next = context.db(); next < kDatabasesMax;) {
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
  context.reply.Integer(static_cast<int64_t>(types::PurgeExpired(&context.transaction, kPurgeRowsMax)));
}

void FindReadyKey(CommandContext& context) {
  for (size_t i = replication::Request::kBlockedKeys; i < context.argc(); ++i) {
    const std::string_view key = context.arg(i);
    const types::KeyType type = types::KeyView(&context.transaction, context.db(), key).type();
    if (types::TypeName(type) != context.arg(1) || !context.request.MayTake(key)) continue;
    return context.reply.BulkString(key);
  }
}

void LeaveQueue(CommandContext& context) {
  context.reply.Ok();
}

}  // namespace orrery::commands
