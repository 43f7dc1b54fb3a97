#include "commands/handlers/keys/eviction.h"

#include "commands/handlers/bookmark.h"
#include "orrery/base/codec.h"
#include "orrery/base/marks.h"
#include "orrery/commands/key_usage.h"
#include "orrery/storage/row_key.h"

namespace orrery::commands {
namespace {

// Returns whether it has evicted the key.
bool EvictKey(CommandContext& context, std::string_view argument) {
  Decoder in(argument);
  const bool needs_expiry = in.GetU8() != 0;
  const uint64_t used_ms = in.GetVarint();
  const std::string_view key_prefix = in.GetBytes();
  auto key = in.done() ? KeyOfPrefix(&context.transaction, key_prefix) : std::nullopt;
  if (!key) return false;
  const auto use = context.usage->Find(context.request.slot, key_prefix, context.transaction.wall_ms());
  if (use && use->ms > used_ms) return false;
  const bool exists = key->exists();
  if (exists && needs_expiry && !key->deadline() && !ORRERY_MUTATION("persisted-victim-evicted")) {
    ORRERY_MARK("victim has lost its expiry");
    return false;
  }
  key->Remove();
  context.usage->Forget(context.request.slot, key_prefix);
  if (!exists) return false;
  ORRERY_MARK("key evicted");
  key->Notify(KeyEventClass::kEvicted, "evicted");
  return true;
}

}  // namespace

void EvictKeys(CommandContext& context) {
  if (context.usage == nullptr) return context.reply.Error("ERR no policy evicts");
  // As on a replica of Redis, the source decides which keys go.
  if (const auto bookmark = ReadBookmark(&context.transaction); bookmark && !bookmark->is_sealed())
    return context.reply.Error("ERR the slot follows another server");
  int64_t spared = 0;
  for (size_t i = 1; i < context.argc(); ++i) spared += EvictKey(context, context.arg(i)) ? 0 : 1;
  context.reply.Integer(spared);
}

std::string EncodeVictim(const replication::Victim& victim, bool needs_expiry) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutU8(needs_expiry ? 1 : 0);
  out.PutVarint(victim.used_ms);
  out.PutBytes(victim.key_prefix);
  return bytes;
}

std::optional<types::KeyView> KeyOfPrefix(storage::Transaction* transaction, std::string_view key_prefix) {
  const auto parsed =
      storage::ParseRowKey(std::string(key_prefix) + static_cast<char>(storage::RowTag::kHead));
  if (!parsed) return std::nullopt;
  return types::KeyView(transaction, parsed->db, parsed->key);
}

void NoteUse(CommandContext& context, std::string_view key, bool is_write) {
  const types::KeyView view(&context.transaction, context.db(), key);
  if (view.exists()) {
    context.usage->Touch(context.request.slot, view.key_prefix(), context.transaction.wall_ms(), is_write);
  } else {
    context.usage->Forget(context.request.slot, view.key_prefix());
  }
}

}  // namespace orrery::commands
