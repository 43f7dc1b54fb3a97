#include "orrery/commands/debug_commands.h"

#include <string>
#include <vector>

#include "commands/handlers/handler_support.h"
#include "commands/handlers/keys/dump_commands.h"
#include "commands/handlers/keys/key_walk.h"
#include "commands/handlers/keys/object_encoding.h"
#include "commands/handlers/keys/slot_digest.h"
#include "commands/table/command_families.h"
#include "commands/table/spec_builder.h"
#include "orrery/base/hash.h"
#include "orrery/storage/row_key.h"

namespace orrery::commands {
namespace {

using types::StringKey;

// As in Redis, the digest covers whether the key expires, but not when, and not the order of a hash's fields.
// Of a stream, it covers only the entries.
uint64_t DigestOf(CommandContext& context, std::string_view name) {
  const StringKey key(&context.transaction, context.db(), name);
  if (!key.exists()) return 0;
  types::DumpValue value = DumpValueOf(context, key, name, types::HashKey::Order::kStored);
  value.stream = {{}, std::move(value.stream.entries), {}};
  return Hash64(types::WriteDump(value, BreaksOf(context)), key.deadline() ? 1 : 0);
}

void DigestValues(CommandContext& context) {
  context.reply.Array(context.argc() - 1);
  for (size_t i = 1; i < context.argc(); ++i)
    context.reply.SimpleString(HexDigits(DigestOf(context, context.arg(i))));
}

// Reports only those of Redis's fields that apply here.
void DescribeObject(CommandContext& context) {
  const StringKey key = KeyAt(context, 1);
  if (!key.exists()) return context.reply.Error(kNoSuchKey);
  const size_t bytes = types::WriteDump(DumpValueOf(context, key, context.arg(1)), BreaksOf(context)).size();
  context.reply.SimpleString(
      "refcount:1 encoding:" + std::string(EncodingOf(context, key, context.arg(1), {})) +
      " serializedlength:" + std::to_string(bytes));
}

constexpr CommandSpec kDigestValue =
    Command(SpecOf(InternalRequest::kDigestValue).name, -2, kReadonly, DigestValues)
        .Keys(kAllKeys, "RO access")
        .Routing(RoutingPolicy::kEach)
        .Docs("server", "1.0.0", "O(N) with N bytes", "Digests of the values of keys");
constexpr CommandSpec kDigest = Command("digest-database", 1, kReadonly, DigestDatabase)
                                    .Docs("server", "1.0.0", "O(N) with N bytes", "A digest of all data");
constexpr CommandSpec kDescribeObject =
    Command(SpecOf(InternalRequest::kObject).name, 2, kReadonly, DescribeObject)
        .Keys(kFirstKey, "RO access")
        .Docs("server", "1.0.0", "O(N) with N bytes", "How Redis would store a value");

}  // namespace

void DigestSlot(CommandContext& context) {
  uint64_t digest = 0;
  for (const std::string& key : WalkKeys(&context.transaction, context.db(), 0, UINT64_MAX).keys) {
    const uint64_t of_value = DigestOf(context, key);
    if (of_value != 0) digest ^= Hash64(key, of_value);
  }
  context.reply.BulkString(HexDigits(digest));
}

const CommandSpec& DigestValueCommand() {
  return kDigestValue;
}

const CommandSpec& DigestCommand() {
  return kDigest;
}

const CommandSpec& DescribeObjectCommand() {
  return kDescribeObject;
}

}  // namespace orrery::commands
