#pragma once

namespace orrery::runtime {

// SIGTERM and SIGINT belong to the process, not to a loop. A node replaces its loops with each incarnation,
// and a signal must count whenever it arrives.

/// From now on, neither signal ends the process. Returns a file descriptor that becomes readable with the
/// first of them, and stays so. May be called more than once.
int CatchTermination();

/// Whether either signal has arrived since CatchTermination().
bool WasToldToTerminate();

}  // namespace orrery::runtime
