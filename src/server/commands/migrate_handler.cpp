#include <algorithm>
#include <memory>
#include <utility>

#include "orrery/commands/migrate_arguments.h"
#include "server/commands/handler_tools.h"
#include "server/export/migrate_operation.h"

namespace orrery::server {
namespace {

constexpr uint64_t kDefaultMigrateTimeoutMs = 1000;

void Migrate(ServerCall& call) {
  const commands::MigrateArguments options = commands::ParseMigrate(call.args);
  if (!options.error.empty()) return call.reply.Error(options.error);
  const auto port = resp::ParseInteger(call.arg(2));
  const auto db = resp::ParseInteger(call.arg(4));
  const auto timeout_ms = resp::ParseInteger(call.arg(5));
  if (!port || !std::in_range<uint16_t>(*port) || !db || !timeout_ms) return NotAnInteger(call);
  const commands::Args keys = call.args.subspan(options.first_key, options.key_count);
  if (keys.empty()) return call.reply.SimpleString("NOKEY");
  MigrateOperation::Order order{
      .host = std::string(call.arg(1)),
      .port = static_cast<uint16_t>(*port),
      .db = *db,
      .timeout_ms = *timeout_ms > 0 ? static_cast<uint64_t>(*timeout_ms) : kDefaultMigrateTimeoutMs,
      .copies = options.copies,
      .replaces = options.replaces,
      .credentials = {options.credentials.begin(), options.credentials.end()},
      .keys = {keys.begin(), keys.end()}};
  std::make_shared<MigrateOperation>(&call.worker, &call.session(), std::move(order), call.Defer())->Start();
}

// The call may be invalid, so this hides whatever follows either word.
void HideMigrateSecrets(std::span<std::string_view> args) {
  size_t left = 0;
  for (std::string_view& arg : args.subspan(std::min<size_t>(args.size(), 6))) {
    if (left > 0) {
      --left;
      arg = kHiddenArgument;
    } else if (commands::EqualsIgnoringCase(arg, "auth") || commands::EqualsIgnoringCase(arg, "auth2")) {
      left = commands::EqualsIgnoringCase(arg, "auth") ? 1 : 2;
    }
  }
}

}  // namespace

std::span<const ServerCommand> MigrateHandlers() {
  static constexpr ServerCommand kCommands[] = {{"migrate", Migrate, true, HideMigrateSecrets}};
  return kCommands;
}

}  // namespace orrery::server
