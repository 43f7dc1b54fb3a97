#pragma once

#include <string>

namespace orrery::server {

// The files in a node's directory, other than checkpoints.

/// The database directory, which holds the node's identity and all its state.
inline std::string RowsPath(const std::string& dir) {
  return dir + "/rows";
}
/// This file marks the rows as left over from before a CLUSTER RESET (storage/rocks_wipe.h).
inline std::string ResetMarkPath(const std::string& dir) {
  return dir + "/reset-pending";
}

}  // namespace orrery::server
