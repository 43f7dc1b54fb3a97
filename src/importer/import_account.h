#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/rdb/reader.h"

namespace orrery::importer {

/// Names the item's key and database, or else its code. Empty if it has neither.
std::string SubjectOf(const rdb::Item& item);

/// What an import has done, and what it has skipped or corrected. Takes bounded memory. Pure.
class ImportAccount {
 public:
  uint64_t keys = 0;
  uint64_t expired_keys = 0;  ///< among `keys`
  uint64_t libraries = 0;
  uint64_t logged_commands = 0;

  void Skip(const std::string& reason, const rdb::Item& item) { Add(reason, item, &skipped_); }
  /// For a flaw that Redis tolerates, too. The import still counts as complete.
  void Correct(const std::string& reason, const rdb::Item& item) { Add(reason, item, &corrected_); }
  bool has_skipped() const { return !skipped_.empty(); }
  std::string Text() const;

 private:
  struct Cases {
    uint64_t count = 0;
    std::vector<std::string> examples;
  };
  using CasesByReason = std::map<std::string, Cases>;

  /// Keeps the first thousand keys of each reason as examples.
  static void Add(const std::string& reason, const rdb::Item& item, CasesByReason* reasons);
  static std::string TextOf(std::string_view verb, const CasesByReason& reasons);

  CasesByReason skipped_;
  CasesByReason corrected_;
};

}  // namespace orrery::importer
