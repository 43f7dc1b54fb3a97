#pragma once

#include <string>
#include <unordered_map>

#include "orrery/commands/batch.h"

namespace orrery::server {

/// A script is *confined* if its source shows that it can touch only the keys that it declares. Most locks
/// and rate limiters are. Remembers its verdicts. Used on one loop's thread.
class ConfinedScripts {
 public:
  /// False for a function, and whenever in doubt.
  bool Contains(const commands::Script& script);

 private:
  std::unordered_map<std::string, bool> verdicts_;  ///< by SHA1
};

}  // namespace orrery::server
