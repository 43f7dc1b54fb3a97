#pragma once

#include <string>
#include <vector>

#include "orrery/rdb/reader.h"

namespace orrery::importer {

/// The importer's connection to a node.
class BatchClient {
 public:
  virtual ~BatchClient() = default;
  /// Runs the commands in order, each in its database, and waits for their RESP2 replies.
  virtual Result<std::vector<std::string>> Run(const std::vector<rdb::Item>& commands) = 0;
  /// Gives the cluster a second to recover from the error.
  virtual void Pause(const std::string& error) = 0;
};

}  // namespace orrery::importer
