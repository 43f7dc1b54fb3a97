#include "orrery/commands/migrate_arguments.h"

#include "commands/table/error_texts.h"
#include "orrery/commands/command_table.h"

namespace orrery::commands {

MigrateArguments ParseMigrate(Args args) {
  MigrateArguments call;
  for (size_t i = 6; i < args.size() && call.error.empty(); ++i) {
    const size_t more = args.size() - i - 1;
    const auto is = [&](std::string_view option) { return EqualsIgnoringCase(args[i], option); };
    if (is("copy")) {
      call.copies = true;
    } else if (is("replace")) {
      call.replaces = true;
    } else if (const size_t words = is("auth2") ? 2 : 1; (is("auth") || is("auth2")) && words <= more) {
      call.credentials = args.subspan(i + 1, words);
      i += words;
    } else if (!is("keys")) {
      call.error = kSyntaxError;
    } else if (!args[3].empty()) {
      call.error = "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string";
      call.key_count = 0;
    } else {
      call.first_key = i + 1;
      call.key_count = more;
      break;
    }
  }
  return call;
}

}  // namespace orrery::commands
