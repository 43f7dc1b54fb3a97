#include "importer/importer.h"

#include <algorithm>
#include <utility>

#include "orrery/base/numbers.h"
#include "orrery/commands/databases.h"
#include "orrery/types/dump.h"

namespace orrery::importer {
namespace {

/// A batch must take much less time than request-timeout. A dump holds many elements in few bytes.
constexpr size_t kImportBatchCommands = 1024;
constexpr size_t kImportBatchBytes = size_t{256} << 10;
constexpr size_t kImportBatchWords = 8192;
constexpr int kImportAttempts = 60;
constexpr int kImportPassesMax = 10;
constexpr size_t kInterruptedKeysMax = 100'000;

/// Leaves out the arguments that an error quotes, so that equal causes have equal texts.
std::string ErrorLineOf(const std::string& reply) {
  return reply.substr(1, std::min(reply.find(", with args"), reply.find('\r')) - 1);
}

bool HasErrorCode(const std::string& error, std::initializer_list<std::string_view> codes) {
  return std::ranges::contains(codes, error.substr(0, error.find(' ')));
}

bool BlamesCommand(const std::string& error) {
  return HasErrorCode(error,
                      {"ERR", "WRONGTYPE", "BUSYKEY", "BUSYGROUP", "NOGROUP", "NOSCRIPT", "INVALIDOBJ"});
}

bool IsTemporary(const std::string& error) {
  return HasErrorCode(error, {"NOREPLICAS", "CLUSTERDOWN", "TRYAGAIN", "LOADING", "UNKNOWN"});
}

/// In a snapshot, all other commands have their key as the second word.
bool LoadsCode(const rdb::Item& command) {
  return command.words[0] == "FUNCTION" || command.words[0] == "SCRIPT";
}

/// Empty if the reply to INFO lacks the field.
std::string FieldOfInfo(const std::string& info, const std::string& name) {
  const size_t line = info.find("\n" + name + ":");
  if (line == std::string::npos) return {};
  const size_t start = line + name.size() + 2;
  return info.substr(start, info.find('\r', start) - start);
}

/// A write with an unknown outcome may appear later and merge with its repetition. A list would then have
/// every element twice.
bool MergesWithItself(const rdb::Item& command) {
  if (command.words[0] == "SET") return true;
  const auto value = types::ReadDump(command.words[3]);
  using types::KeyType;
  return value &&
         (value->type == KeyType::kHash || value->type == KeyType::kSet || value->type == KeyType::kZset);
}

/// The number in ":5" or in an array of it, or else -1.
int64_t LastIntegerOf(const std::string& reply) {
  const size_t start = reply.rfind(':') + 1;
  return ParseInteger(reply.substr(start, reply.size() - 2 - start)).value_or(-1);
}

Status ClusterError(const rdb::Item& command, const std::string& error) {
  std::string hint;
  if (error.starts_with("NOAUTH")) hint = " Use --password or REDISCLI_AUTH.";
  if (error.starts_with("MOVED")) hint = ". Connect to the node's port, not to its cluster-client-port.";
  return Status::Refused(command.words[0] + " failed: " + error + hint);
}

Status ClusterErrorWithKey(const rdb::Item& command, const std::string& error) {
  const std::string subject = SubjectOf(command);
  return Status::Refused(ClusterError(command, error).message() +
                         (subject.empty() ? "" : "\n    " + subject));
}

}  // namespace

Result<std::string> Importer::Ask(uint32_t database, std::vector<std::string> words) {
  const rdb::Item command{rdb::Item::Kind::kCommand, database, std::move(words)};
  const auto replies = client_.Run({command});
  if (!replies.ok()) return replies.status();
  if (replies->front().starts_with('-')) return ClusterError(command, ErrorLineOf(replies->front()));
  return replies->front();
}

Status Importer::Start(const std::string& user, const std::string& password) {
  const auto greeting = !user.empty()      ? Ask(0, {"AUTH", user, password})
                        : password.empty() ? Ask(0, {"PING"})
                                           : Ask(0, {"AUTH", password});
  if (!greeting.ok()) return greeting.status();
  while (databases_ < commands::kDatabasesMax && Ask(0, {"SELECT", std::to_string(databases_)}).ok())
    ++databases_;
  return Ask(0, {"SELECT", "0"}).status();
}

Status Importer::ExpectLog(bool force) {
  has_log_ = true;
  for (uint32_t database = 0; database < databases_ && !force; ++database) {
    const auto size = Ask(database, {"DBSIZE"});
    if (!size.ok()) return size.status();
    if (LastIntegerOf(*size) == 0) continue;
    return Status::Refused("Database " + std::to_string(database) +
                           " has keys, which logged commands such as INCR or FLUSHALL could change. Empty "
                           "the cluster, or use --force.");
  }
  return Status::Ok();
}

bool Importer::Admit(const rdb::Item& item, bool is_logged) {
  using enum rdb::Item::Kind;
  if (item.kind == kSkipped || item.kind == kUnstorable) account_.Skip(item.words[0], item);
  if (item.kind == kCorrected) account_.Correct(item.words[0], item);
  if (item.kind != kCommand) return false;
  const bool counts = item.starts_key || is_logged;
  if (slot_imports_.IsUnfinished(item)) {
    if (counts) account_.Correct("data of an unfinished slot migration (left to the slot's owner)", item);
    return false;
  }
  if (item.database >= databases_) {
    if (counts) account_.Skip("the cluster has only " + std::to_string(databases_) + " databases", item);
    return false;
  }
  return true;
}

Status Importer::Add(rdb::Item item, bool is_logged) {
  if (IsLeftOut(item) || !Admit(item, is_logged)) return Status::Ok();
  if (is_logged != is_batch_logged_ || batch_.size() >= kImportBatchCommands ||
      batch_bytes_ >= kImportBatchBytes || batch_words_ >= kImportBatchWords) {
    if (Status status = Flush(); !status.ok()) return status;
  }
  if (has_log_) deadlines_.Postpone(&item);
  is_batch_logged_ = is_logged;
  batch_words_ += item.words.size();
  for (const std::string& word : item.words) batch_bytes_ += word.size();
  batch_.push_back(std::move(item));
  return Status::Ok();
}

Status Importer::Flush() {
  batch_bytes_ = batch_words_ = 0;
  for (int attempt = 1;; ++attempt) {
    Status status = SendBatch();
    if (status.code() != StatusCode::kUnavailable || attempt == kImportAttempts) return status;
    client_.Pause(status.message());
  }
}

Status Importer::SendBatch() {
  const auto replies = client_.Run(batch_);
  if (!replies.ok()) return replies.status();
  Status status;
  std::vector<rdb::Item> again;
  for (size_t i = 0; i < batch_.size(); ++i) {
    if (IsLeftOut(batch_[i])) continue;
    if (!(*replies)[i].starts_with('-')) {
      Count(batch_[i]);
    } else if (const std::string error = ErrorLineOf((*replies)[i]); BlamesCommand(error)) {
      account_.Skip(ClusterError(batch_[i], error).message(), batch_[i]);
    } else if (MayRepeat(i, error)) {
      status = Status::Unavailable(error);
      again.push_back(std::move(batch_[i]));
    } else if (!IsTemporary(error) || !Interrupt(batch_[i])) {
      return ClusterErrorWithKey(batch_[i], error);
    }
  }
  batch_ = std::move(again);
  return status;
}

// A command must not run after a later one of the same key.
bool Importer::MayRepeat(size_t index, const std::string& error) const {
  const rdb::Item& command = batch_[index];
  if (!IsTemporary(error)) return false;
  if (!is_batch_logged_ && LoadsCode(command)) return true;
  const bool is_last_of_key = index + 1 == batch_.size() || batch_[index + 1].starts_key;
  if (!HasErrorCode(error, {"UNKNOWN"})) return is_last_of_key;
  return is_last_of_key && !has_log_ && command.starts_key && MergesWithItself(command);
}

bool Importer::Interrupt(const rdb::Item& command) {
  if (has_log_ || pass_ == kImportPassesMax || interrupted_.size() == kInterruptedKeysMax) return false;
  interrupted_.emplace(command.database, command.words[1]);
  // The next pass counts the key again.
  if (!command.starts_key && account_.keys > 0) --account_.keys;
  return true;
}

bool Importer::IsLeftOut(const rdb::Item& item) const {
  if (pass_ == 1 && interrupted_.empty()) return false;
  if (item.kind != rdb::Item::Kind::kCommand || LoadsCode(item)) return pass_ > 1;
  const Keys::value_type key(item.database, item.words[1]);
  return interrupted_.contains(key) || (pass_ > 1 && !wanted_.contains(key));
}

void Importer::Count(const rdb::Item& command) {
  if (is_batch_logged_) ++account_.logged_commands;
  if (command.starts_key) ++account_.keys;
  if (!is_batch_logged_ && command.words[0] == "FUNCTION") ++account_.libraries;
  if (!has_log_ && rdb::KeyDeadlineIn(command).value_or(INT64_MAX) <= now_ms_) ++account_.expired_keys;
}

Status Importer::Finish() {
  Status status = Flush();
  is_batch_logged_ = false;
  while (status.ok()) {
    std::vector<rdb::Item> questions = deadlines_.TakeQuestions(kImportBatchCommands);
    if (questions.empty()) break;
    status = CorrectDeadlines(std::move(questions));
  }
  return status;
}

// The first command of a key replaces what its coordinator sees. If it reads from all homes, that includes
// every write whose outcome was unknown.
Status Importer::BeginAnotherPass() {
  ++pass_;
  wanted_ = std::exchange(interrupted_, {});
  const std::string why =
      "all nodes must be up to repeat " + std::to_string(wanted_.size()) + " interrupted keys";
  for (int attempt = 0; attempt < kImportAttempts; ++attempt) {
    client_.Pause(why);
    const auto info = Ask(0, {"INFO", "dynamo"});
    if (!info.ok()) return info.status();
    if (FieldOfInfo(*info, "members_alive") == FieldOfInfo(*info, "members"))
      return Ask(0, {"CLIENT", "QUORUM", "R", FieldOfInfo(*info, "replication_factor")}).status();
  }
  return Status::Unavailable("A node is down, but " + why);
}

Status Importer::CorrectDeadlines(std::vector<rdb::Item> questions) {
  std::erase_if(questions, [&](const rdb::Item& question) { return question.database >= databases_; });
  const auto replies = client_.Run(questions);
  if (!replies.ok()) return replies.status();
  for (size_t i = 0; i < questions.size(); ++i) {
    const std::string& reply = (*replies)[i];
    if (reply.starts_with("-WRONGTYPE")) continue;  // no longer a hash
    if (reply.starts_with('-')) return ClusterErrorWithKey(questions[i], ErrorLineOf(reply));
    auto correction = rdb::PostponedDeadlines::Correction(std::move(questions[i]), LastIntegerOf(reply));
    if (correction) batch_.push_back(std::move(*correction));
  }
  return Flush();
}

}  // namespace orrery::importer
