#include "commands/table/command_families.h"
#include "commands/table/spec_builder.h"

namespace orrery::commands {

std::span<const CommandSpec> TransactionCommands() {
  constexpr uint32_t kControl = kNoscript | kAnytime | kFast | kAllowBusy;
  static constexpr CommandSpec kCommands[] = {
      Command("discard", 1, kControl)
          .Handling(kNeverQueued)
          .Docs("transactions", "2.0.0", "O(N) with N queued commands",
                "Drops the commands queued since MULTI"),
      Command("exec", 1, kNoscript | kAnytime | kSkipSlowlog)
          .Handling(kNeverQueued | kMonitoredAtItsEnd)
          .Is(Role::kExec)
          .Docs("transactions", "1.2.0", "Depends on the queued commands.",
                "Runs the commands queued since MULTI as one transaction"),
      Command("multi", 1, kControl)
          .Handling(kNeverQueued | kKeepsCachingChoice)
          .Is(Role::kMulti)
          .Docs("transactions", "1.2.0", "O(1)", "Starts to queue commands for EXEC"),
      Command("unwatch", 1, kControl).Docs("transactions", "2.2.0", "O(1)", "Stops watching all keys"),
      Command("watch", -2, kControl)
          .Handling(kNeverQueued)
          .Is(Role::kWatch)
          .Keys(kAllKeys, "RO")
          .Syntax("key...")
          .Docs("transactions", "2.2.0", "O(N) with N keys",
                "Makes the next EXEC fail if one of the keys changes"),
  };
  return kCommands;
}

}  // namespace orrery::commands
