#pragma once

#include <string>

namespace orrery::server {

/// Lets the node survive SIGHUP, from a closed terminal or from logrotate, and SIGUSR2, which Redis survives,
/// too. A file above `ulimit -f` becomes a disk error.
void IgnoreHarmlessSignals();

/// After a crash, writes the signal and the stack to this file, or to standard output if it is empty. The
/// process still ends by the signal, so a core dump is made. Leaves a sanitizer's handlers in place.
void ReportCrashesTo(const std::string& logfile);

}  // namespace orrery::server
