#include "orrery/commands/executor.h"

#include "commands/handlers/internal_commands.h"
#include "orrery/commands/command_table.h"
#include "orrery/storage/row_key.h"

namespace orrery::commands {
namespace {

// No client command has a dot in its name.
constexpr std::string_view kInternalPrefix = "orrery.";

struct Runnable {
  Handler handler = nullptr;
  bool counts_lookups = false;
};

Runnable Find(const replication::Request& request) {
  if (request.args[0].starts_with(kInternalPrefix)) return {FindInternal(request.args[0]), false};
  const std::string_view names[2] = {request.args[0],
                                     request.args.size() > 1 ? request.args[1] : std::string_view()};
  const CommandSpec* parent = nullptr;
  const CommandSpec* spec = CommandTable::Get().Lookup(Args(names, request.args.size() > 1 ? 2 : 1), &parent);
  if (spec == nullptr) return {};
  return {spec->handler, spec->counts_lookups};
}

}  // namespace

void Executor::Execute(const replication::Request& request, storage::Transaction* transaction,
                       std::string* reply) {
  resp::ReplyWriter writer(reply, static_cast<resp::Protocol>(request.resp));
  const Runnable command = Find(request);
  // An unknown command can only come from a newer node.
  if (command.handler == nullptr) return writer.Error("ERR this node does not know the command");
  CommandContext context{request, *transaction, writer, command.counts_lookups ? &counts_ : nullptr};
  command.handler(context);
  counts_.expired += transaction->expired_keys();
}

// Guesses that the first argument is a string key, as it is for most requests.
uint64_t Executor::Prefetch(const replication::Request& request, const storage::RowStore& store) const {
  if (request.args.size() < 2) return 0;
  static thread_local std::string key;
  storage::EncodeStringKey(request.slot, request.db, request.args[1], &key);
  return store.PrefetchKey(key);
}

}  // namespace orrery::commands
