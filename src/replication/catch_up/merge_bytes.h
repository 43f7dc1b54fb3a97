#pragma once

#include <cstddef>

#include "replication/protocol/messages.h"

namespace orrery::replication {

/// The size of the rows in a part of an image.
inline size_t DataBytes(const MergePartMessage& part) {
  size_t bytes = 0;
  for (const auto& [row_key, row] : part.rows) bytes += row_key.size() + row.size();
  return bytes;
}

/// The size of the rows and hashes in an answer of a merge that compares.
inline size_t DataBytes(const MergeTreeMessage& answer) {
  size_t bytes = 0;
  for (const auto& [row_key, row] : answer.rows) bytes += row_key.size() + row.size();
  for (const auto& [end, hash] : answer.pieces) bytes += end.size() + sizeof(hash.hash);
  return bytes;
}

}  // namespace orrery::replication
