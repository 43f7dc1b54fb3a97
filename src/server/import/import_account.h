#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "orrery/rdb/reader.h"

namespace orrery::server {

/// Names the item's key and database, or else its code. Empty if it has neither.
std::string SubjectOf(const rdb::Item& item);

/// What an import has done, and what it has skipped and why. Takes bounded memory. Pure.
class ImportAccount {
 public:
  uint64_t keys = 0;
  uint64_t expired_keys = 0;  ///< among `keys`
  uint64_t libraries = 0;
  uint64_t logged_commands = 0;

  /// Keeps the first thousand keys of each reason as examples.
  void Skip(const std::string& reason, const rdb::Item& item);
  bool has_skipped() const { return !skipped_.empty(); }
  std::string Text() const;

 private:
  struct Skipped {
    uint64_t count = 0;
    std::vector<std::string> examples;
  };
  std::map<std::string, Skipped> skipped_;
};

}  // namespace orrery::server
