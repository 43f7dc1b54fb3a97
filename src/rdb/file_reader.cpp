#include "orrery/rdb/file_reader.h"

#include <utility>

#include "orrery/base/numbers.h"
#include "orrery/base/text.h"
#include "orrery/rdb/idempotent_producers.h"
#include "orrery/rdb/slot_imports.h"

namespace orrery::rdb {
namespace {

bool MayStartLogEntry(std::string_view bytes) {
  return bytes[0] == '*' || bytes[0] == '#';
}

/// Looks at the first line of an entry. Without its CR LF, the whole log would look like one unfinished
/// command. Like Redis, we let an annotation end with LF.
bool HasConvertedLineEnd(std::string_view bytes) {
  const size_t end = bytes.substr(0, kIntegerTextMax).find_first_of("\r\n");
  if (end == std::string_view::npos) return false;
  if (bytes[end] == '\n') return bytes[0] == '*';
  return end + 1 < bytes.size() && bytes[end + 1] != '\n';
}

/// `redis-cli --rdb -` leaves the mark that ended the transfer behind the snapshot.
constexpr size_t kEndMarkBytes = 40;

bool MayStartEndMark(std::string_view bytes) {
  return bytes.substr(0, kEndMarkBytes).find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

/// A snapshot says whether it is the start of a log. If it is not, Redis ignores what follows, such as
/// padding.
bool DeniesALog(const Item& item) {
  return item.kind == Item::Kind::kProperty &&
         (item.words[0] == "aof-base" || item.words[0] == "aof-preamble") && item.words[1] == "0";
}

}  // namespace

void FileReader::Feed(std::string_view bytes) {
  if (bytes.empty() || part_ == Part::kIgnored) return;
  if (part_ == Part::kUnknown) part_ = MayStartLogEntry(bytes) ? Part::kLog : Part::kSnapshot;
  fed_bytes_ += bytes.size();
  is_in_log() ? log_.Append(bytes) : snapshot_.Feed(bytes);
}

std::optional<Item> FileReader::Next() {
  if (part_ == Part::kIgnored) return std::nullopt;
  if (!is_in_log()) {
    std::optional<Item> item = snapshot_.Next();
    if (item && DeniesALog(*item)) denies_log_ = true;
    if (!snapshot_.done()) return item;
    part_ = Part::kLog;
    finished_bytes_ = snapshot_.offset();
    if (!snapshot_.rest().empty()) log_.Append(snapshot_.rest());
  }
  while (commands_.empty() || is_in_transaction_) {
    if (log_.empty() || !log_status_.ok()) return std::nullopt;
    if (denies_log_ && IsRightAfterSnapshot() && !MayStartLogEntry(log_.view()) &&
        !MayStartEndMark(log_.view())) {
      part_ = Part::kIgnored;
      return Item{Item::Kind::kSkipped, 0, {"the bytes after the end of the snapshot"}};
    }
    if (!ReadLogEntry()) return std::nullopt;
    if (!is_in_transaction_) finished_bytes_ = fed_bytes_ - log_.size();
  }
  Item item = std::move(commands_.front());
  commands_.pop_front();
  return item;
}

bool FileReader::IsRightAfterSnapshot() const {
  return snapshot_.done() && fed_bytes_ - log_.size() == snapshot_.offset();
}

// The parser takes an annotation, such as "#TS:1700000000", for an inline command.
bool FileReader::ReadLogEntry() {
  if (IsRightAfterSnapshot() && MayStartEndMark(log_.view())) {
    if (log_.size() < kEndMarkBytes) return false;
    log_.Consume(kEndMarkBytes);
    return true;
  }
  if (!MayStartLogEntry(log_.view())) return Fail();
  if (HasConvertedLineEnd(log_.view()))
    return Fail("Its line ends were converted; copy it again in binary mode");
  resp::Command command;
  const auto outcome = parser_.Next(&log_, &command);
  if (outcome == resp::RequestParser::Outcome::kIncomplete) return false;
  if (outcome != resp::RequestParser::Outcome::kCommand) return Fail();
  if (command.is_inline) return command.args[0].starts_with('#') || Fail();
  return command.raw.ends_with("\r\n") ? TakeCommand(command) : Fail();
}

bool FileReader::TakeCommand(const resp::Command& command) {
  const std::string name = LowerCase(command.args[0]);
  if (name == "multi" || name == "exec") {
    is_in_transaction_ = name == "multi";
  } else if (name == "select") {
    const auto database = ParseInteger(command.args.back());
    if (!database || *database < 0 || *database > INT32_MAX) return Fail();
    database_ = static_cast<uint32_t>(*database);
  } else if (std::optional<Item> slot_import = SlotImports::ItemOf(command.args)) {
    commands_.push_back(std::move(*slot_import));
  } else if (std::vector words(command.args.begin(), command.args.end()); StripIdempotentProducers(&words)) {
    commands_.push_back({Item::Kind::kCommand, database_, {words.begin(), words.end()}});
  }
  return true;
}

bool FileReader::Fail(std::string_view advice) {
  log_status_ = Status::Invalid("the file is damaged: no valid command follows byte " +
                                std::to_string(finished_bytes_) + ". " + std::string(advice));
  return false;
}

}  // namespace orrery::rdb
