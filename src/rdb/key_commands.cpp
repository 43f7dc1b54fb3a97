#include "rdb/key_commands.h"

#include <algorithm>
#include <utility>

#include "orrery/base/codec.h"
#include "orrery/base/numbers.h"

namespace orrery::rdb {
namespace {

using types::DumpValue;
using types::KeyType;

bool HasElements(const DumpValue& piece) {
  return !piece.elements.empty() || !piece.scored.empty();
}

std::string AddingCommand(KeyType type) {
  if (type == KeyType::kList) return "RPUSH";
  if (type == KeyType::kSet) return "SADD";
  return type == KeyType::kZset ? "ZADD" : "HSET";
}

}  // namespace

// The key gets its deadline last. If it expired between two pieces, the later ones would stay forever.
void KeyCommands::AddPiece(DumpValue piece) {
  if (piece.type == KeyType::kStream) return AddEntries(std::move(piece));
  if (!HasElements(piece)) return;
  if (!has_started_) return AddRestore(types::WriteDump(piece), 0);
  std::vector<std::string>& words = Add(AddingCommand(piece.type));
  words.append_range(piece.elements);
  for (types::ScoredMember& scored : piece.scored) {
    words.push_back(DoubleToText(scored.score));
    words.push_back(std::move(scored.member));
  }
  for (size_t i = 0; i < piece.field_deadlines_ms.size(); ++i) {
    if (const uint64_t ms = piece.field_deadlines_ms[i])
      AddFieldDeadline(piece.elements[2 * i], std::to_string(ms));
  }
}

void KeyCommands::AddLastPiece(DumpValue piece) {
  if (piece.type == KeyType::kString) return AddSet(std::move(piece.text));
  const bool is_stream = piece.type == KeyType::kStream;
  if (!has_started_ && !is_stream && !HasElements(piece))
    return Note(Item::Kind::kCorrected, "an empty key (left out)");
  if (!has_started_) return AddRestore(types::WriteDump(piece), deadline_ms_);
  AddPiece(piece);
  if (is_stream) AddStreamTail(piece.stream);
  if (deadline_ms_ != 0) AddWords({"PEXPIREAT", key_, std::to_string(deadline_ms_)});
}

void KeyCommands::AddEntries(DumpValue piece) {
  types::StreamValue& stream = piece.stream;
  if (!has_started_ && !stream.entries.empty()) {
    stream.state.last_id = stream.entries.back().id;
    stream.state.entries_added = stream.entries.size();
    return AddRestore(types::WriteDump(piece), 0);
  }
  for (const types::StreamEntry& entry : stream.entries) {
    std::vector<std::string>& words = Add("XADD");
    words.push_back(entry.id.ToText());
    Decoder in(entry.fields);
    for (uint64_t left = in.GetCount(); left > 0; --left) words.emplace_back(in.GetBytes());
  }
}

void KeyCommands::AddStreamTail(const types::StreamValue& stream) {
  AddWords({"XSETID", key_, stream.state.last_id.ToText(), "ENTRIESADDED",
            std::to_string(stream.state.entries_added), "MAXDELETEDID",
            stream.state.max_deleted_id.ToText()});
  for (const auto& [name, group] : stream.groups) AddGroup(name, group);
}

// XGROUP and XCLAIM would lose when consumers were seen, and pending entries whose messages are gone.
void KeyCommands::AddGroup(const std::string& name, const types::StreamValue::Group& group) {
  DumpValue piece;
  piece.type = KeyType::kStream;
  types::StreamValue::Group& part = piece.stream.groups[name];
  const auto add_part = [&] {
    part.position = group.position;
    AddWords({"RESTORE", key_, "0", types::WriteDump(piece), "ADDGROUPS"});
    part = {};
  };
  part.consumers = group.consumers;
  for (const types::PendingEntry& pending : group.pending) {
    if (part.pending.size() == ReaderOptions().piece_elements) add_part();
    part.consumers.emplace(pending.consumer, group.consumers.at(pending.consumer));
    part.pending.push_back(pending);
  }
  add_part();
}

void KeyCommands::Note(Item::Kind kind, std::string what) {
  out_->push_back({kind, database_, {std::move(what), key_}});
}

std::string KeyCommands::Describe() const {
  constexpr size_t kShownBytesMax = 100;
  std::string name = key_.substr(0, kShownBytesMax);
  std::ranges::replace_if(name, [](char c) { return c < ' ' || c > '~'; }, '?');
  return "the key \"" + name + "\" in database " + std::to_string(database_);
}

void KeyCommands::AddWords(std::vector<std::string> words) {
  out_->push_back({Item::Kind::kCommand, database_, std::move(words), !has_started_});
  has_started_ = true;
}

std::vector<std::string>& KeyCommands::Add(std::string name) {
  AddWords({std::move(name), key_});
  return out_->back().words;
}

void KeyCommands::AddRestore(std::string dump, uint64_t deadline_ms) {
  std::vector<std::string>& words = Add("RESTORE");
  words.push_back(std::to_string(deadline_ms));
  words.push_back(std::move(dump));
  words.insert(words.end(), {"REPLACE", "ABSTTL"});
}

void KeyCommands::AddSet(std::string text) {
  std::vector<std::string>& words = Add("SET");
  words.push_back(std::move(text));
  if (deadline_ms_ != 0) words.insert(words.end(), {"PXAT", std::to_string(deadline_ms_)});
}

void KeyCommands::AddFieldDeadline(const std::string& field, const std::string& deadline_ms) {
  std::vector<std::string>& words = Add("HPEXPIREAT");
  words.insert(words.end(), {deadline_ms, "FIELDS", "1", field});
}

}  // namespace orrery::rdb
