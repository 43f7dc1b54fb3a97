#include "server/follow/psync_parser.h"

#include "orrery/base/numbers.h"

namespace orrery::server::follow {
namespace {

using EventKind = PsyncParser::Event::Kind;

constexpr size_t kLineBytesMax = 4096;
constexpr size_t kIdBytes = 40;

bool SkipPrefix(std::string_view* text, std::string_view prefix) {
  if (!text->starts_with(prefix)) return false;
  text->remove_prefix(prefix.size());
  return true;
}

bool IsReplicationId(std::string_view text) {
  return text.size() == kIdBytes && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

PsyncParser::Event Unexpected(std::string_view line) {
  return {EventKind::kError, "the source has answered: " + std::string(line)};
}

/// A link need not know which slots its source imports. It notices by itself if a key is not the source's.
bool IsAboutSource(const rdb::Item& item) {
  return item.kind == rdb::Item::Kind::kProperty || item.kind == rdb::Item::Kind::kSlotImport;
}

PsyncParser::Event EventOf(const rdb::Item& item, std::span<const std::string_view> words) {
  if (item.kind == rdb::Item::Kind::kCommand) return {EventKind::kItem, {}, words, item.database};
  const std::string text = item.words[0] + (words.size() > 1 ? ": " + item.words[1] : "");
  if (item.kind == rdb::Item::Kind::kUnstorable)
    return {EventKind::kUnreadable, "cannot store " + text, words.subspan(1)};
  return {item.kind == rdb::Item::Kind::kCorrected ? EventKind::kCorrected : EventKind::kSkipped, text};
}

}  // namespace

std::optional<PsyncParser::Event> PsyncParser::Next() {
  switch (phase_) {
    case Phase::kReplies:
    case Phase::kSnapshotHeader:
      return NextLine();
    case Phase::kSnapshot:
      return NextItem();
    case Phase::kSnapshotTrailer:
      return ReadTrailer();
    case Phase::kStream:
      break;
  }
  return NextCommand();
}

std::optional<PsyncParser::Event> PsyncParser::NextLine() {
  // A source sends newlines while it prepares the snapshot.
  while (input_.view().starts_with('\n')) input_.Consume(1);
  const size_t end = input_.view().find("\r\n");
  const std::string_view line = input_.view().substr(0, end);
  if (line.size() > kLineBytesMax) return Unexpected(line);
  if (end == std::string_view::npos) return std::nullopt;
  input_.Consume(end + 2);
  return phase_ == Phase::kReplies ? ParseReply(line) : ParseSnapshotHeader(line);
}

PsyncParser::Event PsyncParser::ParseReply(std::string_view line) {
  std::string_view rest = line;
  if (line == "+OK") return {EventKind::kOk};
  // Only Valkey knows REPLCONF version.
  if (line.starts_with("-ERR Unrecognized REPLCONF option")) return {EventKind::kUnknownOption};
  if (SkipPrefix(&rest, "+CONTINUE")) {
    if (!rest.empty() && !(SkipPrefix(&rest, " ") && IsReplicationId(rest))) return Unexpected(line);
    phase_ = Phase::kStream;
    return {EventKind::kContinue, std::string(rest)};
  }
  if (!SkipPrefix(&rest, "+FULLRESYNC ") || rest.size() <= kIdBytes) return Unexpected(line);
  const std::string_view id = rest.substr(0, kIdBytes);
  const int64_t start = ParseInteger(rest.substr(kIdBytes + 1)).value_or(-1);
  if (!IsReplicationId(id) || start < 0) return Unexpected(line);
  offset_ = static_cast<uint64_t>(start);
  phase_ = Phase::kSnapshotHeader;
  return {EventKind::kFullResync, std::string(id)};
}

std::optional<PsyncParser::Event> PsyncParser::ParseSnapshotHeader(std::string_view line) {
  std::string_view rest = line;
  if (SkipPrefix(&rest, "$EOF:") && rest.size() == kIdBytes) {
    end_mark_ = rest;
  } else {
    const int64_t size = SkipPrefix(&rest, "$") ? ParseInteger(rest).value_or(0) : 0;
    if (size <= 0) return Unexpected(line);
    snapshot_bytes_ = static_cast<uint64_t>(size);
  }
  phase_ = Phase::kSnapshot;
  return NextItem();
}

std::optional<PsyncParser::Event> PsyncParser::NextItem() {
  if (!input_.empty()) reader_.Feed(input_.view());
  input_.Consume(input_.size());
  for (item_ = reader_.Next(); item_ && IsAboutSource(*item_); item_ = reader_.Next()) {
    if (item_->kind == rdb::Item::Kind::kProperty && item_->words[0] == "repl-stream-db")
      stream_db_ = static_cast<uint32_t>(ParseInteger(item_->words[1]).value_or(0));
  }
  snapshot_read_bytes_ = reader_.offset();
  if (item_) {
    item_args_.assign(item_->words.begin(), item_->words.end());
    return EventOf(*item_, item_args_);
  }
  if (!reader_.status().ok())
    return Event{EventKind::kUnreadable, "cannot read the snapshot: " + reader_.status().message()};
  if (!reader_.done()) return std::nullopt;
  if (!reader_.rest().empty()) input_.Append(reader_.rest());
  reader_ = rdb::Reader();
  phase_ = Phase::kSnapshotTrailer;
  return ReadTrailer();
}

std::optional<PsyncParser::Event> PsyncParser::ReadTrailer() {
  if (input_.size() < end_mark_.size()) return std::nullopt;
  if (end_mark_.empty() ? snapshot_read_bytes_ != snapshot_bytes_ : !input_.view().starts_with(end_mark_))
    return Event{EventKind::kError, "the snapshot does not end where the source said"};
  input_.Consume(end_mark_.size());
  phase_ = Phase::kStream;
  return Event{EventKind::kSnapshotEnd, {}, {}, stream_db_};
}

std::optional<PsyncParser::Event> PsyncParser::NextCommand() {
  const size_t before = input_.size();
  resp::Command command;
  const resp::RequestParser::Outcome outcome = commands_.Next(&input_, &command);
  offset_ += before - input_.size();
  if (outcome == resp::RequestParser::Outcome::kIncomplete) return std::nullopt;
  if (outcome == resp::RequestParser::Outcome::kCommand) return Event{EventKind::kCommand, {}, command.args};
  return Event{EventKind::kError, "cannot read the stream: " + commands_.error()};
}

}  // namespace orrery::server::follow
