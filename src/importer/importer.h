#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "importer/batch_client.h"
#include "importer/import_account.h"
#include "orrery/rdb/postponed_deadlines.h"
#include "orrery/rdb/slot_imports.h"

namespace orrery::importer {

/// Sends the items of files to a cluster, in batches. A command that the cluster rejects goes into the
/// account. If the cluster itself fails, the importer repeats what is safe to repeat. Other keys of
/// a snapshot start over in another pass. With a log, it gives up. Error messages are for the user.
class Importer {
 public:
  /// `client` must outlive the importer.
  Importer(BatchClient* client, int64_t now_ms) : client_(*client), now_ms_(now_ms) {}

  /// Logs in, and finds out how many databases the cluster has. An empty user is the default one.
  Status Start(const std::string& user, const std::string& password);
  /// Call this with all items before the first Add().
  void Preview(const rdb::Item& item) { slot_imports_.Note(item); }
  /// Call this before Add() if logged commands will come. Unless `force`, the cluster must be empty.
  Status ExpectLog(bool force);
  Status Add(rdb::Item item, bool is_logged);
  Status Finish();
  /// After Finish(): whether a failure has interrupted some keys.
  bool needs_another_pass() const { return !interrupted_.empty(); }
  /// Waits for all nodes. Then Add() all items again, and Finish().
  Status BeginAnotherPass();

  bool has_log() const { return has_log_; }
  const ImportAccount& account() const { return account_; }

 private:
  using Keys = std::set<std::pair<uint32_t, std::string>>;

  /// Returns the reply. An error reply is a failure.
  Result<std::string> Ask(uint32_t database, std::vector<std::string> words);
  /// Whether the item is a command for the cluster. If not, it goes into the account.
  bool Admit(const rdb::Item& item, bool is_logged);
  Status Flush();
  /// Leaves the commands to repeat in the batch. If there are any, the code is kUnavailable.
  Status SendBatch();
  bool MayRepeat(size_t index, const std::string& error) const;
  /// Leaves the key to the next pass. False if there can be none.
  bool Interrupt(const rdb::Item& command);
  bool IsLeftOut(const rdb::Item& item) const;
  void Count(const rdb::Item& command);
  Status CorrectDeadlines(std::vector<rdb::Item> questions);

  BatchClient& client_;
  const int64_t now_ms_;
  uint32_t databases_ = 1;
  bool has_log_ = false;
  bool is_batch_logged_ = false;
  std::vector<rdb::Item> batch_;
  size_t batch_bytes_ = 0;
  size_t batch_words_ = 0;
  int pass_ = 1;
  Keys interrupted_;  ///< in this pass
  Keys wanted_;       ///< interrupted in the previous pass
  rdb::PostponedDeadlines deadlines_;
  rdb::SlotImports slot_imports_;
  ImportAccount account_;
};

}  // namespace orrery::importer
