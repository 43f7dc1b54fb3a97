#include "orrery/commands/executor.h"

#include "commands/handlers/internal_commands.h"
#include "orrery/commands/command_keys.h"
#include "orrery/commands/command_table.h"
#include "orrery/storage/row_key.h"

namespace orrery::commands {
namespace {

// No client command has a dot in its name.
constexpr std::string_view kInternalPrefix = "orrery.";

struct Runnable {
  Handler handler = nullptr;
  const CommandSpec* spec = nullptr;  // nullptr for an internal request
};

Runnable Find(const replication::Request& request) {
  if (request.args[0].starts_with(kInternalPrefix)) return {FindInternal(request.args[0])};
  const std::string_view names[2] = {request.args[0],
                                     request.args.size() > 1 ? request.args[1] : std::string_view()};
  const CommandSpec* parent = nullptr;
  const CommandSpec* spec = CommandTable::Get().Lookup(Args(names, request.args.size() > 1 ? 2 : 1), &parent);
  if (spec == nullptr) return {};
  return {spec->handler, spec};
}

bool IsTooNew(const CommandSpec& spec, const replication::Request& request, uint32_t feature_level) {
  const auto count = static_cast<int>(request.args.size());
  // An entry node of a later release may pass on more arguments than our handler reads.
  if (spec.arity > 0 && count > spec.arity && !spec.takes_encoding_limits) return true;
  return feature_level < kCurrentFeatureLevel && spec.level_of_call != nullptr &&
         spec.level_of_call(ViewsOf(request.args)) > feature_level;
}

}  // namespace

void Executor::Execute(const replication::Request& request, storage::Transaction* transaction,
                       std::string* reply) {
  resp::ReplyWriter writer(reply, static_cast<resp::Protocol>(request.resp));
  const Runnable command = Find(request);
  // An unknown command can only come from a newer node.
  if (command.handler == nullptr) return writer.Error(kUnknownRequest);
  if (command.spec != nullptr && IsTooNew(*command.spec, request, transaction->context().feature_level))
    return writer.Error(kTooNewError);
  const bool counts_lookups = command.spec != nullptr && command.spec->counts_lookups;
  CommandContext context{request, *transaction, writer, counts_lookups ? &counts_ : nullptr,
                         DatabasesOf(request)};
  if (request.tracker.caches && on_cached_read_) ReportReads(request, command.spec);
  command.handler(context);
  counts_.expired += transaction->expired_keys();
}

void Executor::ReportReads(const replication::Request& request, const CommandSpec* spec) const {
  if (spec != nullptr && (spec->flags & kReadonly) == 0) return;
  const auto args = ViewsOf(request.args);
  const auto report = [&](std::string_view key) {
    if (SlotOf(key) == request.slot) on_cached_read_(request, key);
  };
  if (spec == nullptr) {
    // Any argument may be a key. Reporting too much does no harm.
    std::for_each(args.begin() + 1, args.end(), report);
  } else {
    for (CallKeyWalk walk(*spec, args); walk.valid(); walk.Next()) report(args[walk.position()]);
  }
}

bool Executor::ReadsWholeKeys(const replication::Request& request) const {
  return request.args[0] == kExportRequest;
}

// Guesses that the first argument is a string key, as it is for most requests.
uint64_t Executor::Prefetch(const replication::Request& request, const storage::RowStore& store) const {
  if (request.args.size() < 2) return 0;
  return PrefetchString(request.slot, request.db, request.args[1], store);
}

uint64_t Executor::PrefetchString(SlotId slot, uint8_t db, std::string_view key,
                                  const storage::RowStore& store) {
  static thread_local std::string row_key;
  storage::EncodeStringKey(slot, db, key, &row_key);
  return store.PrefetchKey(row_key);
}

}  // namespace orrery::commands
